import { expect, it } from 'vitest'
import { runStateMachineCase, simGroup, stateMachineCases } from '../../src/testing/index.ts'
import type { ApplyContext } from '../../src/types.ts'

/** Returns a release of a machine that lists each command with the version of the rules that applied it. */
const release = (rulesVersion: number | undefined) => () => {
  let lines: string[] = []
  return {
    name: 'lines',
    rulesVersion,
    apply: (text: string, context: ApplyContext) => lines.push(`${text} ${context.rulesVersion}`),
    query: () => lines,
    snapshot: () => [...lines],
    install: (state: string[]) => void (lines = state),
  }
}
const [FIRST, SECOND, THIRD] = [release(undefined), release(1), release(2)]

function upgrading({ group }, options?) {
  const call = { outcome: 'pending' as unknown }
  group.upgrade(options).then(
    () => (call.outcome = 'done'),
    (error) => (call.outcome = error),
  )
  return call
}

it('the rules change only at a call, which any member of an idle group may make, and repeat', async () => {
  await using cluster = await simGroup({ machine: THIRD, seed: 1 })
  const leader = await cluster.settled()
  const { group } = cluster.members.find((member) => member !== leader)!
  await cluster.run(group.execute('a'))
  await cluster.pass('20s')
  await cluster.run(group.upgrade(), { within: 100 })
  const { index } = group.position.value
  await cluster.run(group.upgrade())
  expect(group.position.value.index).toBe(index)
  await cluster.run(group.execute('b'))
  expect((await cluster.converged()).machine.query()).toEqual(['a undefined', 'b 2'])
})

it('an upgrade waits for an older observer and names it, while calls continue', async () => {
  await using cluster = await simGroup({ machine: THIRD, seed: 2 })
  const observer = await cluster.add({ machine: SECOND, preference: 'observer' })
  const leader = await cluster.settled()
  const timeout = new AbortController()
  const [call, limited] = [upgrading(leader), upgrading(leader, { signal: timeout.signal })]
  await cluster.run(observer.group.upgrade())
  await cluster.run(leader.group.execute('a'))
  timeout.abort(new DOMException('timed out', 'TimeoutError'))
  await cluster.pass('2s')
  expect(limited.outcome.message).toContain(`rulesVersion 2 waits for the member ${observer.id}, which has earlier rules; restart`)
  expect(call.outcome).toBe('pending')
  await cluster.leave(observer)
  await cluster.until(() => call.outcome === 'done', 'the upgrade')
  await cluster.run(leader.group.execute('b'))
  expect((await cluster.converged()).machine.query()).toEqual(['a 1', 'b 2'])
})

it.each(['aborted', 'closed'])('a call that was %s rejects, and upgrades nothing later', { tags: ['slow'] }, async (how) => {
  await using cluster = await simGroup({ machine: SECOND, seed: 3 })
  const older = await cluster.add({ machine: FIRST })
  const leader = await cluster.settled()
  const caller = cluster.members.find((member) => member !== leader && member !== older)!
  const control = new AbortController()
  const call = upgrading(caller, { signal: control.signal })
  await cluster.pass('1s')
  if (how === 'aborted') control.abort()
  else await cluster.leave(caller)
  await cluster.restart(older, { machine: SECOND })
  await cluster.pass('5s')
  await cluster.run(leader.group.execute('a'))
  expect(call.outcome).toMatchObject(how === 'aborted' ? { name: 'AbortError' } : { code: 'ERR_CLOSED' })
  expect(leader.machine.query()).toEqual(['a undefined'])
})

it('an upgrade waits for a voter that keeps its seat, however long it is absent', { tags: ['slow'] }, async () => {
  await using cluster = await simGroup({ machine: FIRST, seed: 4, storage: 'durable', consensus: { preset: 'fast', memberGrace: '10s' } })
  await cluster.settled()
  for (const member of cluster.members) cluster.crash(member)
  for (const member of cluster.members.slice(1)) await cluster.restart(member, { machine: SECOND })
  const call = upgrading(cluster.members[1])
  await cluster.leader()
  await cluster.pass('1m')
  expect(call.outcome).toBe('pending')
  await cluster.restart(cluster.members[0], { machine: SECOND })
  await cluster.until(() => call.outcome === 'done', 'the upgrade')
})

it('a leader whose voters have just died appends nothing, so they can be rolled back', async () => {
  await using cluster = await simGroup({ machine: SECOND, seed: 8, storage: 'durable' })
  const leader = await cluster.settled()
  const others = cluster.members.filter((member) => member !== leader)
  const heal = cluster.partition(leader)
  const call = upgrading(leader)
  await cluster.pass(50)
  for (const member of others) cluster.crash(member)
  heal()
  await cluster.restart(others[0], { machine: FIRST })
  await cluster.run(others[0].group.execute('a'))
  expect([call.outcome, leader.group.rulesVersion]).toEqual(['pending', 0])
})

it.each(['leaves', 'is cut off while all voters restart'])(
  'an older observer that %s is awaited for memberGrace',
  { tags: ['slow'] },
  async (how) => {
    await using cluster = await simGroup({
      machine: SECOND,
      seed: 9,
      storage: 'durable',
      consensus: { preset: 'fast', memberGrace: '10s' },
    })
    const voters = [...cluster.members]
    const observer = await cluster.add({ machine: FIRST, preference: 'observer' })
    const { members } = (await cluster.settled()).group.status()
    expect(members.map(({ rulesVersion }) => rulesVersion)).toEqual(members.map(({ peerId }) => (peerId === observer.id ? 0 : 1)))
    await cluster.pass('20s')
    if (how === 'leaves') await cluster.leave(observer)
    else {
      cluster.partition(observer)
      for (const voter of voters) await cluster.restart(voter)
    }
    const call = upgrading(voters[0])
    await cluster.pass('9s')
    expect(call.outcome).toBe('pending')
    await cluster.pass('5s')
    expect([call.outcome, voters[0].group.rulesVersion]).toEqual(['done', 1])
  },
)

it('commands of an upgraded lineage wait until the lineage that absorbs it has their rules', { tags: ['slow'] }, async () => {
  await using cluster = await simGroup({ machine: SECOND, members: 2, seed: 5, resubmit: true, quorum: 1 })
  const older = await cluster.add({ machine: FIRST })
  const { group } = await cluster.settled()
  for (const text of ['a', 'b', 'c']) await cluster.run(group.execute(text))
  const others = [...cluster.members]
  const alone = await cluster.add()
  const heal = cluster.partition(alone)
  await cluster.run(alone.group.upgrade())
  await cluster.run(alone.group.execute('d'))
  expect(alone.group.lineage).not.toBe(group.lineage)
  heal()
  await cluster.until(() => alone.group.lineage === group.lineage, 'the merge')
  await expect(cluster.run(alone.group.execute('lost'))).rejects.toThrow(`waits for the member ${older.id}`)
  expect(others.map(({ machine }) => machine.query().length)).toEqual([3, 3, 3])
  await cluster.leave(older)
  await cluster.run(alone.group.execute('e'))
  expect((await cluster.converged()).machine.query().slice(2)).toEqual(['c undefined', 'd 1', 'e 1'])
})

it('a member that moves to a lineage with earlier rules holds its new calls too', { tags: ['slow'] }, async () => {
  await using cluster = await simGroup({ machine: FIRST, seed: 6, quorum: 1 })
  const { group } = await cluster.settled()
  await cluster.run(group.execute('a'))
  const alone = await cluster.add({ machine: SECOND })
  const heal = cluster.partition(alone)
  await cluster.run(alone.group.upgrade())
  heal()
  await cluster.settled()
  await expect(cluster.run(alone.group.execute('b'))).rejects.toThrow('the upgrade to rulesVersion 1 waits')
  for (const member of cluster.members.slice(0, 3)) {
    await cluster.restart(member, { machine: SECOND })
    await cluster.settled()
  }
  await cluster.run(alone.group.execute('c'))
  expect((await cluster.converged()).machine.query()).toEqual(['a undefined', 'c 1'])
})

it.each([-1, 1.5, '1'])('the rulesVersion %j is refused', async (rulesVersion) => {
  await using cluster = await simGroup({ machine: release(rulesVersion), members: 0, seed: 7 })
  await expect(cluster.add()).rejects.toMatchObject({
    code: 'ERR_INVALID_OPTION',
    message: expect.stringContaining('machine.rulesVersion'),
  })
})

it('the state machine suite applies commands under each version of the rules', () => {
  const seen = new Set()
  const create = () => ({ ...THIRD(), apply: (_, { rulesVersion }) => void seen.add(rulesVersion) })
  const batches = stateMachineCases.find(({ needs }) => needs === 'no context')
  runStateMachineCase(batches, () => ({ create, command: () => 'a' }), { histories: 1 })
  expect([...seen]).toEqual([undefined, 1, 2])
})

it.each(['has restarted', 'has lost an older member'])(
  'an idle group that %s is upgraded as soon as memberGrace has passed',
  { tags: ['slow'] },
  async (how) => {
    await using cluster = await simGroup({ machine: SECOND, seed: 9, storage: 'durable', consensus: {} })
    const voters = [...cluster.members]
    const older = await cluster.add({ machine: FIRST, preference: 'observer' })
    await cluster.settled()
    await cluster.pass('20s')
    await cluster.leave(older)
    if (how === 'has restarted') {
      for (const voter of voters) cluster.crash(voter)
      for (const voter of voters) await cluster.restart(voter)
    }
    const call = upgrading(voters[0])
    await cluster.pass('14s')
    expect(call.outcome).toBe('pending')
    await cluster.pass('2500ms')
    expect(call.outcome).toBe('done')
  },
)
