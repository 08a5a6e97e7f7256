import { createLink, type Endpoint, type PeerId, secretKey, seededPrng } from '@mosaik/core'
import { simWorld, type SimWorld } from '@mosaik/core/testing'
import { describe, expect, test } from 'vitest'
import { sized } from '../../../tools/test/time.ts'
import { createDiscovery } from '../src/index.ts'
import { keyOf } from '../src/logic/catalog/statement.ts'
import type { ReportedSuspicion } from '../src/logic/suspicions.ts'
import { LOSS_PROTOCOL } from '../src/wire/protocols.ts'
import { decodeHead, decodeStatement, networkMark } from '../src/wire/statement.ts'
import { encodeSuspicions } from '../src/wire/suspicions.ts'
import { converged, LONG, metric, type Node, simNetwork, simNode } from './helpers.ts'

/** Time within which a killed process must be shown as unreachable, ms. */
const SHOWN_MS = 10_000

/** Returns the peers that any of these nodes shows as unreachable. */
function shown(nodes: readonly Node[]): Set<PeerId> {
  const peers = nodes.flatMap(({ discovery }) =>
    [...discovery.catalog.value].filter(({ unreachableSince }) => unreachableSince !== undefined),
  )
  return new Set(peers.map(({ peerId }) => peerId))
}

function allShow(nodes: readonly Node[], peer: PeerId, isUnreachable: boolean): Promise<unknown> {
  return Promise.all(
    nodes.map(({ discovery }) =>
      discovery.catalog.until((catalog) => {
        const entry = catalog.get(peer)
        return entry !== undefined && (entry.unreachableSince !== undefined) === isUnreachable
      }),
    ),
  )
}

/** Returns the id of a node's current statement. */
function statementOf({ discovery }: Node): string {
  const [bytes, signature] = decodeStatement(discovery.exportMe())
  return decodeHead([bytes, signature], networkMark(discovery.endpoint.networkId)).head.id
}

/** Sends suspicions to a node, as a hostile peer could. */
async function tell(world: SimWorld, from: Endpoint, to: string, losses: readonly ReportedSuspicion[]): Promise<void> {
  const link = createLink(await world.run(from.open(to, LOSS_PROTOCOL)), { clock: from.clock, firstMessageMs: 0 })
  link.send(encodeSuspicions(losses))
  await world.run(link.closed)
}

async function network(world: SimWorld, size: number): Promise<Node[]> {
  const nodes = await simNetwork(world, size)
  await converged(world, nodes)
  await world.run('15s')
  expect(shown(nodes)).toEqual(new Set())
  return nodes
}

describe('a process that is killed', () => {
  test.each(Array.from({ length: sized(3, 8) }, (_, seed) => seed))(
    'is shown as unreachable by all within 10 s, and nobody else is (seed %d)',
    { tags: ['slow'], timeout: LONG },
    async (seed) => {
      await using world = simWorld({ seed: `kill ${seed}`, loss: 0.01 })
      const prng = seededPrng(`kill ${seed}`)
      const nodes = await network(world, 3 + (prng.uint32() % 12))
      const [victim] = nodes.splice(1 + (prng.uint32() % (nodes.length - 1)), 1) as [Node]
      const killedAt = world.clock.now()
      world.vanish(victim.endpoint)
      await world.run(allShow(nodes, victim.id, true), { within: SHOWN_MS })
      for (const { discovery } of nodes) {
        const since = discovery.catalog.value.get(victim.id)?.unreachableSince as number
        expect(since - killedAt).toBeGreaterThanOrEqual(-100)
        expect(since - killedAt).toBeLessThan(5000)
      }
      await world.run('20s')
      expect(shown(nodes)).toEqual(new Set([victim.id]))

      // A node that joins later learns of it too.
      const newcomer = await simNode(world)
      await world.run(newcomer.discovery.syncWith((nodes[0] as Node).address))
      await world.run(allShow([newcomer], victim.id, true), { within: 100 })
    },
  )

  test('is reachable again when it is back, with an event each way', async () => {
    await using world = simWorld({ seed: 'back' })
    const nodes = await network(world, 8)
    const victim = nodes.pop() as Node
    const [watcher] = nodes as [Node]
    const seen: (number | undefined)[] = []
    void (async () => {
      for await (const event of watcher.discovery.events())
        if (event.type === 'updated' && event.entry.peerId === victim.id) seen.push(event.entry.unreachableSince)
    })()
    world.crash(victim.endpoint)
    await world.run(allShow(nodes, victim.id, true), { within: SHOWN_MS })
    const endpoint = await world.restart(victim.endpoint)
    await createDiscovery(endpoint, { bootstrap: watcher.address })
    await world.run(allShow(nodes, victim.id, false), { within: 5000 })
    await world.run(1)
    const [first, ...later] = seen.filter((since, i) => since !== seen[i - 1])
    expect(first).toBeTypeOf('number')
    expect(later).toEqual([undefined])
  })

  test('leaves the catalog when its entry expires, as ever', { tags: ['slow'] }, async () => {
    await using world = simWorld({ seed: 'expire' })
    const nodes = await network(world, 5)
    const victim = nodes.pop() as Node
    world.crash(victim.endpoint)
    await world.run('200s')
    expect(nodes.every(({ discovery }) => discovery.catalog.value.has(victim.id))).toBe(true)
    await world.run('110s')
    expect(nodes.some(({ discovery }) => discovery.catalog.value.has(victim.id))).toBe(false)
  })
})

describe('a live node', () => {
  test('is not marked unreachable by a peer that suspects it endlessly', { tags: ['slow'] }, async () => {
    await using world = simWorld({ seed: 'liar' })
    const nodes = await network(world, 12)
    const [victim] = nodes as [Node]
    const liar = await world.endpoint('net', { secretKey: secretKey('liar') })
    const renewals = metric(victim.metrics, 'mosaik.discovery.gossip.announced')
    for (let i = 0; i < 50; i++) {
      // Name the victim's latest statement, which any peer can know.
      const statement = statementOf(victim).slice(0, 16)
      for (const { address } of nodes.slice(1, 5))
        await tell(world, liar, address, [{ key: keyOf(victim.id), statement, since: 0, age: 1e6 }])
      await world.run('300ms')
      expect(shown(nodes)).toEqual(new Set())
    }
    // The victim has to refute, but less often than it is accused.
    expect(metric(victim.metrics, 'mosaik.discovery.gossip.announced') - renewals).toBeLessThan(60)
  })

  test.each(sized([1], [1, 2, 3]))(
    'is not unreachable because one neighbour cannot reach it (seed %d)',
    { tags: ['slow'] },
    async (seed) => {
      await using world = simWorld({ seed: `nat ${seed}` })
      const nodes = await network(world, 10)
      const [one] = nodes as [Node]
      const [peer] = one.endpoint.connections.value
      const other = nodes.find(({ id }) => id === peer) as Node
      world.partition(one.endpoint, other.endpoint)
      for (let i = 0; i < 120; i++) {
        await world.run('500ms')
        expect(shown(nodes)).toEqual(new Set())
      }
    },
  )

  test('is not unreachable when it leaves or when connections are given up', { tags: ['slow'] }, async () => {
    await using world = simWorld({ seed: 'leave' })
    const nodes = await network(world, 10)
    const leaving = nodes.pop() as Node
    await world.run(leaving.discovery.close())
    await world.run(leaving.endpoint.close())
    for (const { endpoint } of nodes) for (const peer of endpoint.connections.value) endpoint.release(peer)
    for (let i = 0; i < 60; i++) {
      await world.run('500ms')
      expect(shown(nodes)).toEqual(new Set())
    }
    expect(nodes.some(({ discovery }) => discovery.catalog.value.has(leaving.id))).toBe(false)
  })
})

test('a process that is stopped is unreachable, and is not when it goes on', { tags: ['slow'] }, async () => {
  await using world = simWorld({ seed: 'stop' })
  const nodes = await network(world, 10)
  const victim = nodes.pop() as Node
  world.pause(victim.endpoint)
  // Its transport still answers, so only the heartbeats notice it.
  await world.run(allShow(nodes, victim.id, true), { within: SHOWN_MS + 10_000 })
  await world.run('20s')
  world.resume(victim.endpoint)
  await world.run(allShow(nodes, victim.id, false), { within: 5000 })
  await world.run('30s')
  expect(shown([victim, ...nodes])).toEqual(new Set())
})

test.each(sized([1], [1, 2, 3]))(
  'each side of a partition marks the other unreachable until it heals (seed %d)',
  { tags: ['slow'] },
  async (seed) => {
    await using world = simWorld({ seed: `halves ${seed}` })
    const nodes = await network(world, 12)
    const [left, right] = [nodes.slice(0, 7), nodes.slice(7)]
    world.partition(left.map(({ endpoint }) => endpoint))
    await world.run('30s')
    expect(shown(left)).toEqual(new Set(right.map(({ id }) => id)))
    expect(shown(right)).toEqual(new Set(left.map(({ id }) => id)))
    world.heal()
    await world.run('75s')
    expect(shown(nodes)).toEqual(new Set())
  },
)

test('a node that is cut off sees nobody, and everybody when it is back', { tags: ['slow'] }, async () => {
  await using world = simWorld({ seed: 'alone' })
  const nodes = await network(world, 30)
  const [alone, ...others] = nodes as [Node, ...Node[]]
  world.partition(alone.endpoint)
  await world.run(SHOWN_MS)
  expect(shown([alone]).size).toBe(others.length)
  expect(shown(others)).toEqual(new Set([alone.id]))
  world.heal()
  await world.run('20s')
  expect(shown(nodes)).toEqual(new Set())
})

test('a machine with half of the nodes that goes down is noticed as a whole', { tags: ['slow'] }, async () => {
  await using world = simWorld({ seed: 'machine' })
  const nodes = await network(world, 30)
  const dead = nodes.splice(15)
  for (const { endpoint } of dead) world.crash(endpoint)
  await world.run('30s')
  expect(shown(nodes)).toEqual(new Set(dead.map(({ id }) => id)))
})

test('a loss costs each node a few messages, however large the network is', { tags: ['slow'], timeout: LONG }, async () => {
  const [small, large] = [await costOfLoss(10), await costOfLoss(40)]
  expect(small).toBeLessThan(10)
  expect(large).toBeLessThan(10)
})

/** Returns the number of messages that each node receives about one suspicion. */
async function costOfLoss(size: number): Promise<number> {
  await using world = simWorld({ seed: `cost ${size}` })
  const nodes = await network(world, size)
  const told = (): number => nodes.reduce((sum, { metrics }) => sum + metric(metrics, 'mosaik.discovery.losses.heard'), 0)
  world.crash((nodes.pop() as Node).endpoint)
  const before = told()
  await world.run('30s')
  expect(shown(nodes).size).toBe(1)
  return (told() - before) / size
}
