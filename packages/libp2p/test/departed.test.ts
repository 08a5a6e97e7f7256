import { generateKeyPairFromSeed } from '@libp2p/crypto/keys'
import { peerIdFromPrivateKey } from '@libp2p/peer-id'
import { silentLogger } from '@mosaik/core'
import type { PeerId } from '@mosaik/core'
import { simWorld } from '@mosaik/core/testing'
import { createLibp2p } from 'libp2p'
import { expect, it } from 'vitest'
import { Expiry, MAX_EXPIRING } from '../src/timers.ts'
import { guardedClock } from '../src/guard.ts'
import { createAddressBook, MAX_BOOK_DEPARTED } from '../src/dial/logic/address-book.ts'
import { PeerRecords } from '../src/peer-records.ts'
import { alarms } from './support/fuzz.ts'

it('expires a key after its last start, unless it is cancelled, and continues after an exception', async () => {
  await using world = simWorld({ seed: 1 })
  const [expired, logged]: [string[], string[]] = [[], []]
  const expiry = new Expiry<string>(guardedClock(world.clock, alarms(logged)), 1000, (key) => {
    if (key === 'throws') throw new Error('a bug')
    expired.push(key)
  })
  for (const key of ['throws', 'restarted', 'plain', 'cancelled']) expiry.start(key)
  await world.run('600ms')
  expiry.start('restarted')
  expiry.cancel('cancelled')
  await world.run('600ms')
  expect(expired).toEqual(['plain'])
  await world.run('600ms')
  expect(expired).toEqual(['plain', 'restarted'])
  expect(logged).toEqual([expect.stringContaining('a bug')])

  for (let key = 0; key <= MAX_EXPIRING; key++) expiry.start(String(key))
  expiry.close()
  await world.run('2s')
  expect(expired.slice(2)).toEqual(['0'])
})

it('keeps the addresses of the latest departed peers only, and of peers that have returned', () => {
  const book = createAddressBook()
  const peers = Array.from({ length: MAX_BOOK_DEPARTED + 4 }, (_, n) => `peer ${n}` as PeerId)
  for (const [n, peer] of peers.entries()) {
    book.learn(peer, ['/memory/a'])
    book.departed(peer)
    if (n === 0) book.returned(peer)
    if (n === 1) book.learn(peer, ['/memory/b'])
  }
  expect(peers.filter((peer) => book.get(peer).length === 0)).toEqual(['peer 2', 'peer 3'])
})

it('deletes the records of disconnected peers, later while a DHT needs them', async () => {
  await using world = simWorld({ seed: 1 })
  const idOf = async (seed: number) => peerIdFromPrivateKey(await generateKeyPairFromSeed('Ed25519', new Uint8Array(32).fill(seed)))
  const [stranger, provider, routed] = await Promise.all([idOf(1), idOf(2), idOf(3)])
  const libp2p = await createLibp2p({ start: false })
  const deleted: string[] = []
  libp2p.peerStore.delete = async (peer) => void deleted.push(peer.toString())
  const records = new PeerRecords(libp2p, world.clock, silentLogger)
  await libp2p.peerStore.merge(stranger, { tags: { a: {} } })
  await world.run('2s')
  expect(deleted.splice(0)).toEqual([stranger.toString()])

  const release = records.retain(async (peer) => peer.equals(routed))
  for (const peer of [provider, routed]) await libp2p.peerStore.merge(peer, { tags: { a: {} } })
  await world.run(9 * 60_000)
  expect(deleted).toEqual([])
  await world.run(30 * 60_000)
  expect(deleted.splice(0)).toEqual([provider.toString()])
  release()
  await world.run(11 * 60_000)
  expect(deleted).toEqual([routed.toString()])
  records.close()
})
