import { expect, it } from 'vitest'
import { isOwnAddress } from '../../src/dial/own-addresses.ts'

const bound = ['/ip4/127.0.0.1/udp/4001/quic-v1', '/ip4/10.0.0.1/udp/4001/quic-v1']

it.each([
  ['10.0.0.1:4001', '0.0.0.0', true],
  ['10.0.0.1:4002', '0.0.0.0', false],
  ['10.0.0.2:4001', '0.0.0.0', false],
  ['/ip4/10.0.0.1/tcp/4001/tls', '0.0.0.0', false],
  ['127.0.1.1:4001', '0.0.0.0', true],
  ['127.0.1.1:4001', '127.0.0.1', false],
])('%s with a listener at %s is own: %s', (address, host, isOwn) => {
  expect(isOwnAddress(address, bound, [`/ip4/${host}/udp/4001/quic-v1`])).toBe(isOwn)
})
