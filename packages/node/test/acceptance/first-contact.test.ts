import { defineMap, type Network } from '@mosaik/node'
import { simWorld } from '@mosaik/node/testing'
import { expect, it } from 'vitest'

const Sold = defineMap<string, number>('sold')
const sell = async (node: Network) => (await node.database('shop').writer(Sold).increment('tea', 1, { timeout: '30s' })).result

const WAYS: Record<string, (node: Network, address: string) => void> = {
  'a search': ({ discovery }, address) =>
    (discovery.endpoint.rendezvous as unknown as { onAnnounced(found: string[]): void }).onAnnounced([address]),
  dial: ({ discovery }, address) => discovery.dial(address),
  syncWith: ({ discovery }, address) => void discovery.syncWith(address).catch(() => {}),
}

it.each(Object.keys(WAYS))('a node waits for a slow peer that it knows through %s, but only 10 s for a dead one', async (way) => {
  await using world = simWorld({ seed: way })
  await world.run(async () => {
    const first = await world.node('shop')
    const address = first.local.addresses[0]!
    expect(await sell(first)).toBe(1)
    const second = await world.node('shop')
    world.shapePath(first, second, { latency: 300, jitter: 0 })
    const order = sell(second)
    await world.run(2_700)
    WAYS[way]!(second, address)
    expect(await order).toBe(2)

    world.crash(first)
    const [third, start] = [await world.node('shop'), world.now]
    WAYS[way]!(third, address)
    expect(await sell(third)).toBe(1)
    expect(world.now - start).toBeLessThan(11_000)
  })
})
