import assert from 'node:assert/strict'
import type { NetworkSecret } from '../../net/network-secret.ts'
import { addressOf, assertRejectsWith, assertEcho, ECHO, serveEcho } from './rig.ts'
import type { EndpointCase, Rig } from './types.ts'

const OLD = 'the old secret of the suite'
const NEW = 'the new secret of the suite'

/** Cases for the `secret` option. */
export const secretCases: readonly EndpointCase[] = [
  {
    name: 'nodes with a secret in common connect, in either direction',
    needs: 'secret',
    run: async (rig) => {
      await assertConnect(rig, OLD, [NEW, new TextEncoder().encode(OLD)])
    },
  },
  {
    name: 'false beside a secret admits nodes with that secret and nodes without one',
    needs: 'secret',
    run: async (rig) => {
      await assertConnect(rig, [NEW, false], NEW)
      await assertConnect(rig, [NEW, false], false)
    },
  },
  {
    name: 'a node without the secret is refused before any handler runs',
    needs: 'secret',
    run: (rig) => assertRefused(rig, [NEW, /has no network secret/], [false, /requires a network secret/]),
  },
  {
    name: 'a node with a different secret is refused before any handler runs',
    needs: 'secret',
    run: (rig) => assertRefused(rig, [NEW, /different network secret/], [[OLD, false], /different network secret/]),
  },
]

async function assertConnect(rig: Rig, first: NetworkSecret, second: NetworkSecret): Promise<void> {
  const [a, b, c] = [await rig.create({ secret: first }), await rig.create({ secret: second }), await rig.create({ secret: first })]
  for (const endpoint of [b, c]) serveEcho(endpoint)
  await assertEcho(rig, a, addressOf(b), 'the first dials the second')
  await assertEcho(rig, b, addressOf(c), 'the second dials the first')
}

/** A node's secret, and the error that it gets when it dials the other node. */
type Side = readonly [NetworkSecret, RegExp]

async function assertRefused(rig: Rig, first: Side, second: Side): Promise<void> {
  const [a, b] = [await rig.create({ secret: first[0] }), await rig.create({ secret: second[0] })]
  let accepted = 0
  for (const endpoint of [a, b]) endpoint.handle(ECHO, () => void (accepted += 1))
  assert.match((await assertRejectsWith(rig, a.open(addressOf(b), ECHO), 'ERR_DIFFERENT_NETWORK')).message, first[1])
  assert.match((await assertRejectsWith(rig, b.open(addressOf(a), ECHO), 'ERR_DIFFERENT_NETWORK')).message, second[1])
  assert.deepEqual([accepted, a.connections.value.size, b.connections.value.size], [0, 0, 0])
}
