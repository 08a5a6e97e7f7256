import { describe, expect, it } from 'vitest'
import { simGroup } from '../../src/testing/index.ts'
import type { SimGroup, SimMember } from '../../src/testing/index.ts'
import { Journal, outcome } from '../group/world.ts'

type World = SimGroup<Journal>
type Member = SimMember<Journal>

const start = (seed: string, consensus: object = {}): Promise<World> =>
  simGroup({ machine: () => new Journal(), members: 0, seed, consensus })

/** Returns how long the member's next write takes, in virtual ms. */
async function timeOf(cluster: World, member: Member, line: string): Promise<number> {
  const from = cluster.now
  await cluster.run(member.group.execute(line, { timeout: '1m' }))
  return cluster.now - from
}

const votersOf = ({ group }: Member): number => group.members.value.filter(({ standing }) => standing === 'voter').length

describe('a program that writes once and ends, with default settings', () => {
  const endings: Record<string, (cluster: World, script: Member) => Promise<void> | void> = {
    'is killed': (cluster, script) => cluster.crash(script),
    'loses its network and is killed': async (cluster, script) => {
      cluster.partition(script)
      await cluster.pass('1s')
      cluster.crash(script)
    },
    leaves: (cluster, script) => cluster.leave(script),
  }

  it.each(Object.keys(endings).flatMap((how) => [[how, 'memory'] as const, [how, 'durable'] as const]))(
    'and %s holds up no other write: server %s',
    { tags: ['slow'] },
    async (how, storage) => {
      await using cluster = await start(`script ${how} ${storage}`)
      const server = await cluster.add({ storage })
      await cluster.run(server.group.execute('first', { timeout: '1m' }))
      for (let i = 0; i < 3; i++) {
        const script = await cluster.add()
        await cluster.run(script.group.execute(`script ${i}`, { timeout: '1m' }))
        await endings[how]?.(cluster, script)
        for (let line = 0; line < 10; line++) {
          expect(await timeOf(cluster, server, `${i}.${line}`)).toBeLessThan(100)
          await cluster.pass('1s')
        }
      }
      expect(server.machine.lines).toHaveLength(1 + 3 * 11)
    },
  )

  it.each([1, 2, 3, 4, 5])('and leaves at once hands its write to the readers: seed %i', async (seed) => {
    await using cluster = await start(`only readers ${seed}`)
    const reader = await cluster.add({ preference: 'observer' })
    await cluster.pass('10s')
    const script = await cluster.add()
    await cluster.run(script.group.execute('script', { timeout: '1m' }))
    await cluster.leave(script)
    await cluster.until(() => reader.machine.lines.length === 1, 'the reader has what the script has written', '1s')
  })

  it('and leaves after bootstrapping hands over to a member that has joined meanwhile', async () => {
    await using cluster = await start('script founds')
    const script = await cluster.add()
    await cluster.run(script.group.execute('script', { timeout: '1m' }))
    const server = await cluster.add()
    await cluster.until(() => server.machine.lines.length === 1, 'the server has what the script has written')
    const { lineage } = script.group
    await cluster.leave(script)
    expect(await timeOf(cluster, server, 'server')).toBeLessThan(1_000)
    expect([server.group.lineage, server.machine.lines]).toEqual([lineage, ['script', 'server']])
  })
})

it(
  'a server with a disk and its client: the server votes alone, and goes on whatever happens to the client',
  { tags: ['slow'] },
  async () => {
    await using cluster = await start('server and client')
    const client = await cluster.add()
    await cluster.pass('1s')
    const server = await cluster.add({ storage: 'durable' })
    expect(await cluster.settled()).toBe(server)
    await cluster.pass('1m')
    expect([votersOf(server), votersOf(client)]).toEqual([1, 1])
    cluster.crash(client)
    expect(await timeOf(cluster, server, 'one')).toBeLessThan(100)
    await cluster.restart(server)
    expect(await timeOf(cluster, server, 'two')).toBeLessThan(5_000)
    expect(server.machine.lines).toEqual(['one', 'two'])
  },
)

it('beside three durable members no in-memory member votes, even one that joined first', { tags: ['slow'] }, async () => {
  await using cluster = await start('three disks', { preset: 'fast' })
  for (let i = 0; i < 3; i++) await cluster.add()
  await cluster.settled()
  await cluster.run(cluster.members[0]!.group.execute('before'))
  const servers = []
  for (let i = 0; i < 3; i++) servers.push(await cluster.add({ storage: 'durable' }))
  const leader = await cluster.settled()
  expect(servers).toContain(leader)
  const voters = leader.group.members.value.filter(({ standing }) => standing === 'voter').map(({ peerId }) => peerId)
  expect(voters.toSorted()).toEqual(servers.map(({ id }) => id).toSorted())
  for (const client of cluster.members.slice(0, 3)) cluster.crash(client)
  expect(await timeOf(cluster, leader, 'after')).toBeLessThan(100)
  expect(leader.machine.lines).toEqual(['before', 'after'])
})

it('with voters: durable, in-memory members never bootstrap or vote, and wait for the durable ones', { tags: ['slow'] }, async () => {
  await using cluster = await start('durable voters', { preset: 'fast', voters: 'durable' })
  const clients = [await cluster.add(), await cluster.add({ preference: { reluctant: 3 } })]
  expect(await cluster.run(outcome(clients[0]!.group.execute('nobody takes it', { timeout: '20s' })))).toBe('ERR_OFFLINE')
  const server = await cluster.add({ storage: 'durable' })
  expect(await cluster.settled()).toBe(server)
  await cluster.run(clients[0]!.group.execute('one'))
  expect(server.group.members.value.map(({ standing }) => standing).toSorted()).toEqual(['observer', 'observer', 'voter'])
  await cluster.leave(server)
  await cluster.run(clients[0]!.group.when.offline())
  expect(await cluster.run(outcome(clients[0]!.group.execute('while it is away', { timeout: '20s' })))).toBe('ERR_OFFLINE')
  await cluster.restart(server)
  await cluster.converged()
  await cluster.run(clients[0]!.group.execute('two'))
  expect(server.machine.lines).toEqual(['one', 'two'])
})
