import { setImmediate } from 'node:timers/promises'
import type { Connection } from '@libp2p/interface'
import { createNetworkSecrets, generateSecretKey, MosaikError, peerIdOf, silentLogger, uniqueId } from '@mosaik/core'
import { systemClock as clock, systemPrng as prng } from '@mosaik/core/system'
import { expect, onTestFinished, test } from 'vitest'
import { ConnectionManager } from '../../src/connection/manager.ts'
import { TransportSelector } from '../../src/connection/transport-selector.ts'
import { Dialer, type DialerInit } from '../../src/dial/dialer.ts'
import { lookUp } from '../../src/dial/dns.ts'
import { createAddressBook } from '../../src/dial/logic/address-book.ts'
import { metricsOf } from '../../src/guard.ts'
import { networkMetrics } from '../../src/metrics.ts'
import type { Libp2pNode } from '../../src/node.ts'

const peer = peerIdOf(generateSecretKey())

function dialerWith(init: Pick<DialerInit, 'dial'> & Partial<DialerInit>): {
  readonly dialer: Dialer
  readonly connections: ConnectionManager
} {
  const id = peerIdOf(generateSecretKey())
  const metrics = networkMetrics(metricsOf(undefined), {})
  const selector = new TransportSelector({
    clock,
    logger: silentLogger,
    node: { onStalled: new Set() } as Libp2pNode,
    book: createAddressBook(),
  })
  const connections = new ConnectionManager({
    id,
    networkId: uniqueId('x'),
    secrets: createNetworkSecrets({}, silentLogger, clock),
    keys: [],
    clock,
    prng,
    logger: silentLogger,
    metrics,
    selector,
    onShutdown() {},
    onStream() {},
  })
  onTestFinished(() => connections.close(new MosaikError('ERR_CLOSED', 'over')))
  return {
    dialer: new Dialer({
      id,
      clock,
      closing: new AbortController().signal,
      connections,
      book: createAddressBook(),
      metrics,
      searchedPlaces: [],
      selector,
      lookUp,
      candidates: lookUp,
      listensAt: () => false,
      ...init,
    }),
    connections,
  }
}

test('an upgrade stays one while another to the same peer ends', async () => {
  const slow = Promise.withResolvers<Connection>()
  const dial = (address: string): Promise<Connection> => (address.includes('/tcp/1/') ? Promise.reject(new Error('closed')) : slow.promise)
  const { dialer, connections } = dialerWith({ dial })

  const lasting = dialer.upgrade(peer, ['/ip4/127.0.0.1/tcp/2'], AbortSignal.timeout(5_000))
  await expect(dialer.upgrade(peer, ['/ip4/127.0.0.1/tcp/1'], AbortSignal.timeout(5_000))).rejects.toThrow('closed')
  expect(connections.isUpgrading(peer)).toBe(true)
  slow.reject(new Error('closed as well'))
  await expect(lasting).rejects.toThrow('closed as well')
  expect(connections.isUpgrading(peer)).toBe(false)
})

test.each([[[]], [[1]]])('a peer that is not at its known addresses (%j) is looked for, and dialled where it is found', async (known) => {
  const book = createAddressBook()
  const learn = (ports: readonly number[]): void => book.learn(peer, ports.map((port) => `/ip4/127.0.0.1/tcp/${port}`)) // prettier-ignore
  learn(known)
  const dialled = new Set<string>()
  const dial = async (address: string): Promise<never> => {
    dialled.add(address)
    throw new Error('closed')
  }
  const { dialer } = dialerWith({ book, dial, seek: async () => learn([2]) })
  await expect(dialer.connect(peer, AbortSignal.timeout(5_000))).rejects.toMatchObject({ code: 'ERR_UNREACHABLE' })
  expect([...dialled]).toEqual([...known, 2].map((port) => `/ip4/127.0.0.1/tcp/${port}/p2p/${peer}`))
})

test('concurrent dials to one peer try the addresses of all callers', async () => {
  const dialled: string[] = []
  const dial = async (address: string): Promise<never> => {
    dialled.push(address)
    await setImmediate()
    throw new Error('closed')
  }
  const { dialer } = dialerWith({ dial })
  const addresses = [1, 2, 2, 3].map((port) => `/ip4/127.0.0.1/tcp/${port}/p2p/${peer}`)
  const results = await Promise.allSettled(addresses.map((address) => dialer.connect(address, AbortSignal.timeout(5_000))))
  expect(dialled).toEqual([...new Set(addresses)])
  for (const result of results)
    expect(String((result as PromiseRejectedResult).reason)).toMatch(/tcp\/1: closed[^]*tcp\/2: closed[^]*tcp\/3: closed/)
})

test('an upgrade that is given up during the hello leaves its connection, to which the peer may have moved', async () => {
  const aborts: Error[] = []
  const greeted = Promise.withResolvers<void>()
  const newStream = (): Promise<never> => {
    greeted.resolve()
    return new Promise(() => {})
  }
  const abort = (error: Error): void => void aborts.push(error)
  const parts = { id: 'new', direction: 'outbound', remotePeer: peer, remoteAddr: '/ip4/127.0.0.1/tcp/1', newStream, abort }
  const connection = Object.assign(new EventTarget(), parts) as unknown as Connection
  const dial = async (): Promise<Connection> => {
    connections.opened(connection)
    return connection
  }
  const { connections, dialer } = dialerWith({ dial })
  const controller = new AbortController()
  const upgrade = dialer.upgrade(peer, ['/ip4/127.0.0.1/tcp/1'], controller.signal)
  await greeted.promise
  await setImmediate()
  controller.abort(new Error('given up'))
  await expect(upgrade).rejects.toThrow('given up')
  await setImmediate()
  expect(aborts).toEqual([])
})

test('an upgrade at a passing address leaves nothing in the address book', async () => {
  const book = createAddressBook()
  const connections = { upgrades: new Set(), isUpgrading: () => true, settled: async () => ({}) } as unknown as ConnectionManager
  const dial = async (): Promise<Connection> => ({ remotePeer: peer }) as unknown as Connection
  const { dialer } = dialerWith({ book, connections, dial })
  await dialer.upgrade(peer, ['/ip4/127.0.0.1/tcp/1'], AbortSignal.timeout(5_000), true)
  expect(book.get(peer)).toEqual([])
  await dialer.upgrade(peer, ['/ip4/127.0.0.1/tcp/1'], AbortSignal.timeout(5_000))
  expect(book.get(peer)).toEqual(['/ip4/127.0.0.1/tcp/1'])
})
