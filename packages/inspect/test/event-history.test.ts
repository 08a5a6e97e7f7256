import { peerIdOf, secretKey, uniqueId } from '@mosaik/core'
import type { PeerEntry } from '@mosaik/discovery'
import { expect, test } from 'vitest'
import { EventHistory } from '../src/logic/event-history.ts'

function entry(label: string, parts: Partial<PeerEntry> = {}): PeerEntry {
  const facts = { peerId: peerIdOf(secretKey(label)), about: { label }, startedAt: 0, updatedAt: 0, signed: true }
  return { ...facts, hasTag: () => false, ...parts } as PeerEntry
}

const eventsOf = (history: EventHistory): readonly string[] => history.events(0).map(({ label, type }) => `${label} ${type}`)

test('a newcomer reports neither the joins nor the losses that happened before its start', () => {
  const history = new EventHistory(entry('me', { startedAt: 60_000 }), 0)
  history.updated(entry('old', { updatedAt: 50_000 }), 100)
  history.updated(entry('old', { updatedAt: 50_000, unreachableSince: 55_000 }), 200)
  history.updated(entry('new', { startedAt: 61_000, updatedAt: 61_010 }), 1_100)
  expect(eventsOf(history)).toEqual(['me joined', 'new joined'])
})

test('a restart without a goodbye is a loss, however fast it is', () => {
  const history = new EventHistory(entry('me'), 0)
  history.updated(entry('eve'), 1)
  history.updated(entry('eve', { startedAt: 500, updatedAt: 500 }), 500)
  expect(eventsOf(history)).toEqual(['me joined', 'eve joined', 'eve lost', 'eve joined'])
})

test('an entry that expires is not a goodbye, and its node can return', () => {
  const history = new EventHistory(entry('me'), 0)
  history.updated(entry('eve'), 1)
  history.removed(entry('eve').peerId, 300_001, 300_001)
  history.updated(entry('eve', { updatedAt: 400_000 }), 400_001)
  expect(eventsOf(history)).toEqual(['me joined', 'eve joined', 'eve lost', 'eve returned'])
})

test('many elections push out only earlier elections', () => {
  const me = entry('me')
  const history = new EventHistory(me, 0)
  const group = { group: uniqueId('group'), name: 'prices', lineage: uniqueId('lineage') }
  history.transitioned({ ...group, type: 'merged' }, 1)
  for (let term = 1; term <= 100; term++) history.transitioned({ ...group, type: 'elected', leader: me.peerId, term }, 1 + term)
  const events = history.events(1_000)
  expect(events).toHaveLength(66)
  expect(events.slice(0, 3)).toMatchObject([{ type: 'joined', age: 1_000 }, { type: 'merged' }, { term: 37, label: 'me' }])
})
