import type { CanonicalValue } from '@mosaik/core'
import type { GateDecision } from '../../kinds/locks/state.ts'
import type { LeaseRecord } from '../../machine/time/timekeeper.ts'

// The messages of a database's feed. docs/protocol/clients.md describes them. A client numbers its subscriptions, so that it can
// ignore what is still on its way for one that it has ended.

/** What the collections of a database share, and their commands read. A replica of release 0.14 sends no `level`. */
export type Shared = readonly [
  token: number,
  attempt: number,
  holds: number,
  tickId: number,
  now: number,
  gate: GateDecision | null,
  level?: number,
]
export type Leases = readonly (readonly [id: string, lease: LeaseRecord])[]

/** A change to a collection that a client copies. */
export type CopyRecord =
  | readonly [
      type: 'apply',
      address: string,
      position: readonly [index: number, offset: number, term: number],
      serial: number,
      shared: Shared,
      command: Uint8Array,
      part: readonly [ordinal: number, isFollowed: boolean] | null,
    ]
  | readonly [type: 'skip', address: string, index: number, command: Uint8Array, isFinal: boolean]
  | readonly [type: 'drop', address: string, index: number]
  | readonly [type: 'lease', address: string, id: string, lease: LeaseRecord, isOpen: boolean]

export type SnapshotRecord =
  | readonly [type: 'begin', copy: number, address: string | null, serial: number, changedAt: number, leases: Leases]
  | readonly [type: 'items', copy: number, items: Uint8Array, isLast: boolean]

export type ExcerptRecord =
  | readonly [type: 'reset', excerpt: number]
  | readonly [type: 'change', excerpt: number, index: number, change: CanonicalValue]
  | readonly [type: 'state', excerpt: number, serial: number, followedUpTo: number]

export type FeedRecord =
  | CopyRecord
  | SnapshotRecord
  | ExcerptRecord
  | readonly [type: 'resumed', isResumed: boolean]
  | readonly [type: 'own leases', leases: Leases]
  | readonly [type: 'shared', shared: Shared, estimatedNow: number]

export type Notice =
  | readonly [type: 'copy', copy: number, identity: string]
  | readonly [type: 'excerpt', excerpt: number, address: string, keys: readonly string[], followedUpTo: number]
  | readonly [type: 'follow', excerpt: number, keys: readonly string[], unfollowed: readonly string[], followedUpTo: number]
  | readonly [type: 'end', subscription: number]
  | readonly [type: 'hurry', none: 0]

/** Time for which a replica sends changes at once after a `hurry`, and the least time between two such notices, ms. */
export const HURRY_MS = { lasts: 2_500, gap: 500 } as const

/** `complete` has the copies that the client holds, which the feed continues if it can. */
export type FeedHello = readonly [complete: readonly (Notice & { 0: 'copy' })[], others: readonly Notice[]]

/** A question about one collection, or null for the list of all, or of those with the names in `question`. With `maxBytes`, it asks for the room of a Map. */
export type Question = readonly [address: string | null, question: CanonicalValue, maxBytes?: number]
