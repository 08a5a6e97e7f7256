import { toBytes, uniqueId } from '@mosaik/core'
import { multiaddr } from '@multiformats/multiaddr'
import { sha256 } from 'multiformats/hashes/sha2'
import { expect, test } from 'vitest'
import { cidOf, loadKad } from '../../src/rendezvous/kad/dht.ts'
import { kadSettingsOf } from '../../src/rendezvous/kad/config.ts'

const id = uniqueId('somewhere')
const peer = { id: {} as never, multiaddrs: [multiaddr('/ip4/127.0.0.1/udp/1/quic-v1'), multiaddr('/ip4/8.8.8.8/udp/1/quic-v1')] }

test('a private DHT has its own protocol, keeps local addresses and serves on request', { tags: ['slow'] }, async () => {
  const settings = kadSettingsOf({ kind: 'private', bootstrap: ['/ip4/127.0.0.1/udp/1/quic-v1'], serve: true })
  expect(settings.kad).toMatchObject({ protocol: '/mosaik/kad/1.0.0', clientMode: false })
  expect((await loadKad(settings)).init.peerInfoMapper?.(peer).multiaddrs).toHaveLength(2)
  expect(kadSettingsOf({ kind: 'private', bootstrap: [], serve: false }).kad.clientMode).toBe(true)
})

test('the public DHT is that of IPFS, used as a client and without local addresses', async () => {
  const settings = kadSettingsOf({ kind: 'public' })
  expect(settings.kad).toMatchObject({ protocol: '/ipfs/kad/1.0.0', clientMode: true })
  expect((await loadKad(settings)).init.peerInfoMapper?.(peer).multiaddrs.map(String)).toEqual(['/ip4/8.8.8.8/udp/1/quic-v1'])
  expect(settings.serve).toBe(false)
  expect(settings.bootstrap.length).toBeGreaterThan(2)
})

test('neither DHT stores values', async () => {
  for (const table of [{ kind: 'public' }, { kind: 'private', bootstrap: [], serve: true }] as const) {
    await expect(kadSettingsOf(table).kad.validators?.['pk']?.(new Uint8Array(), new Uint8Array())).rejects.toThrow(/only provider records/)
  }
})

test.each(['', 'nonsense', '/ip4/999.0.0.1/udp/1/quic-v1', '/nothing/here'])('the bootstrap address %j is refused', (text) => {
  expect(() => kadSettingsOf({ kind: 'private', bootstrap: [text], serve: false })).toThrow(
    expect.objectContaining({ code: 'ERR_INVALID_OPTION' }),
  )
})

test('a key is met under the sha2-256 of its bytes', async () => {
  const cid = await cidOf(id)
  expect(cid.code).toBe(0x55)
  expect(cid.multihash.digest).toEqual((await sha256.digest(toBytes(id))).digest)
  expect(cid.toString()).toMatch(/^bafkrei/)
})
