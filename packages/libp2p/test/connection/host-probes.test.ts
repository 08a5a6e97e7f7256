import { expect, it } from 'vitest'
import { probedPorts } from '../../src/connection/host-probes.ts'

const HOST = '/ip4/10.0.0.2'
const RELAYED = `${HOST}/tcp/9/p2p/relay/p2p-circuit`
const KNOWN = [`${HOST}/tcp/1/tls`, `${HOST}/tcp/1`, `${HOST}/udp/1/quic-v1`, RELAYED, '/ip4/10.0.0.20/tcp/1', '/ip4/127.0.0.1/tcp/1']

it.each([
  ['outbound', `${HOST}/tcp/2/tls/p2p/peer`, [`${HOST}/udp/1`, `${HOST}/tcp/2`, `${HOST}/tcp/1`]],
  ['inbound', `${HOST}/udp/50000/quic-v1/p2p/peer`, [`${HOST}/udp/1`, `${HOST}/tcp/1`]],
  ['inbound', '/ip4/10.9.9.9/tcp/50000/tls', []],
  ['outbound', '/ip6/fd00::2/udp/1/quic-v1', ['/ip6/fd00::2/udp/1']],
  ['outbound', `${RELAYED}/p2p/peer`, []],
  ['outbound', '/ip4/127.0.0.1/tcp/1', []],
  ['outbound', '/unix/%2Fshop.sock', []],
] as const)('an %s connection at %s is probed at %j', (direction, address, ports) => {
  expect(probedPorts({ address, direction }, KNOWN)).toEqual(ports)
})
