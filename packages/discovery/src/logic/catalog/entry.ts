import { uniqueId } from '@mosaik/core'
import type { NetworkId, PeerId, UniqueId } from '@mosaik/core'
import type { About, PeerEntry } from '../../types.ts'
import type { Details, Head } from './statement.ts'

interface EntryParts {
  readonly peerId: PeerId
  readonly networkId: NetworkId
  readonly startedAt: number
  readonly updatedAt: number
  readonly signed: boolean
}

/** The immutable object that users see. Plain data and one function, so that `{ ...entry, rtt }` is a whole entry too. */
export function createEntry(parts: EntryParts, details: Details): PeerEntry {
  const { addresses, tags, streams, groups, hints, tickets, about } = details
  return Object.freeze({
    peerId: parts.peerId,
    networkId: parts.networkId,
    addresses,
    tags,
    streams,
    groups,
    ...(hints.size > 0 && { hints }),
    tickets,
    ...(about !== undefined && { about }),
    startedAt: parts.startedAt,
    updatedAt: parts.updatedAt,
    signed: parts.signed,
    hasTag: (text: string) => tags.has(uniqueId(text)),
  })
}

/** By the head that says them: nodes of one process show the same ones. */
const entries = new WeakMap<Head, PeerEntry>()

/** What a peer has signed, as users see it. */
export function signedEntry(head: Head, networkId: NetworkId, details: Details): PeerEntry {
  let entry = entries.get(head)
  if (entry === undefined) entries.set(head, (entry = createEntry({ ...head, networkId, signed: true }, details)))
  return entry
}

/** Details whose parts are frozen and free of duplicates. */
export function freezeDetails(parts: {
  readonly addresses: Iterable<string>
  readonly tags: Iterable<UniqueId>
  readonly streams: Iterable<UniqueId>
  readonly groups: Iterable<UniqueId>
  readonly hints?: Iterable<readonly [UniqueId, string]>
  readonly tickets: Iterable<Details['tickets'][number]>
  readonly about?: About | undefined
}): Details {
  return Object.freeze({
    addresses: Object.freeze([...new Set(parts.addresses)]),
    tags: new Set(parts.tags),
    streams: new Set(parts.streams),
    groups: new Set(parts.groups),
    hints: new Map(parts.hints),
    tickets: Object.freeze([...parts.tickets]),
    ...(parts.about !== undefined && { about: parts.about }),
  })
}
