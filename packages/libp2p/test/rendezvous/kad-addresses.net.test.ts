import { type Endpoint, type RendezvousSession, silentLogger, uniqueId } from '@mosaik/core'
import { afterEach, expect, test } from 'vitest'
import { createEndpoint, type EndpointOptions } from '../../src/index.ts'
import { kadSettingsOf } from '../../src/rendezvous/kad/config.ts'
import { joinKadDht, PublishedRecords } from '../../src/rendezvous/kad/dht.ts'
import { createIdentify } from '../../src/rendezvous/kad/identify.ts'
import { rawHost, type RawHost } from '../support/raw-host.ts'

const QUIC = '/ip4/127.0.0.1/udp/0/quic-v1'
const key = uniqueId('where we meet')
const cleanups: (() => Promise<void>)[] = []
afterEach(async () => {
  for (const cleanup of cleanups.splice(0).reverse()) await cleanup()
})

async function endpoint(options: EndpointOptions, network = 'table-test'): Promise<Endpoint> {
  const made = await createEndpoint(network, { secret: false, logger: silentLogger, ...options })
  cleanups.push(() => made.close())
  return made
}

/** Returns all addresses found under the key, retrying until there are some. */
async function found(session: RendezvousSession): Promise<readonly string[]> {
  const all: string[] = []
  await expect
    .poll(async () => {
      for await (const addresses of session.find(key)) all.push(...addresses)
      return all.length
    })
    .toBeGreaterThan(0)
  return all
}

test('a node is found at its public addresses', async () => {
  const table = await endpoint({ listen: [QUIC] }, 'elsewhere')
  await table.rendezvous.join({ kind: 'private', bootstrap: [], serve: true })
  const join = (node: Endpoint): Promise<RendezvousSession> =>
    node.rendezvous.join({ kind: 'private', bootstrap: [table.addresses[0] as string], serve: false })
  const node = await endpoint({ listen: [QUIC], announce: ['/ip4/11.0.0.1/udp/4001/quic-v1', '/dns/node.test/udp/4001/quic-v1'] })
  expect(node.addresses.slice(1)).toEqual(['/ip4/11.0.0.1', '/dns/node.test'].map((host) => `${host}/udp/4001/quic-v1/p2p/${node.id}`))
  expect(node.online.value).toBe(true)
  await (await join(node)).provide(key)
  expect((await found(await join(await endpoint({ listen: [] })))).toSorted()).toEqual(node.addresses.toSorted())
})

test('a node is found at its relay, also when it publishes before it has a slot there', async () => {
  const table = await endpoint({ listen: [QUIC] }, 'elsewhere')
  await table.rendezvous.join({ kind: 'private', bootstrap: [], serve: true })
  const join = (node: Endpoint): Promise<RendezvousSession> =>
    node.rendezvous.join({ kind: 'private', bootstrap: [table.addresses[0] as string], serve: false })
  const relay = await endpoint({ listen: [QUIC], relay: { serve: true } })
  const hidden = await endpoint({ listen: [], relay: { servers: [relay.addresses[0] as string] } })
  await (await join(hidden)).provide(key)
  const seeker = await endpoint({ listen: [] })
  const [address] = await found(await join(seeker))
  expect(address).toContain('/p2p-circuit/')
  expect(await seeker.connect(address as string)).toBe(hidden.id)
})

test('no private addresses are published in the public DHT', async () => {
  const host = await rawHost()
  cleanups.push(host.stop)
  const [near, far] = ['/ip4/10.0.0.1/udp/1/quic-v1', '/ip4/11.0.0.1/udp/1/quic-v1']
  const own = new PublishedRecords(host, kadSettingsOf({ kind: 'public' }))
  host.announce('test', [near])
  expect(own.addresses).toEqual([])
  host.announce('test', [near, far])
  expect(own.addresses).toEqual([far])
})

test('a long-lived DHT record is published again only if its addresses change', async () => {
  const node = async (): Promise<RawHost> => {
    const host = await rawHost({ listen: [QUIC] })
    cleanups.push(host.stop)
    return host
  }
  const [hub, host] = [await node(), await node()]
  const open = async (on: RawHost, bootstrap: string[], validity?: number): Promise<RendezvousSession> => {
    const settings = { ...kadSettingsOf({ kind: 'private', bootstrap, serve: bootstrap.length === 0 }), renewal: 60_000 }
    const session = await joinKadDht(on, createIdentify(on), settings, validity)
    cleanups.push(() => session.close())
    return session
  }
  const table = await open(hub, [], 500)
  const session = await open(host, [hub.addresses.value[0] as string])
  const size = async (): Promise<number> => {
    let count = 0
    for await (const _ of table.find(key)) count++
    return count
  }
  await session.provide(key)
  await expect.poll(size, { interval: 10 }).toBe(1)
  await expect.poll(size).toBe(0)
  await session.provide(key)
  await session.provide(key)
  expect(await size()).toBe(0)
  host.announce('test', ['/ip4/11.0.0.1/udp/4001/quic-v1'])
  await session.provide(key)
  await expect.poll(size, { interval: 10 }).toBe(1)
})
