import { MosaikError } from '@mosaik/core'
import { expect, test } from 'vitest'
import { sized } from '../../../../tools/test/time.ts'
import { MAX_SESSIONS } from '../../src/logic/client-sessions.ts'
import type { Packet } from '../logic/cluster.ts'
import { type Called, type Callers, type Group, groupOf } from './callers.ts'

const VOTERS = ['a', 'b', 'c']
const LIMITS = { snapshotEntries: 300, tailEntries: 20 }

/** Checks how often each line was applied against the outcome that its caller saw. */
function judge({ cluster }: Group, called: readonly Called[]): void {
  const { lines } = cluster.of(cluster.leader()!).journal
  for (const node of cluster.live) expect(cluster.of(node).journal.lines, node.name).toEqual(lines)
  const times = Map.groupBy(lines, (line) => line)
  for (const { line, fate } of called) {
    const count = times.get(line)?.length ?? 0
    if (typeof fate === 'number') expect([line, count, lines.indexOf(line)]).toEqual([line, 1, fate - 1])
    else if (fate === 'ERR_OFFLINE') expect([line, count]).toEqual([line, 0])
    else expect([line, fate, count]).toEqual([line, expect.stringMatching(/^ERR_(UNKNOWN|CLOSED)$/), Math.min(count, 1)])
  }
}

/** Delivers messages in order, except that copies of proposals may be delayed for any length of time. */
async function happen({ cluster, prng }: Group, late: Packet[]): Promise<void> {
  const chance = (share: number): boolean => prng.float() < share
  const some = <T>(list: readonly T[]): T => list[Math.floor(prng.float() * list.length)] as T
  if (chance(0.3)) cluster.pass50()
  if (chance(0.01)) cluster.step(some(cluster.live), { type: 'transfer' })
  if (chance(0.01)) cluster.blocked.add(`${some(cluster.live).name}>${some(cluster.live).name}`)
  if (chance(0.02)) cluster.blocked.clear()
  if (chance(0.01)) {
    const [one, other] = [some(cluster.live).name, some(cluster.live).name]
    if (one !== other) {
      cluster.unbond(one, other)
      cluster.bond(one, other)
    }
  }
  for (let i = Math.floor(prng.float() * 8); i > 0; i--) {
    const packet = cluster.packets.shift()
    if (packet === undefined) break
    if (packet.message.type === 'forward' && chance(0.4)) late.push(packet)
    if (packet.message.type !== 'forward' || chance(0.8)) cluster.deliver(packet)
  }
  if (late.length > 0 && chance(0.05)) cluster.deliver(late.splice(Math.floor(prng.float() * late.length), 1)[0] as Packet)
  await Promise.resolve() // let finished calls record their outcome
}

async function rest(cluster: Callers, ms: number): Promise<void> {
  for (let passed = 0; passed < ms; passed += 50) {
    cluster.pass50()
    cluster.stabilize()
    await Promise.resolve()
  }
}

test.each(Array.from({ length: sized(3, 24) }, (_, i) => i))(
  'whatever is late, lost or sent twice, a command is applied as often as its caller is told: seed %i',
  { tags: ['slow'] },
  async (seed) => {
    const group = groupOf(`once ${seed}`, VOTERS, { limits: LIMITS })
    const { cluster, prng } = group
    const [called, late]: [Called[], Packet[]] = [[], []]
    const clients: string[] = []
    await rest(cluster, 3_000)
    for (let turn = 0; turn < 3_000; turn++) {
      if (turn % 600 === 0) {
        clients.push(`client ${turn}`)
        cluster.add(`client ${turn}`, { limits: LIMITS, timing: { bootstrapDelay: Infinity }, preference: 'observer', durable: false })
      }
      const node = cluster.live[Math.floor(prng.float() * cluster.live.length)]!
      if (prng.float() < 0.1) {
        const lines = Array.from({ length: 1 + Math.floor(prng.float() * (seed % 2) * 6) }, (_, i) => `${called.length + i}`)
        called.push(...cluster.of(node).burst(lines, prng.float() < 0.5 ? 1_000 : 60_000))
      }
      if (prng.float() < 0.002 && clients.includes(node.name)) leave(cluster, node.name)
      if (seed % 12 === 8 && turn === 1_500) cluster.flood(cluster.leader() ?? node, `flood ${turn}`, MAX_SESSIONS)
      await happen(group, late)
    }
    cluster.blocked.clear()
    await rest(cluster, 5_000)
    for (const packet of late) cluster.deliver(packet)
    await rest(cluster, 70_000)
    expect(called.filter(({ fate }) => fate === undefined)).toEqual([])
    expect(called.filter(({ fate }) => typeof fate === 'number').length).toBeGreaterThan(called.length / 3)
    judge(group, called)
  },
)

test.each([
  { how: 'by the log', limits: {}, fate: 1 },
  { how: 'by a snapshot, which does not say', limits: LIMITS, fate: 'ERR_UNKNOWN' },
  { how: 'by a snapshot of 0.5', limits: LIMITS, fate: 'ERR_UNKNOWN', isOld: true },
])(
  'a member that was away while its session was opened, used and forgotten learns of it $how, and sends nothing again',
  { tags: ['slow'] },
  async ({ limits, fate, isOld }) => {
    const group = groupOf('away', VOTERS, { limits })
    const { cluster } = group
    if (isOld) cluster.annexes = undefined
    const client = cluster.add('client', { limits, timing: { bootstrapDelay: Infinity }, preference: 'observer', durable: false })
    await rest(cluster, 3_000)
    for (const name of VOTERS) cluster.blocked.add(`${name}>client`)
    const paid = cluster.of(client).execute('pay', 600_000)
    await rest(cluster, 3_000)
    expect(cluster.of(cluster.leader()!).journal.lines).toEqual(['pay'])
    expect(client.core.state.leader).toBeUndefined()

    cluster.flood(cluster.leader()!, 'flood', MAX_SESSIONS)
    await rest(cluster, 1_000)
    cluster.step(cluster.leader()!, { type: 'transfer' })
    await rest(cluster, 1_000)
    cluster.blocked.clear()
    await rest(cluster, 10_000)
    expect(paid.fate).toBe(fate)
    judge(group, [paid])
    const next = cluster.of(client).execute('next', 1_000)
    await rest(cluster, 1_000)
    expect(next.fate).toBe(2)
  },
)

test.each([0, MAX_SESSIONS])(
  'a first call that a new leader and a snapshot overtake is applied, after %i older sessions',
  { tags: ['slow'] },
  async (older) => {
    const group = groupOf('overtaken', VOTERS, { limits: LIMITS })
    const { cluster } = group
    const client = cluster.add('client', { limits: LIMITS, timing: { bootstrapDelay: Infinity }, preference: 'observer', durable: false })
    await rest(cluster, 3_000)
    if (older > 0) cluster.of(cluster.leader()!).execute('earlier', 1_000)
    cluster.flood(cluster.leader()!, 'older', older)
    await rest(cluster, 1_000)
    for (const name of VOTERS) cluster.blocked.add(`${name}>client`).add(`client>${name}`)
    const paid = cluster.of(client).execute('pay', 600_000)
    await rest(cluster, 3_000)
    cluster.flood(cluster.leader()!, 'newer', 2_500)
    await rest(cluster, 1_000)
    cluster.step(cluster.leader()!, { type: 'transfer' })
    await rest(cluster, 1_000)
    expect(cluster.leader()!.core.state.log.first).toBeGreaterThan(client.core.state.log.lastIndex + 1)
    cluster.blocked.clear()
    await rest(cluster, 10_000)
    expect(paid.fate).toBe(older > 0 ? 2 : 1)
    judge(group, [paid])
  },
)

test.each([
  { first: 'the merge', fate: 'ERR_SUPERSEDED' },
  { first: 'the retry', fate: 1 },
])('a call that is retried in another lineage and resubmitted by a merge is applied once, with $first first', async ({ first, fate }) => {
  const { cluster } = groupOf('moved', VOTERS, {})
  const client = cluster.add('client', { timing: { bootstrapDelay: Infinity }, preference: 'observer', durable: false })
  await rest(cluster, 3_000)
  const paid = cluster.of(client).execute('pay', 600_000)
  const { session, number, payloads } = cluster.packets.pop().message.proposals.at(-1).data
  cluster.of(client).view.lineage = 'child'
  if (first === 'the retry') await rest(cluster, 10_000)
  const copy = { kind: 'commands', session: 'term', number: 9, lowWater: 0, payloads, caller: { session, number, lowWater: 0 } }
  const proposals = [{ kind: 'session-open', session: 'term' }, copy].map((data) => ({ id: 0, data }))
  cluster.step(cluster.leader()!, { type: 'propose', proposals })
  await rest(cluster, 10_000)
  expect([paid.fate, cluster.of(client).journal.lines]).toEqual([fate, ['pay']])
})

test('when a lineage ends without them, a call that an earlier lineage may have fails, and the others continue', async () => {
  const { cluster } = groupOf('ended', VOTERS, {})
  const client = cluster.of(cluster.add('client', { timing: { bootstrapDelay: Infinity }, preference: 'observer', durable: false }))
  await rest(cluster, 3_000)
  const early = client.execute('early', 600_000)
  client.view.lineage = 'child'
  const late = client.execute('late', 600_000)
  cluster.packets.length = 0
  client.calls.supersede(new MosaikError('ERR_SUPERSEDED', 'it has ended'), {
    id: 'child',
    lastTerm: cluster.leader().core.state.term,
    mayHave: () => false,
  })
  await rest(cluster, 10_000)
  expect([early.fate, late.fate, client.journal.lines]).toEqual(['ERR_SUPERSEDED', 1, ['late']])
})

test.each([
  { keepsStamps: false, timeout: 600_000, fate: 'ERR_SUPERSEDED' },
  { keepsStamps: true, timeout: 600_000, fate: 1 },
  { keepsStamps: true, timeout: 1, fate: 'ERR_UNKNOWN' },
])('a call that a deposed leader of an ended lineage may hold never counts as unsent: %o', async ({ keepsStamps, timeout, fate }) => {
  const { cluster } = groupOf('deposed', VOTERS, {})
  const client = cluster.of(cluster.add('client', { timing: { bootstrapDelay: Infinity }, preference: 'observer', durable: false }))
  await rest(cluster, 3_000)
  const paid = client.execute('pay', timeout)
  cluster.packets.length = 0
  const left = { id: 'first', lastTerm: cluster.leader().core.state.term + 1, mayHave: () => false }
  client.calls.supersede(new MosaikError('ERR_SUPERSEDED', 'it has ended'), left, keepsStamps)
  await rest(cluster, 10_000)
  expect(paid.fate).toBe(fate)
})

/** Makes a node leave gracefully. Its earlier messages may still be in flight, and its bonds close later. */
function leave(cluster: Callers, name: string): void {
  const node = cluster.node(name)
  const proposals = cluster.of(node).calls.closingProposals()
  if (proposals.length > 0) cluster.step(node, { type: 'propose', proposals })
  cluster.step(node, { type: 'close' })
}
