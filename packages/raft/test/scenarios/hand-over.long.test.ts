import { expect, it } from 'vitest'
import { sized } from '../../../../tools/test/time.ts'
import { fileLog } from '../../src/index.ts'
import { simGroup } from '../../src/testing/index.ts'
import type { SimGroupOptions, SimStorage } from '../../src/testing/index.ts'
import { Journal } from '../group/world.ts'

const lines = (prefix: string, count: number): string[] => Array.from({ length: count }, (_, i) => `${prefix} ${i}`)

function start(options: Partial<SimGroupOptions<Journal>>) {
  return simGroup({ seed: 1, machine: () => new Journal(), consensus: 'fast', resubmit: true, quorum: 1, ...options })
}

it.each(sized([1, 2], [1, 2, 3, 4]))(
  "a session's commands arrive in order when one member has only the end of the log (seed %d)",
  async (seed) => {
    await using cluster = await start({ seed, retention: { entries: 8 } })
    const [a, b, c] = cluster.members
    cluster.partition([a!, b!])
    await cluster.run(c!.group.execute('forked', { timeout: '30s' }))
    for (const line of lines('line', 600)) await cluster.run(c!.group.execute(line))
    const late = await cluster.add()
    await cluster.run(late.group.position.until(({ index }) => index > 600))
    await cluster.run(c!.group.execute('last'))
    cluster.heal()
    await cluster.until(() => a!.machine.lines.length >= 602, 'the merge')
    expect((await cluster.converged()).machine.lines).toEqual(['forked', ...lines('line', 600), 'last'])
  },
)

it('a child whose log no longer reaches back to the fork continues, and its parent hands over', async () => {
  await using cluster = await start({ seed: 'direction', retention: { entries: 8, resubmitBytes: 0 } })
  const [a, , c] = cluster.members
  cluster.partition(c!)
  await cluster.run(a!.group.execute('parent', { timeout: '30s' }))
  for (const line of lines('child', 100)) await cluster.run(c!.group.execute(line, { timeout: '30s' }))
  await cluster.pass('1s')
  cluster.heal()
  await cluster.until(() => c!.machine.lines.includes('parent'), 'the merge')
  expect((await cluster.converged()).machine.lines).toEqual([...lines('child', 100), 'parent'])
})

it('a survivor that could not hand over its commands founds a child instead of joining an empty lineage', async () => {
  await using cluster = await start({ seed: 'survivor', resubmit: false })
  const [a, b, c] = cluster.members
  await cluster.run(c!.group.execute('kept'))
  cluster.partition(c!)
  for (const member of [a!, b!]) cluster.crash(member)
  const fresh = await cluster.add()
  await cluster.run(fresh.group.when.online())
  cluster.heal()
  await cluster.until(() => fresh.group.lineage === c!.group.lineage, 'the merge')
  expect((await cluster.converged()).machine.lines).toEqual(['kept'])
})

it('after a restart in a handover, writes and strong reads wait for the commands of the ended lineage', async () => {
  await using cluster = await start({ seed: 'restart', storage: 'durable' })
  const [a, , c] = cluster.members
  cluster.partition(c!)
  await cluster.run(a!.group.execute('parent', { timeout: '30s' }))
  await cluster.pass('5s')
  await cluster.run(c!.group.recover())
  await cluster.run(c!.group.execute('old'))
  const moved = async (): Promise<void> => {
    for await (const { type } of c!.group.events()) if (type === 'superseded') return cluster.crash(c!)
  }
  cluster.heal()
  await cluster.run(moved)
  const { group } = await cluster.restart(c!)
  const [{ result }] = await cluster.run(Promise.all([group.query('all'), group.execute('new')]))
  expect(result).toContain('old')
  expect((await cluster.converged()).machine.lines).toEqual(['parent', 'old', 'new'])
})

it('a member that cannot read its ended lineage after a restart fails instead of serving reads without it', async () => {
  await using cluster = await start({ seed: 'restart', storage: 'durable' })
  const [a, , c] = cluster.members
  cluster.partition(c!)
  await cluster.run(a!.group.execute('parent', { timeout: '30s' }))
  await cluster.pass('5s')
  await cluster.run(c!.group.recover())
  await cluster.run(c!.group.execute('old'))
  cluster.heal()
  await cluster.run(async () => {
    for await (const { type } of c!.group.events()) if (type === 'superseded') return cluster.crash(c!)
  })
  const storage: SimStorage = ({ disk, endpoint }) => {
    const mounted = disk.mount({ clock: endpoint.clock })
    const open: typeof mounted.open = (path, ...rest) =>
      path.includes('/ended/') ? Promise.reject(new Error('EIO')) : mounted.open(path, ...rest)
    return fileLog('/log', { disk: { ...mounted, open } })
  }
  const { group } = await cluster.restart(c!, { storage })
  await expect(cluster.run(group.query('all'))).rejects.toMatchObject({ code: 'ERR_STORAGE' })
})

it("a session's commands arrive in order when the member with only the end of the log restarts in the handover", async () => {
  await using cluster = await start({ storage: 'durable', retention: { entries: 8 } })
  const [a, b, c] = cluster.members
  cluster.partition([a!, b!])
  await cluster.pass('5s')
  await cluster.run(c!.group.recover())
  for (const line of lines('line', 60)) await cluster.run(c!.group.execute(line))
  const late = await cluster.add()
  await cluster.pass('3s')
  await cluster.run(c!.group.execute('last'))
  await cluster.pass('1s')
  const crashes = [c!, late].map(async (member) => {
    for await (const { type } of member.group.events()) if (type === 'superseded') return cluster.crash(member)
  })
  cluster.heal()
  await cluster.run(Promise.all(crashes))
  await cluster.restart(late)
  await cluster.pass('500ms')
  await cluster.restart(c!)
  await cluster.until(() => a!.machine.lines.length === 61, 'the merge')
  expect(a!.machine.lines).toEqual([...lines('line', 60), 'last'])
})

it('time without a leader does not end the wait for earlier commands of a session', async () => {
  await using cluster = await start({ storage: 'durable', retention: { entries: 8 } })
  const [a, b, c] = cluster.members
  cluster.partition([a!, b!])
  await cluster.pass('5s')
  await cluster.run(c!.group.recover())
  for (const line of lines('line', 600)) await cluster.run(c!.group.execute(line))
  const late = await cluster.add()
  await cluster.pass('3s')
  await cluster.run(c!.group.execute('last'))
  await cluster.pass('1s')
  const moves = [c!, late].map(async (member) => {
    for await (const { type } of member.group.events()) if (type === 'superseded') return member === c && cluster.crash(member)
  })
  cluster.heal()
  await cluster.run(Promise.all(moves))
  await cluster.pass('500ms')
  for (const member of [a!, b!]) cluster.crash(member)
  await cluster.restart(c!)
  await cluster.pass('8s')
  for (const member of [a!, b!]) await cluster.restart(member)
  await cluster.until(() => late.machine.lines.length === 601, 'the merge')
  expect(late.machine.lines).toEqual([...lines('line', 600), 'last'])
})

it("a session's commands arrive in order after a restart and a second move", async () => {
  await using cluster = await start({ members: 5, storage: 'durable', retention: { entries: 8 } })
  const [a, b, e, c, d] = cluster.members
  const own = (member: typeof a): string[] => member!.machine.lines.filter((line) => line !== 'other')
  await cluster.settled()
  cluster.partition([a!, b!, e!])
  cluster.partition(e!)
  await cluster.pass('5s')
  for (const member of [e!, c!, a!]) await cluster.run(member.group.recover())
  await cluster.pass('3s')
  for (let i = 0; i < 1200; i++) await cluster.run(a!.group.execute('other'))
  for (const line of lines('line', 1100)) await cluster.run(c!.group.execute(line))
  await cluster.pass('1s')
  cluster.heal()
  cluster.partition(e!)
  const heal = cluster.partition(c!, [a!, b!])
  await cluster.until(() => own(a).length > 0, 'the beginning')
  cluster.crash(d!)
  await cluster.pass('1s')
  const inSnapshot = own(a).length
  heal()
  while (c!.group.lineage !== a!.group.lineage || own(c).length <= inSnapshot) await cluster.pass(1)
  for (const member of [a!, b!, c!]) cluster.crash(member)
  cluster.heal()
  await cluster.restart(c!, { preference: 'observer' })
  await cluster.pass('2s')
  for (const member of [a!, b!]) await cluster.restart(member, { wiped: true })
  await cluster.until(() => own(e).length >= 1100, 'the second move')
  expect(own(e)).toEqual(lines('line', 1100))
})
