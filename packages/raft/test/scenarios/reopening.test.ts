import { expect, it } from 'vitest'
import { sized } from '../../../../tools/test/time.ts'
import { fileLog } from '../../src/index.ts'
import { simGroup, type SimStorage } from '../../src/testing/index.ts'
import { Journal } from '../group/world.ts'

const storage: SimStorage = ({ disk, endpoint }) => fileLog('/log', { disk: disk.mount({ clock: endpoint.clock }), segmentBytes: 4096 })
const start = (seed: number, members: number, entries = 4) =>
  simGroup({ seed, members, storage, machine: () => new Journal(), retention: { entries } })

/** Fails the given call of every disk, and a later one, then cuts the power. Returns false if the workload has fewer calls. */
async function survives(members: number, call: number): Promise<boolean> {
  await using cluster = await start(call, members)
  const { group, disk } = await cluster.settled()
  const acknowledged: string[] = []
  const write = async (name: string): Promise<unknown> => {
    const line = name.padEnd(900)
    await group.execute(line)
    return acknowledged.push(line)
  }
  const before = disk.calls
  for (const member of cluster.members) member.disk.plan({ call, error: call % 2 === 0 ? 'EIO' : 'ENOSPC' })
  await cluster.run(async () => {
    try {
      for (let i = 0; i < 8; i++) {
        await write(`${i}`)
        await cluster.pass('50ms')
      }
    } catch (error) {
      expect(error).toMatchObject({ code: 'ERR_STORAGE' })
    }
  })
  const isReached = disk.calls - before >= call
  if (!isReached) expect(disk.paths().join(), 'the workload saves a snapshot').toContain('.snap')
  disk.plan({ call: 1 + (call % 31), error: 'EIO' })
  await cluster.pass('2s')
  for (const member of cluster.members) member.disk.plan(undefined)
  await cluster.until(() => cluster.members.every(({ groups }) => groups.unready().length === 0), `readiness after call ${call}`)
  await cluster.run(write('healed'))
  const lines = [...(await cluster.converged()).machine.lines]
  expect(lines.filter((line) => acknowledged.includes(line))).toEqual(acknowledged)
  for (const member of cluster.members) cluster.cutPower(member)
  for (const member of cluster.members) await cluster.restart(member)
  expect((await cluster.converged()).machine.lines, `call ${call}`).toEqual(lines)
  return isReached
}

it.each([
  [1, 1],
  [3, sized(29, 1)],
])('%d members lose nothing to an error at any disk call and a later power cut', { tags: ['slow'] }, async (members, step) => {
  let call = 1
  while (await survives(members, call)) call += step
  expect(call).toBeGreaterThan(30)
})

it('a member that reopens its store has its term, identity and state without a leader', async () => {
  await using cluster = await start(1, 3, 1000)
  const leader = await cluster.settled()
  const { group, machine, disk } = leader
  await cluster.run(group.execute('kept'))
  await cluster.pass('100ms')
  const identity = (): unknown => [group.term, group.members.value.map(({ incarnation }) => incarnation)]
  const before = identity()
  cluster.partition(leader)
  disk.plan({ call: 2, error: 'EIO' })
  await expect(cluster.run(group.execute('uncommitted'))).rejects.toMatchObject({ code: 'ERR_STORAGE' })
  await cluster.until(() => leader.groups.failures?.().length === 0, 'the reopening', '5s')
  await cluster.pass('200ms')
  expect([identity(), machine.lines]).toEqual([before, ['kept']])
})

it.each([
  ['.snap', undefined],
  ['.annex', '.annex file may be missing'],
])('a member whose %s files are deleted restarts with its whole state, or not at all', async (ending, refusal) => {
  await using cluster = await start(1, 1)
  const member = await cluster.settled()
  const lines = Array.from({ length: 20 }, (_, i) => `line ${i}`)
  for (const line of lines) await cluster.run(member.group.execute(line))
  await cluster.pass('2s')
  cluster.crash(member)
  for (const path of member.disk.paths()) if (path.endsWith(ending)) member.disk.put(path, undefined)
  const { group, machine } = await cluster.restart(member)
  const written = cluster.run(group.execute('next'))
  if (refusal === undefined) {
    await written
    expect(machine.lines).toEqual([...lines, 'next'])
  } else await expect(written).rejects.toMatchObject({ code: 'ERR_STORAGE', message: expect.stringContaining(refusal) })
})

// A sole voter leads at once, while it still replays a long log.
it.each([
  ['is refused by a follower', 3, 100, (group) => group.when.committed(0), 'ERR_OFFLINE'],
  ['waits on a leader', 1, 40_000, (group) => group.when.isLeader(), 'current'],
])('during a rebuild, a weak query %s, and it needs no leader afterwards', async (_, members, commands, when, outcome) => {
  await using cluster = await start(1, members, 100_000)
  const member = await cluster.settled()
  const { group, disk } = member
  for (let sent = 0; sent < commands; sent += 100) await cluster.run(Promise.all(Array.from({ length: 100 }, () => group.execute('kept'))))
  const { index } = group.position.value
  const query = () =>
    group.query(null, { consistency: 'weak' }).then(
      (answer) => (answer.index >= index ? 'current' : 'earlier'),
      (error) => error.code,
    )
  const outcomes = []
  const stop = group.position.listen((position) => {
    // The member takes calls again only after it has reset its state.
    if (position.index === 0) outcomes.push(when(group).then(query))
  })
  disk.plan({ call: 1, error: 'EIO' })
  await expect(cluster.run(group.execute('lost'))).rejects.toMatchObject({ code: 'ERR_STORAGE' })
  await cluster.until(() => outcomes.length > 0, 'the reopening')
  stop()
  expect(await cluster.run(outcomes[0])).toBe(outcome)
  await cluster.run(group.query(null))
  cluster.partition(member)
  expect(await query()).toBe('current')
})

it('a rebuild also ends if the group has lost writes, so that the member cannot reach its former position', async () => {
  await using cluster = await simGroup({ seed: 1, storage: 'durable', machine: () => new Journal(), quorum: 1 })
  await cluster.settled()
  const [current, ...restored] = cluster.members
  await cluster.run(current.group.execute('copied'))
  await cluster.converged()
  const copies = restored.map(({ disk }) => ({ disk, copy: disk.copy() }))
  for (let i = 0; i < 40; i++) await cluster.run(current.group.execute('later'))
  const former = current.group.position.value.index
  cluster.partition(current)
  for (const member of restored) cluster.crash(member)
  for (const { disk, copy } of copies) {
    for (const path of disk.paths()) disk.put(path, undefined)
    for (const path of copy.paths()) disk.put(path, copy.read(path))
  }
  for (const member of restored) await cluster.restart(member)
  await cluster.run(restored[0].group.execute('meanwhile'))
  cluster.heal()
  await cluster.until(() => current.machine.lines.includes('meanwhile') && current.groups.unready().length === 0, 'the rejoin')
  expect((await current.group.query(null, { consistency: 'weak' })).index).toBeLessThan(former)
})
