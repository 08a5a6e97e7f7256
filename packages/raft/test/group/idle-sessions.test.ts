import { expect, it } from 'vitest'
import { simGroup } from '../../src/testing/index.ts'

/** Counts its commands, and replies to each with as many characters as it asks for. */
function echo() {
  let count = 0
  return {
    name: 'echo',
    apply: (length: number) => (count++, 'secret'.padEnd(length, '.')),
    query: () => count,
    snapshot: () => count,
    install: (state: number) => void (count = state),
  }
}

const OPTIONS = { machine: echo, observers: 1, consensus: {}, retention: { entries: 4 } }

it.each(['has crashed', 'is idle'])('large replies leave the snapshot when their client %s', { tags: ['slow'] }, async (fate) => {
  await using sim = await simGroup({ ...OPTIONS, seed: fate })
  await sim.settled()
  const client = sim.members[3]
  const durable = await sim.add({ preference: 'observer', storage: 'durable' })
  await sim.run(Promise.all(Array.from({ length: 10 }, () => client.group.execute(200_000))))
  if (fate === 'has crashed') sim.crash(client)
  await sim.until(() => durable.disk.used > 2_000_000, 'a snapshot holds the replies')
  const before = durable.disk.used
  await sim.pass('90s')
  expect(before - durable.disk.used).toBeGreaterThan(1_900_000)
  if (fate === 'is idle') expect((await sim.run(client.group.execute(6))).reply).toBe('secret')
})

it('a call whose reply was discarded during a partition is not applied again', { tags: ['slow'] }, async () => {
  await using sim = await simGroup({ ...OPTIONS, seed: 'partition' })
  const leader = await sim.settled()
  const client = sim.members[3]
  const heal = sim.partition(sim.members.slice(0, 3), client, { oneWay: true })
  const call = client.group.execute(100_000, { timeout: '10m' }).catch(({ code }) => code)
  await sim.until(() => leader.machine.query() === 1, 'the call is applied')
  await sim.pass('45s')
  await sim.run(leader.group.transferLeadership())
  for (let i = 0; i < 20; i++) await sim.run(leader.group.execute(0))
  await sim.pass('1s') // the snapshots replace the entry, from which the client would compute the reply itself
  heal()
  expect(await sim.run(call)).toBe('ERR_UNKNOWN')
  await sim.run(client.group.execute(0))
  expect(client.machine.query()).toBe(22)
})

it('a client that is trimmed again and again keeps one session, and loses no call', { tags: ['slow'] }, async () => {
  await using sim = await simGroup({ ...OPTIONS, members: 1, observers: 0, retention: {}, seed: 'again' })
  const { group, machine } = await sim.settled()
  const added = []
  for (let i = 0; i < 18; i++) {
    const before = group.committed.value
    await sim.run(group.execute(100_000))
    await sim.pass('1m')
    added.push(group.committed.value - before)
  }
  // Each round has a command and a trim. The others are the entries that open and end a session.
  expect(added).toEqual([3, ...Array(14).fill(2), 3, 3, 2])
  expect(machine.query()).toBe(18)
})

it('a small reply is discarded after an hour, once', { tags: ['slow'] }, async () => {
  await using sim = await simGroup({ ...OPTIONS, members: 1, observers: 0, retention: {}, seed: 'small' })
  const { group } = await sim.settled()
  const { index } = await sim.run(group.execute(10))
  const added = []
  for (const time of ['59m', '2m', '61m']) {
    await sim.pass(time)
    added.push(group.committed.value - index)
  }
  expect(added).toEqual([0, 1, 1])
})
