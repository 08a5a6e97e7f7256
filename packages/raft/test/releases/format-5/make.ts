/** Writes `stores.json` with the bundle of 0.6.0. See README.md. */
import { writeFileSync } from 'node:fs'
import { filesOf, nextPlace } from '../format-2/stores.ts'
import { database } from '../kinds.ts'
import { levelTwo } from '../mixed.ts'
import { MANY, play, running } from '../upgrade.ts'
import { shopOf, STORES } from './shop.ts'

async function fill(
  { map, counts, vec, set, cell, once, ranks, locks, jobs, topic }: ReturnType<typeof shopOf>,
  part: string,
): Promise<number> {
  await map.insert(part, { part }, { ttl: '1h' })
  await Promise.all([counts.increment('count'), vec.pushBack(part), set.insert(part), cell.write(part), once.write(part)])
  await Promise.all([ranks.insert(part.length, part, part), jobs.add(part, { id: part }), topic.append(part)])
  await using lock = await locks.acquire('lock')
  return lock.token
}

await play('format 5', 'disk', database, async (group) => {
  const first = await nextPlace(group)
  for (const place of [first, await nextPlace(group), await nextPlace(group)]) await group.start(place, levelTwo)
  const shop = shopOf(running(first))
  await fill(shop, 'snapshot')
  const { index } = shop.map.version
  await group.write(first, 'line', MANY)
  await group.pastSnapshot(index)
  const token = await fill(shop, 'tail')
  await group.settled()
  const members = group.places.map(({ disk }) => filesOf(disk))
  writeFileSync(STORES, `${JSON.stringify({ members, lines: [...group.expected], token }, undefined, 2)}\n`)
})
