/** Writes `stores.json` with the bundle of 0.2.0. See README.md. */
import { writeFileSync } from 'node:fs'
import { KINDS } from '../kinds.ts'
import type { Kind, Lines } from '../kinds.ts'
import { MixedGroup, unstamped } from '../mixed.ts'
import type { Run } from '../mixed.ts'
import { filesOf, nextPlace, STORES } from './stores.ts'
import type { StoredGroup } from './stores.ts'

async function write(run: Run<Lines>, prefix: string, count: number): Promise<void> {
  for (let i = 0; i < count; i++) await run.write(`${prefix} ${i}`)
}

async function make(kind: Kind, work: (group: MixedGroup<Lines>) => Promise<readonly string[]>): Promise<StoredGroup> {
  await using group = new MixedGroup(`format 2 ${kind}`, 'disk', KINDS[kind])
  return await group.world.run(async () => {
    const lines = await work(group)
    return { kind, members: group.places.map(({ disk }) => filesOf(disk)), lines }
  })
}

async function snapshotAndTail(group: MixedGroup<Lines>): Promise<readonly string[]> {
  const run = await group.start(await nextPlace(group), unstamped)
  await write(run, 'line', 20)
  await run.remove('line 3')
  await write(run, 'more', 16)
  await group.until('past a snapshot', () => run.store.snapshot)
  await run.remove('line 7')
  await write(run, 'tail', 3)
  return run.lines()
}

/** Stops at the moment when the smaller lineage has ended on disk and has not handed over its commands. */
async function endedLineage(group: MixedGroup<Lines>): Promise<readonly string[]> {
  const places = [await nextPlace(group), await nextPlace(group)] as const
  const heal = group.cut([places[1]])
  const [larger, smaller] = [await group.start(places[0], unstamped), await group.start(places[1], unstamped)]
  await write(larger, 'continues', 50)
  await write(smaller, 'ends', 40)
  const lines = [...larger.lines(), ...smaller.lines()]
  heal()
  while (!places[1].disk.paths().some((path) => path.includes('/ended/'))) await group.world.run(1)
  return lines
}

const stores: Record<string, StoredGroup> = {}
for (const kind of Object.keys(KINDS) as Kind[]) stores[`a ${kind}`] = await make(kind, snapshotAndTail)
stores['an ended lineage'] = await make('Vec', endedLineage)
writeFileSync(STORES, `${JSON.stringify(stores, undefined, 2)}\n`)
