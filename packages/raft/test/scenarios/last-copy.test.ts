import { expect, it } from 'vitest'
import { simGroup } from '../../src/testing/index.ts'
import { Journal } from '../group/world.ts'

const machine = (): Journal => new Journal()

it('an observer that is closed after the only voter has died first hands the end of the log to a learner', async () => {
  await using cluster = await simGroup({ seed: 'observer', machine, members: 2, observers: 1, quorum: 1, consensus: { maxVoters: 1 } })
  const leader = await cluster.leader()
  const observer = cluster.members.at(-1)!
  const learner = cluster.members.find((member) => member !== leader && member !== observer)!
  cluster.partition(leader, learner)
  await cluster.run(observer.group.execute('acknowledged'))
  cluster.crash(leader)
  await cluster.leave(observer)
  await cluster.run(learner.group.execute('later', { timeout: '2m' }))
  expect(learner.machine.lines).toEqual(['acknowledged', 'later'])
})

it('the only voter, on disk, gives a reader everything before it leaves', async () => {
  await using cluster = await simGroup({ seed: 'disk', machine, members: 0 })
  const server = await cluster.add({ storage: 'durable' })
  const reader = await cluster.add({ preference: 'observer' })
  await cluster.run(reader.group.when.online())
  cluster.world.shapePath(server.endpoint, reader.endpoint, { bandwidth: 100_000 })
  for (let i = 0; i < 20; i++) await cluster.run(server.group.execute('x'.repeat(5_000)))
  await cluster.leave(server)
  await cluster.until(() => reader.machine.lines.length === 20, 'all lines')
})

it('a leader stays until the member of a lineage that has yielded to it has its state', async () => {
  await using cluster = await simGroup({ seed: 'yielded', machine, members: 1, quorum: 1, resubmit: true })
  const [server] = cluster.members
  const heal = cluster.partition(server!)
  const other = await cluster.add()
  await cluster.run(other.group.execute('other'))
  await cluster.run(server!.group.executeMany(['x'.repeat(100_000), 'server']))
  cluster.world.shapePath(server!.endpoint, other.endpoint, { bandwidth: 100_000 })
  heal()
  await cluster.until(() => other.group.bonds.value.length === 1, 'a bond')
  await cluster.pass(200)
  await cluster.leave(server!)
  await cluster.until(() => other.machine.lines.length === 3, 'the lines of both')
  expect(other.machine.lines.slice(1)).toEqual(['server', 'other'])
})

it('a lone voter does not promote a learner that has died just before it was due', async () => {
  await using cluster = await simGroup({ seed: 'due', machine, members: 1, consensus: {} })
  const [voter] = cluster.members
  const learner = await cluster.add()
  await cluster.until(() => learner.group.bonds.value.length === 1, 'a bond')
  await cluster.pass(9_600)
  cluster.pause(learner)
  await cluster.pass(1_000)
  await cluster.run(voter!.group.execute('alone', { timeout: 100 }))
  expect(voter!.group.members.value.filter(({ standing }) => standing === 'voter')).toHaveLength(1)
})
