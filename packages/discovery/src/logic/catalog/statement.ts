import { uniqueId } from '@mosaik/core'
import type { FunctionId, GroupId, PeerId, StreamId, Tag, Ticket, UniqueId } from '@mosaik/core'
import type { About } from '../../types.ts'
import { MemoCache } from '../memo-cache.ts'

/**
 * The content of a peer's catalog entry, without the timestamps that make up the entry's version. It is immutable, so
 * successive versions of an entry share this object as long as the content does not change.
 */
export interface Details {
  readonly addresses: readonly string[]
  readonly tags: ReadonlySet<Tag>
  readonly streams: ReadonlySet<StreamId>
  readonly groups: ReadonlySet<GroupId>
  /**
   * For each group, a short value (hint) derived from the group's key, as 16 hex digits. Peers use it to detect
   * mismatched configurations. Groups without a hint are omitted.
   */
  readonly hints: ReadonlyMap<GroupId, string>
  /** The functions that the node serves. Missing if there are none. */
  readonly functions?: ReadonlySet<FunctionId>
  /** The streams that the node consumes. Missing if there are none. */
  readonly consumed?: ReadonlySet<StreamId>
  /** The groups whose data the node says that it lacks. Missing if there are none. */
  readonly emptyGroups?: ReadonlySet<GroupId>
  /** `uniqueId` of each peer that the node asks to dial it. Missing if there are none. */
  readonly askedToDial?: ReadonlySet<UniqueId>
  readonly tickets: readonly Ticket[]
  readonly about?: About
}

/** An entry's content, together with its encoded bytes and their digest. The entry's signature covers that digest. */
export interface EncodedDetails extends Details {
  readonly id: UniqueId
  readonly bytes: Uint8Array
}

/**
 * The fields that decide which of two signed messages from one peer is newer. Such a message is the peer's catalog
 * entry, or its notice that it has left.
 */
export interface StatementVersion {
  readonly startedAt: number
  readonly updatedAt: number
  /**
   * Digest of the signed bytes. It decides the order of two versions that have the same timestamps, so that all peers
   * keep the same one. Such a tie occurs if two processes with the same key sign at the same moment.
   */
  readonly id: string
}

/**
 * The signed part of a peer's catalog entry or departure announcement, small enough to be gossiped. It does not hold
 * the entry's content, only a digest of it in `details`. For a departure, `details` is undefined.
 */
export interface Head extends StatementVersion {
  readonly id: UniqueId
  readonly peerId: PeerId
  readonly details: UniqueId | undefined
  /** The signed bytes. They are stored and forwarded as they are, never encoded again. */
  readonly bytes: Uint8Array
  readonly signature: Uint8Array
}

/** A signed message of a peer about itself: its entry, or its departure. */
export interface Statement {
  readonly head: Head
  /** The content of the peer's entry. For a departure, both this field and `head.details` are undefined. */
  readonly details: EncodedDetails | undefined
}

/**
 * Orders two signed entries or departures of one peer. The later `updatedAt` wins, even across restarts. Returns a
 * negative number if `a` is older.
 */
export function compareStatementVersions(a: StatementVersion, b: StatementVersion): number {
  if (a.updatedAt !== b.updatedAt) return a.updatedAt - b.updatedAt
  if (a.startedAt !== b.startedAt) return a.startedAt - b.startedAt
  return a.id === b.id ? 0 : a.id < b.id ? -1 : 1
}

/** Length of a peer key (a hashed peer id, see `keyOf`) in hex digits. That is 16 bytes. */
export const KEY_DIGITS = 32
/** Cache for `keyOf`: hashing is slow, and every message needs a key. */
const keys = new MemoCache<string>(4096)

/**
 * Returns a peer's key: the first 16 bytes of the hash of its peer id string, in hex. The key has two uses:
 * - Catalogs are compared bucket by bucket, and the key selects the bucket of the peer's entry.
 * - Nodes choose their neighbours by arranging all peers in a ring, and the key gives the peer's position in it.
 */
export function keyOf(peerId: PeerId): string {
  return keys.get(peerId) ?? keys.add(peerId, uniqueId(peerId).slice(0, KEY_DIGITS), peerId)
}

/** Evicts a peer from the cache of `keyOf`. */
export function forgetKey(peerId: PeerId): void {
  keys.forget(peerId)
}
