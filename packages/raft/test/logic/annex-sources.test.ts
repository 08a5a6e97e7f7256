import { expect, test } from 'vitest'
import { annexSources } from '../../src/logic/lineage/stamps.ts'
import { Peer } from '../../src/logic/peer.ts'
import { STAMPS_VERSION } from '../../src/logic/versions.ts'
import { Cluster } from './cluster.ts'

test('a new peer that has not announced its version is not taken for a release without stamps', () => {
  const cluster = new Cluster('annex')
  for (const name of ['a', 'b', 'c']) cluster.add(name)
  cluster.tick(3_000)
  const { state } = cluster.node('a').core
  const [known, other] = [...state.peers.values()] as [Peer, Peer]
  const newcomer = new Peer(other.id, state.now)
  state.peers.set(other.id.peerId, newcomer)
  known.version = STAMPS_VERSION
  const both = [known.id.peerId, other.id.peerId]

  expect(annexSources(state, both)).toBeUndefined()
  newcomer.version = STAMPS_VERSION
  expect(annexSources(state, both)).toEqual(both)
})
