import { format } from 'node:util'
import { generateJwtKey, issueJwt, type JwtKey, jwtValidator } from '@mosaik/core/jwt'
import {
  defineFunction,
  defineMap,
  defineStream,
  defineStreamingFunction,
  groupKey,
  type Network,
  type TicketValidator,
} from '@mosaik/node'
import { describe, expect, it } from 'vitest'
import { codeOf, stage, type Stage, stateOf, ticketsOf } from './support.ts'

const [OLD, NEW] = [generateJwtKey('HS256'), generateJwtKey('HS256')]
const policy = (...keys: JwtKey[]) => jwtValidator({ id: 'members', keys })
const ticketFor = ({ local, discovery }: Network, key: JwtKey, expiresIn = 3_600_000) =>
  issueJwt({ key, peer: local.id, issuedAt: discovery.endpoint.clock.now(), expiresIn })
const Prices = defineMap<string, number>('prices')
const Ticks = defineStream<number>('ticks')

interface Side {
  readonly node: Network
  readonly requireTicket: TicketValidator
}

/** Two nodes with tickets of the old key, each with its own validator. */
async function pair({ nodes }: Stage) {
  const sides = (await nodes(2, { logger: false })).map((node) => {
    node.discovery.addTicket(ticketFor(node, OLD))
    return { node, requireTicket: policy(OLD) }
  })
  return [sides[0]!, sides[1]!] as const
}

/** Each use connects two nodes, and returns a function that says whether they are connected. */
const USES: Record<string, (a: Side, b: Side) => () => boolean> = {
  group: (...sides) => {
    const groups = sides.map(({ node, requireTicket }) => node.groups.join({ key: groupKey('key'), requireTicket }))
    return () => groups.some(({ bonds }) => bonds.value.length > 0)
  },
  database: (...sides) => {
    const maps = sides.map(({ node, requireTicket }) => node.database('shop', { requireTicket }).writer(Prices))
    return () => maps.some(({ group }) => group.bonds.value.length > 0)
  },
  collection: (...sides) => {
    const maps = sides.map(({ node, requireTicket }) => node.collections.writer(defineMap('prices', undefined, { requireTicket })))
    return () => maps.some(({ group }) => group.bonds.value.length > 0)
  },
  client: (...sides) => {
    const maps = sides.map(({ node, requireTicket }, i) => node.database('shop', { requireTicket, client: i === 1 }).writer(Prices))
    return () => maps[1]!.isOnline
  },
  stream: (a, b) => {
    const producer = a.node.streams.produce(Ticks, { requireTicket: a.requireTicket })
    b.node.streams.consume(Ticks, { requireTicket: b.requireTicket, backoff: { giveUpAfter: '10s' } })
    return () => producer.consumers.length > 0
  },
}

describe.each([0, 1] as const)('side %i', (side) => {
  it.each(Object.keys(USES))('of a %s applies a new policy within a second, and checks a changed ticket', { tags: ['slow'] }, (use) =>
    stage(`${use} ${side}`, async (scene) => {
      const sides = await pair(scene)
      const [{ requireTicket }, { node: other }] = [sides[side], sides[1 - side]!]
      const isConnected = USES[use]!(...sides)
      const after = (ms: number) => scene.pass(ms).then(isConnected)
      expect(await after(10_000)).toBe(true)
      requireTicket.update({ keys: [NEW] })
      expect([await after(1_000), await after(60_000)]).toEqual([false, false])
      requireTicket.update({ keys: [OLD, NEW] })
      expect(await after(1_000)).toBe(true)
      other.discovery.replaceTicket(ticketFor(other, NEW))
      await scene.pass(5_000)
      requireTicket.update({ keys: [NEW] })
      expect(await after(1_000)).toBe(true)
      other.discovery.replaceTicket(ticketFor(other, OLD))
      expect(await after(1_000)).toBe(false)
      other.discovery.replaceTicket(ticketFor(other, NEW))
      expect(await after(2_000)).toBe(true)
      other.discovery.removeTickets(requireTicket.class)
      expect(await after(1_000)).toBe(false)
    }),
  )

  it('of a function ends the running calls of a dropped peer, and resumes waiting calls', () =>
    stage(`function ${side}`, async (scene) => {
      const [a, b] = await pair(scene)
      const [{ requireTicket }, { node: other }] = side === 0 ? [a, b] : [b, a]
      const [Echo, Feed] = [defineFunction<number, number>('echo'), defineStreamingFunction<null, number>('feed')]
      a.node.functions.serve(Echo, (n) => n, { requireTicket: a.requireTicket })
      const feed = async function* () {
        for (;;) yield await new Promise<number>((resolve) => void scene.world.clock.after(100, () => resolve(1)))
      }
      const handler = a.node.functions.serve(Feed, feed, { requireTicket: a.requireTicket })
      const echo = b.node.functions.caller(Echo, { requireTicket: b.requireTicket })
      const reading = codeOf(Array.fromAsync(b.node.functions.caller(Feed, { requireTicket: b.requireTicket }).call(null)))
      expect(await echo.call(1)).toBe(1)
      await scene.pass(2_000)
      other.discovery.replaceTicket(ticketFor(other, NEW))
      await scene.pass(2_000)
      requireTicket.update({ keys: [NEW] })
      expect(await echo.call(2)).toBe(2)
      expect(handler.stats.inflight).toBe(1)

      requireTicket.update({ keys: [OLD] })
      const waiting = echo.call(3)
      await scene.pass(1_000)
      expect([handler.stats.inflight, await stateOf(waiting)]).toEqual([0, 'pending'])
      expect(await reading).toBe('ERR_UNKNOWN')
      requireTicket.update({ keys: [NEW] })
      await scene.pass(500)
      expect(await stateOf(waiting)).toBe('resolved')
    }))
})

it.each([1, 2, 3])('a refused node is not ready, and says who refuses whom and why (seed %i)', { tags: ['slow'] }, (seed) =>
  stage(seed, async ({ node, pass }) => {
    const open = async (key: JwtKey, accepted: JwtKey, client = false) => {
      const lines: string[] = []
      const log = (...words: unknown[]) => void lines.push(format(...words))
      const network = await node({ logger: { debug() {}, info: log, warn: log, error: log } })
      network.discovery.addTicket(ticketFor(network, key))
      network.database('shop', { requireTicket: policy(accepted), client }).writer(Prices)
      await pass(20_000)
      return { id: network.local.id, lines, why: network.whyNotReady().join() }
    }
    const first = await open(OLD, OLD)
    expect((await open(NEW, OLD, true)).why).toMatch(new RegExp(`${first.id}: the replica refuses this client.*signature`))
    expect((await open(OLD, NEW, true)).why).toMatch(new RegExp(`${first.id}: this client refuses the replica.*signature`))
    const refused = await open(NEW, OLD)
    for (const text of [refused.why, refused.lines.join('\n')]) expect(text).toMatch(new RegExp(`${first.id} refuses this node.*signature`))
    expect(first.lines.join('\n')).toMatch(new RegExp(`${refused.id} is not admitted .* by this node.*signature`))
    expect((await open(OLD, NEW)).why).toMatch(new RegExp(`this node refuses ${first.id}.*signature`))
  }),
)

it.each(['group', 'database', 'collection', 'client'])('a %s that is opened twice does not ignore the second validator', (use) =>
  stage(use, async (scene) => {
    const [a, b] = await pair(scene)
    const isConnected = USES[use]!(a, b)
    expect(() => USES[use]!(a, { ...b, requireTicket: policy(NEW) })).toThrow('another policy')
    const requireTicket = policy(OLD)
    USES[use]!(a, { ...b, requireTicket })
    expect(await scene.pass(10_000).then(isConnected)).toBe(true)
    requireTicket.update({ keys: [NEW] })
    expect(await scene.pass(1_000).then(isConnected)).toBe(false)
  }),
)

it('keepTicket renews through failures and hangs without a gap, and leaves other tickets alone', () =>
  stage('renewal', async (scene) => {
    const [a, { node }] = await pair(scene)
    const others = ticketsOf(node).map(({ id }) => id)
    let calls = 0
    const next = () => {
      if (++calls === 2) throw new Error('the issuer is down')
      return calls === 3 ? new Promise<never>(() => {}) : ticketFor(node, NEW, 20_000)
    }
    const kept = await node.discovery.keepTicket(next, { lifetime: '20s' })
    const producer = a.node.streams.produce(Ticks, { requireTicket: policy(NEW) })
    node.streams.consume(Ticks)
    await producer.when.subscribed()
    const { closed } = producer.consumers[0]!
    await scene.pass(60_000)
    expect([await stateOf(closed), ticketsOf(node).length]).toEqual(['pending', 4])
    await kept.close()
    expect(ticketsOf(node).map(({ id }) => id)).toEqual(others)
    await expect(node.discovery.keepTicket(() => 'token' as never, { lifetime: '1m' })).rejects.toThrow('createTicket')
    await node.discovery.keepTicket(next, { lifetime: '20s' })
    await node.close()
    calls = 0
    await scene.pass(60_000)
    expect(calls).toBe(0)
  }))
