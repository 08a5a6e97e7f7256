import { simWorld } from '@mosaik/node/testing'
import { expect, it, vi } from 'vitest'
import { waitForPeers } from '../../src/connect.ts'

it('a command waits for the catalog, although the first node that it hears of cannot be reached', async () => {
  await using world = simWorld({ seed: 1, latency: { min: 1, max: 1 } })
  const replica = await world.node('shop')
  const client = await world.node('shop', { bootstrap: [] })
  const command = await world.node('shop', { bootstrap: [], discovery: { hidden: true } })
  world.clock.after(1_000, () => command.discovery.dial(...replica.local.addresses))
  // On real sockets, dialling a node without addresses fails at once. In the simulated world, it would time out.
  vi.spyOn(command.discovery, 'syncWith').mockRejectedValueOnce(new Error('no address is known'))
  command.discovery.feed(client.discovery.exportMe())
  expect([...command.discovery.catalog.value].map(({ peerId }) => peerId)).toEqual([client.local.id])

  await world.run(waitForPeers(command, { options: { networkId: 'shop' }, signal: new AbortController().signal }))
  expect(command.discovery.catalog.value.has(replica.local.id)).toBe(true)
})
