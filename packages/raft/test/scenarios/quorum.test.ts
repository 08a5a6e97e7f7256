import { format } from 'node:util'
import { describe, expect, it } from 'vitest'
import { simGroup } from '../../src/testing/index.ts'
import type { SimGroupOptions, SimMember } from '../../src/testing/index.ts'
import { Journal, outcome } from '../group/world.ts'

type Member = SimMember<Journal>

/** With one voter, the leader always has Raft's majority, and only `quorum` can stop it. */
const ONE_VOTER = { preset: 'fast', maxVoters: 1 } as const
/** Longer than `recoveryTimeout` and `memberGrace` together. */
const LONG = '12s'
const BRIEFLY = { timeout: '1s' } as const

function start(options: Partial<SimGroupOptions<Journal>>) {
  return simGroup({ seed: 'quorum', machine: () => new Journal(), ...options })
}

const missing = ({ group }: Member): string | undefined => group.status().missing
const lineagesOf = (members: readonly Member[]): unknown[] => [...new Set(members.map(({ group }) => group.lineage))]

it('founding waits for quorum members, and observers do not count', async () => {
  await using cluster = await start({ members: 0, observers: 1, quorum: 3 })
  const [first] = [await cluster.add(), await cluster.add()]
  await cluster.pass('3s')
  expect(lineagesOf(cluster.members)).toEqual([undefined])
  expect(missing(first)).toContain('waiting for 1 more member (quorum: 3)')
  await cluster.add()
  await cluster.settled()
})

describe.each([
  ['a commit', ({ group }: Member) => group.execute('line', BRIEFLY)],
  ['a strong read', ({ group }: Member) => group.query('size', BRIEFLY)],
])('%s', (_, call) => {
  it('is confirmed by learners, without waiting for a heartbeat', async () => {
    await using cluster = await start({ quorum: 2, consensus: ONE_VOTER })
    const leader = await cluster.leader()
    cluster.partition(cluster.members.find((member) => member !== leader)!)
    const startedAt = cluster.now
    for (let i = 0; i < 10; i++) await cluster.run<unknown>(call(leader))
    expect(cluster.now - startedAt).toBeLessThan(150) // ten round trips of at most 10 ms; ten heartbeats take 1 s
  })

  it('is not confirmed by observers, even before the leader has noticed a cut', async () => {
    await using cluster = await start({ observers: 2, quorum: 3, consensus: ONE_VOTER })
    const leader = await cluster.leader()
    cluster.partition(cluster.members.find((member) => member !== leader)!)
    expect(await cluster.run(outcome(call(leader)))).toMatch(/^ERR_(UNKNOWN|OFFLINE)$/)
  })
})

it.each(['memory', 'durable'] as const)(
  'a minority with the majority of the voters is offline, and resumes (%s)',
  { tags: ['slow'] },
  async (storage) => {
    await using cluster = await start({ members: 5, quorum: 3, storage, consensus: ONE_VOTER })
    const leader = await cluster.leader()
    const { lineage, term } = leader.group
    const minority = [leader, cluster.members.find((member) => member !== leader)!]
    cluster.partition(minority)
    await cluster.run(Promise.all(minority.map(({ group }) => group.when.offline())), { within: '2s' })
    await cluster.pass('2s')
    const resignedIn = leader.group.term
    await cluster.pass('2s')
    expect(leader.group.term, 'the voter does not elect itself again and again').toBe(resignedIn)
    expect(missing(leader)).toContain(
      '1 of 1 voters reachable (1 needed); 2 of 3 members (quorum) reachable, so there is no election or recovery',
    )
    const refused = expect(leader.group.execute('refused', BRIEFLY)).rejects
    await cluster.run(refused.toMatchObject({ code: 'ERR_OFFLINE', message: expect.stringContaining('2 of 3 members (quorum)') }))
    cluster.heal()
    await cluster.run(leader.group.execute('after'))
    expect((await cluster.converged()).machine.lines).toEqual(['after'])
    expect(lineagesOf(cluster.members)).toEqual([lineage])
    expect(leader.group.term).toBeGreaterThan(term)
  },
)

it('a minority with the majority of the voters joins the lineage in which the others have continued', async () => {
  await using cluster = await start({ quorum: 2, consensus: ONE_VOTER })
  const leader = await cluster.leader()
  const other = cluster.members.find((member) => member !== leader)!
  cluster.partition(leader)
  await cluster.run(other.group.execute('majority', { timeout: LONG }))
  expect(other.group.lineage).not.toBe(leader.group.lineage)
  expect(await cluster.run(outcome(leader.group.execute('minority', BRIEFLY)))).toBe('ERR_OFFLINE')
  cluster.heal()
  expect((await cluster.converged()).machine.lines).toEqual(['majority'])
})

it('recovery waits for quorum members; a newcomer counts and an observer does not', { tags: ['slow'] }, async () => {
  await using cluster = await start({ members: 5, observers: 1, quorum: 3 })
  const [a, b, ...lost] = cluster.members.slice(0, 5) as [Member, Member, ...Member[]]
  await cluster.run(a.group.execute('before'))
  await cluster.converged()
  const { lineage } = a.group
  for (const member of lost) cluster.crash(member)
  await cluster.pass(LONG)
  expect(await cluster.run(outcome(a.group.recover()))).toBe('ERR_TIMEOUT')
  expect(lineagesOf(cluster.running)).toEqual([lineage])
  await cluster.add()
  await cluster.run(b.group.execute('after'))
  expect((await cluster.converged()).machine.lines).toEqual(['before', 'after'])
  expect(a.group.lineage).not.toBe(lineage)
})

it('a rolling restart adds quorum to a running group, whose members warn once while their values differ', { tags: ['slow'] }, async () => {
  const warnings: string[] = []
  const logger = { debug() {}, info() {}, error() {}, warn: (...args: unknown[]) => void warnings.push(format(...args)) }
  const differences = (): string[] => warnings.splice(0).flatMap((text) => /has quorum \d+ and this node has \d+/.exec(text) ?? [])
  await using cluster = await start({ members: 0 })
  for (let i = 0; i < 3; i++) await cluster.add({ endpoint: { logger } })
  const { id, lineage } = (await cluster.settled()).group
  expect(differences()).toEqual([])
  const warned: string[][] = []
  for (const member of cluster.members) {
    await cluster.leave(member)
    await cluster.restart(member, { quorum: 2 })
    await cluster.run(member.group.execute(member.name))
    await cluster.settled()
    await cluster.until(() => member.group.bonds.value.length === 2, 'bonds with both others')
    await cluster.pass(200) // a heartbeat carries the value
    expect(member.group.id).toBe(id)
    warned.push(differences().sort())
  }
  const [restarted, remaining] = ['has quorum 1 and this node has 2', 'has quorum 2 and this node has 1']
  expect(warned).toEqual([[restarted, remaining, remaining], [restarted], []])

  const leader = await cluster.leader()
  cluster.partition(leader)
  await cluster.pass(LONG)
  expect(await cluster.run(outcome(leader.group.execute('alone', BRIEFLY)))).toBe('ERR_OFFLINE')
  cluster.heal()
  expect((await cluster.converged()).machine.lines).toEqual(cluster.members.map(({ name }) => name))
  expect(lineagesOf(cluster.members)).toEqual([lineage])
})
