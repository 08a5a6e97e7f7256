import { describe, expect, it } from 'vitest'
import { afterCheck, readPorts } from '../../src/nat/dial-back.ts'
import { isPublicHost, publicUdpAddress } from '../../src/nat/public-ip-ranges.ts'

describe('addresses at which a node was reached', () => {
  const answers = (...entries: [string, boolean][]): ReadonlyMap<string, boolean> => new Map(entries)

  it('appear when they are reached, and go with the second failure in a row', () => {
    const first = afterCheck(new Map(), answers(['/a', true], ['/b', false]))
    expect([...first]).toEqual([['/a', 0]])
    const second = afterCheck(first, answers(['/a', false], ['/b', false]))
    expect([...second]).toEqual([['/a', 1]])
    expect([...afterCheck(second, answers(['/a', true]))]).toEqual([['/a', 0]])
    expect([...afterCheck(second, answers(['/a', false]))]).toEqual([])
  })

  it('go at once when the node is seen elsewhere', () => {
    expect([...afterCheck(new Map([['/a', 0]]), answers(['/c', true]))]).toEqual([['/c', 0]])
  })
})

it.each([
  ['203.0.113.7', true],
  ['100.128.0.1', true],
  ['2a01:4f8::1', true],
  ['10.1.2.3', false],
  ['100.64.0.1', false],
  ['127.0.0.1', false],
  ['169.254.169.254', false],
  ['172.16.0.1', false],
  ['192.168.1.1', false],
  ['0.0.0.0', false],
  ['224.0.0.251', false],
  ['255.255.255.255', false],
  ['::1', false],
  ['::ffff:10.0.0.1', false],
  ['fe80::1', false],
  ['fd00::1', false],
  ['ff02::1', false],
  ['2002:a00:1::', false],
  ['example.org', false],
])('%s is a host on the internet: %s', (host, expected) => {
  expect(isPublicHost(host)).toBe(expected)
})

it('reads the UDP port of a public host out of an address, and nothing else', () => {
  expect(publicUdpAddress('/ip4/203.0.113.7/udp/4001/quic-v1/p2p/x')).toEqual({ family: 4, host: '203.0.113.7', port: 4001 })
  expect(publicUdpAddress('/ip6/2a01:4f8::1/udp/9')).toEqual({ family: 6, host: '2a01:4f8::1', port: 9 })
  for (const address of [
    '/ip4/10.0.0.2/udp/4001',
    '/ip4/203.0.113.7/tcp/4001',
    '/ip4/203.0.113.7/udp/0',
    '/ip4/203.0.113.7/udp/70000',
    '/dns/a.b/udp/1',
    '',
  ])
    expect(publicUdpAddress(address), address).toBeUndefined()
})

it('a check names at most four ports, each with its transport', () => {
  const ports = ['udp/4001/quic-v1', 'tcp/4001']
  expect(readPorts(ports)).toEqual(ports)
  const hostile = [null, 'tcp/1', [4001], ['tcp/0'], ['tcp/65536'], ['udp/1'], ['tcp/1/../2'], Array.from({ length: 5 }, () => 'tcp/1')]
  for (const value of hostile) expect(() => readPorts(value), JSON.stringify(value)).toThrow('at most 4 ports')
})
