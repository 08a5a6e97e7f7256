import { generateSecretKey, peerIdOf, silentLogger } from '@mosaik/core'
import type { Clock } from '@mosaik/core'
import { expect, test } from 'vitest'
import { createAddressBook } from '../../src/dial/logic/address-book.ts'
import type { Libp2pNode } from '../../src/node.ts'
import { TransportSelector } from '../../src/connection/transport-selector.ts'

const [TLS, TCP, QUIC] = ['/ip4/10.0.0.1/tcp/1/tls', '/ip4/10.0.0.1/tcp/1', '/ip4/10.0.0.1/udp/1/quic-v1']

test('TCP to one peer is avoided for an hour, unless nothing else is left', () => {
  let now = 0
  const clock = { monotonic: () => now } as Clock
  const selector = new TransportSelector({
    clock,
    logger: silentLogger,
    node: { onStalled: new Set() } as Libp2pNode,
    book: createAddressBook(),
  })
  const [peer, other] = [peerIdOf(generateSecretKey()), peerIdOf(generateSecretKey())]
  selector.avoidTcp(peer)
  expect(selector.withoutRecentFailures([TLS, TCP, QUIC], peer)).toEqual([QUIC])
  expect(selector.withoutRecentFailures([TLS], peer)).toEqual([TLS])
  expect(selector.withoutRecentFailures([TLS, QUIC], other)).toEqual([TLS, QUIC])
  now = 3_600_000
  expect(selector.withoutRecentFailures([TLS, QUIC], peer)).toEqual([TLS, QUIC])
})
