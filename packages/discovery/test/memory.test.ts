import { type PeerId, peerIdOf, secretKey } from '@mosaik/core'
import { simWorld } from '@mosaik/core/testing'
import { expect, test } from 'vitest'
import { MemoCache } from '../src/logic/memo-cache.ts'
import { Suspicions } from '../src/logic/suspicions.ts'
import { decodeDetailsOf, decodeHead, decodeStatement, forgetStatements, networkMark } from '../src/wire/statement.ts'
import { closeAll, converged, type Node, simNetwork } from './helpers.ts'

test('the cache keeps eight results per peer and evicts those of a forgotten peer', () => {
  const [ann, bob] = [peerIdOf(secretKey('ann')), peerIdOf(secretKey('bob'))]
  const cache = new MemoCache<number>(100)
  const keys = Array.from({ length: 20 }, (_, n) => String(n))
  for (const [n, key] of keys.entries()) cache.add(key, n, n === 0 ? bob : ann)
  expect(keys.flatMap((key) => cache.get(key) ?? [])).toEqual([0, 12, 13, 14, 15, 16, 17, 18, 19])
  cache.forget(ann)
  expect(keys.flatMap((key) => cache.get(key) ?? [])).toEqual([0])
})

test('a suspicion whose statement never arrives is removed after ten minutes', () => {
  const losses = new Suspicions((key) => (key === 'known' ? 'ab' : undefined))
  for (const key of ['known', 'unknown']) losses.add({ key, statement: 'ab', since: 0 }, 0)
  losses.prune(9 * 60_000)
  expect(losses.has('unknown')).toBe(true)
  losses.prune(11 * 60_000)
  expect([losses.has('known'), losses.has('unknown')]).toEqual([true, false])
})

test('a statement owns its bytes, and leaves the caches when the departure of its peer has expired', async () => {
  await using world = simWorld({ seed: 1 })
  const [server, client] = (await simNetwork(world, 2)) as [Node, Node]
  await converged(world, [server, client])
  const departed: PeerId[] = []
  server.endpoint.departed = (peer) => departed.push(peer)

  const inLargeBuffer = (bytes: Uint8Array | null): Uint8Array => Buffer.concat([bytes!], 65_536).subarray(0, bytes!.length)
  const [bytes, signature, details] = decodeStatement(client.discovery.exportMe()).map(inLargeBuffer)
  const decode = () => decodeHead([bytes!, signature!], networkMark(server.endpoint.networkId)).head
  forgetStatements(client.id)
  const head = decode()
  for (const kept of [head.bytes, head.signature, decodeDetailsOf(head, details!).bytes]) expect(kept.buffer.byteLength).toBe(kept.length)
  expect(decode()).toBe(head)

  await closeAll(world, [client])
  await world.run(10 * 60_000)
  expect(departed).toEqual([client.id])
  expect(decode()).not.toBe(head)
  await closeAll(world, [server])
})
