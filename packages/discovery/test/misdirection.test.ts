import { createLink, signWith } from '@mosaik/core'
import { simWorld } from '@mosaik/core/testing'
import { expect, test } from 'vitest'
import type { Statement } from '../src/logic/catalog/statement.ts'
import { encodeDetails } from '../src/wire/details.ts'
import { announceTopic, SYNC_PROTOCOL } from '../src/wire/protocols.ts'
import { encodeAnnouncement, networkMark, signStatement, toWire } from '../src/wire/statement.ts'
import { encodeSync } from '../src/wire/sync.ts'
import { author, details, NETWORK } from './builders.ts'
import { closeAll, converged, metric, type Node, simNetwork } from './helpers.ts'

const SYBILS = 200

/** Returns validly signed entries of invented peers, which all list another node's address. */
function sybils(now: number, address: string, tag: string): Statement[] {
  return Array.from({ length: SYBILS }, (_, i) => {
    const { key, id } = author(`sybil ${i}`)
    const said = encodeDetails(details({ addresses: [address.slice(0, address.indexOf('/p2p/'))], tags: [tag] }))
    const parts = { peerId: id, startedAt: 0, updatedAt: now, details: said }
    return signStatement(parts, networkMark(NETWORK), (bytes) => signWith(key, bytes))
  })
}

test('a member that invents peers at the address of another one does not make everyone dial it', { tags: ['slow'] }, async () => {
  await using world = simWorld({ seed: 'misdirected' })
  const nodes = await simNetwork(world, 3)
  await converged(world, nodes)
  const [dialQueue, target] = nodes as [Node, Node]
  const attacker = await world.endpoint('net')
  const dials = (): number => metric(dialQueue.metrics, 'mosaik.discovery.dials')
  const before = dials()

  const link = createLink(await world.run(attacker.open(dialQueue.address, SYNC_PROTOCOL)), { clock: attacker.clock, firstMessageMs: 0 })
  const invented = sybils(attacker.clock.now(), target.address, 'a')
  link.send(encodeSync({ type: 'statements', more: false, wanted: [], statements: invented.map((one) => toWire(one, true)) }))
  await world.run(link.receive())
  expect(dialQueue.discovery.catalog.value.size).toBe(2 + SYBILS)
  await world.run('60s')
  expect(dials() - before).toBeLessThan(16 + 60 + 8)

  // Announcing changes whose details must be fetched does not cause dials either.
  const asked = new Set<string>()
  const { endpoint } = dialQueue
  const open = endpoint.open.bind(endpoint)
  endpoint.open = (to, protocol, options) => (asked.add(to), open(to, protocol, options))
  const topic = attacker.gossip.join(announceTopic(attacker.networkId), () => 'ignore')
  await world.run(topic.neighbours.until((peers) => peers.has(dialQueue.id)))
  for (const { head } of sybils(attacker.clock.now() + 1, target.address, 'b')) topic.publish(encodeAnnouncement(head))
  await world.run('10s')
  expect(asked).toContain(attacker.id)
  for (const { head } of invented) expect(asked).not.toContain(head.peerId)
  await closeAll(world, nodes)
})
