import { peerIdOf, secretKey, uniqueId } from '@mosaik/core'
import { expect, it, vi } from 'vitest'
import { decodeEntry, parseEntryFileName, entryFileName, networkTag, encodeEntry } from '../../src/rendezvous/logic/machine-entry.ts'
import { discoverySourcesOf } from '../../src/rendezvous/logic/zero-config.ts'
import { resolveOptions } from '../../src/options.ts'

const ALICE = peerIdOf(secretKey('alice'))
const BOB = peerIdOf(secretKey('bob'))

it.each([
  ['off', undefined, 'internet', []],
  [false, true, 'internet', ['mdns']],
  ['machine', undefined, 'internet', ['machine']],
  ['lan', undefined, 'internet', ['machine', 'mdns']],
  [true, undefined, 'internet', ['machine', 'mdns', 'mainline']],
  ['internet', false, 'internet', ['machine', 'mainline']],
  [true, true, 'machine', ['machine']],
  ['internet', undefined, 'lan', ['machine', 'mdns']],
  ['machine', true, 'off', []],
] as const)('zeroConfig %s with mdns %s and the limit %s looks by %j', (asked, mdns, limit, expected) => {
  const { publicDht, ...sources } = discoverySourcesOf(asked, mdns, limit)
  expect(Object.entries(sources).flatMap(([way, isOn]) => (isOn ? [way] : []))).toEqual(expected)
  expect(publicDht).toBe(limit === 'internet')
})

it('refuses other values of the option and of its variable, with the choices', () => {
  expect(() => resolveOptions({ zeroConfig: 'wan' as 'lan' })).toThrow(/zeroConfig is "wan"; .*"off", "machine", "lan", "internet"/)
  vi.stubEnv('MOSAIK_ZERO_CONFIG', 'wan')
  try {
    expect(() => resolveOptions({})).toThrow(/MOSAIK_ZERO_CONFIG is "wan"; .*"off", "machine", "lan", "internet"/)
  } finally {
    vi.unstubAllEnvs()
  }
})

it('an entry is named without the name of its network', () => {
  const entry = { network: networkTag(uniqueId('my-app')), peer: ALICE, pid: 7, start: '123' }
  const name = entryFileName(entry, 'x-1')
  expect(parseEntryFileName(name)).toEqual(entry)
  expect(name).not.toContain(uniqueId('my-app').slice(0, 8))
  expect(name).not.toBe(entryFileName(entry, 'x-2'))
  for (const other of ['notes.txt', name.slice(1), name.replace(ALICE, 'me'), name.replace('.7.', '.-7.')])
    expect(parseEntryFileName(other)).toBeUndefined()
})

it('an entry has the addresses that lead nowhere else, and is read without those that lead to another machine', () => {
  const [loopback, lan, relayed] = ['/ip4/127.0.0.1/tcp/1', '/ip4/10.0.0.7/tcp/1', `/ip4/10.0.0.8/tcp/1/p2p/${BOB}/p2p-circuit`]
  expect(encodeEntry([lan, loopback, relayed])).toBe(`${loopback}\n`)
  expect(encodeEntry([lan, relayed])).toBe(`${lan}\n`)
  const read = (text: string, ...hosts: string[]): readonly string[] | undefined => decodeEntry(text, ALICE, new Set(hosts))
  expect(read(`${lan}\n${loopback}\n`)).toEqual([`${loopback}/p2p/${ALICE}`])
  expect(read(encodeEntry([lan]), '10.0.0.7')).toEqual([`${lan}/p2p/${ALICE}`])
  expect(read(`${loopback}/p2p/${BOB}\nnonsense\n`)).toEqual([])
  expect([read(''), read(loopback), read('\n')]).toEqual([undefined, undefined, []]) // the first two are being written
})
