import { expect, it } from 'vitest'
import { defineMap, fileLog, memoryLog } from '../../src/index.ts'
import { simWorld } from '../../src/testing/index.ts'

const Pages = defineMap<number, string>('pages')
const PAGE = 'x'.repeat(100_000)
const retention = { bytes: 200_000 }

it('a collection keeps no log beyond its retention', async () => {
  await using world = simWorld({ seed: 1 })
  const node = await world.node('shop', { logger: false })
  const storage = memoryLog()
  const pages = node.collections.writer(Pages, { storage, retention })
  for (let n = 0; n < 30; n++) await world.run(pages.insert(0, PAGE))
  await world.run('5s')
  expect(storage.bytes).toBeLessThan(4 * retention.bytes)
})

it('an idle group drops removed data from its snapshots, and then rests', async () => {
  await using world = simWorld({ seed: 1 })
  const first = await world.node('shop', { logger: false })
  const second = await world.node('shop', { logger: false, discovery: { bootstrap: first.local.addresses } })
  const storage = fileLog('/log', { disk: world.disk('disk').mount({ clock: world.clock }) })
  const pages = first.collections.writer(Pages, { retention })
  second.collections.reader(Pages, { storage, retention })
  for (let n = 0; n < 30; n++) await world.run(pages.insert(n, PAGE))
  await world.run('1m')
  expect(storage.snapshot?.bytes).toBeGreaterThan(2_000_000)
  await world.run(pages.clear())
  await world.run('30s')
  expect(storage.snapshot?.bytes).toBeLessThan(10_000)
  const { last } = storage
  await world.run('1m')
  expect(storage.last).toEqual(last)
})

it('other tasks run while a restart applies a long log', async () => {
  await using world = simWorld({ seed: 1 })
  const node = await world.node('shop', { logger: false })
  const options = { storage: fileLog('/log', { disk: world.disk('disk').mount({ clock: world.clock }) }) }
  const before = node.collections.writer(Pages, options)
  await world.run(Promise.all(Array.from({ length: 7_000 }, (_, n) => before.insert(n, ''))))
  await world.run(before.close())
  const after = node.collections.writer(Pages, options)
  const midway = after.group.committed.until((index) => index > 7_000).then(() => after.size)
  const end = after.group.when.committed(before.group.committed.value).then(() => after.size)
  expect(await world.run(midway)).toBeLessThan(7_000)
  expect(await world.run(end)).toBe(7_000)
})

it.each([
  { busy: 'the first leader', elections: 1 },
  { busy: 'every member', elections: 0 },
  { busy: 'every leader', elections: 2 },
])('stalls of $busy cause $elections elections', async ({ busy, elections }) => {
  await using world = simWorld({ seed: 1 })
  const first = await world.node('shop', { logger: false, quorum: 2 })
  const join = () => world.node('shop', { logger: false, quorum: 2, discovery: { bootstrap: first.local.addresses } })
  const nodes = [first, await join(), await join()]
  const maps = nodes.map((node) => node.collections.writer(Pages))
  await world.run('30s')
  await world.run(Promise.all(maps.map((map) => map.insert(0, ''))))
  const leaders = () => nodes.filter((_, i) => maps[i]?.group.isLeader)
  const seen = leaders()
  for (let second = 0; second < 120; second++) {
    const paused = busy === 'every member' ? nodes : busy === 'every leader' ? leaders() : seen.slice(0, 1)
    for (const node of paused) world.pause(node)
    await world.run('300ms')
    for (const node of paused) world.resume(node)
    await world.run('700ms')
    seen.push(...leaders().filter((node) => node !== seen.at(-1)))
  }
  expect(seen.length - 1).toBe(elections)
})

it.each(['arrives', 'fails'])('a restarted member holds no outdated state until a snapshot %s', async (outcome) => {
  await using world = simWorld({ seed: 1, latency: { min: 1, max: 2 } })
  const first = await world.node('shop', { logger: false })
  const second = await world.node('shop', { logger: false, discovery: { bootstrap: first.local.addresses } })
  const options = { storage: fileLog('/log', { disk: world.disk('disk').mount({ clock: world.clock }) }), retention }
  const pages = first.collections.writer(Pages, { retention })
  for (let n = 0; n < 20; n++) await world.run(pages.insert(n, PAGE.repeat(9)))
  await world.run('5s')
  const before = second.collections.reader(Pages, options)
  await world.run(before.when.online())
  await world.run(before.close())
  for (let n = 0; n < 3; n++) await world.run(pages.insert(20, PAGE.repeat(9)))
  await world.run('5s')
  const after = second.collections.reader(Pages, options)
  await world.run(after.group.position.until(() => after.size === 20))
  await expect(world.run(after.group.position.until(() => after.size !== 20))).rejects.toMatchObject({ code: 'ERR_OFFLINE' })
  expect(() => after.get(0)).toThrow('is replacing its outdated state')
  if (outcome === 'fails') world.pause(first)
  await world.run(after.group.position.until(({ index }) => index > 0 && after.size > 0))
  await world.run('30s')
  expect(after.size).toBe(outcome === 'fails' ? 20 : 21)
  if (outcome === 'fails') world.resume(first)
  await world.run(after.when.online())
  expect(after.size).toBe(21)
})
