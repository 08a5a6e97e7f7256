import { showAs } from '@mosaik/core'
import type { PeerId } from '@mosaik/core'
import type { Catalog, PeerEntry } from '../../types.ts'
import { PersistentMap } from './persistent-map.ts'

/** A peer's entry in two successive catalogs. It is undefined in a catalog that lacks the peer. */
export interface CatalogChange {
  readonly peerId: PeerId
  readonly entry: PeerEntry | undefined
  readonly before: PeerEntry | undefined
}

/** An immutable snapshot of the catalog. The next snapshot shares the unchanged entries. */
export class Snapshot implements Catalog {
  readonly me: PeerEntry
  readonly #entries: PersistentMap<PeerId, PeerEntry>

  private constructor(me: PeerEntry, entries: PersistentMap<PeerId, PeerEntry>) {
    this.me = me
    this.#entries = entries
  }

  static alone(me: PeerEntry): Snapshot {
    return new Snapshot(me, PersistentMap.empty())
  }

  /** Returns the next snapshot. A change with an undefined entry removes the peer. */
  next(me: PeerEntry, changes: Iterable<readonly [PeerId, PeerEntry | undefined]>): Snapshot {
    return new Snapshot(me, this.#entries.with(changes))
  }

  /** Returns the changes since an earlier snapshot. */
  since(before: Snapshot): CatalogChange[] {
    const changes: CatalogChange[] = []
    this.#entries.since(before.#entries, (peerId, entry, former) => changes.push({ peerId, entry, before: former }))
    return changes
  }

  get size(): number {
    return this.#entries.size
  }

  get(peer: PeerId): PeerEntry | undefined {
    return this.#entries.get(peer)
  }

  has(peer: PeerId): boolean {
    return this.#entries.get(peer) !== undefined
  }

  [Symbol.iterator](): Iterator<PeerEntry> {
    return this.#entries.values()
  }
}

showAs(Snapshot, (catalog) => ({ me: catalog.me, peers: [...catalog] }))

/**
 * Returns the entries that differ between two catalogs. This is cheap for snapshots from `discovery.catalog`, even in a
 * large network: the cost depends only on the number of changes.
 */
export function catalogChanges(before: Catalog, after: Catalog): readonly CatalogChange[] {
  if (before instanceof Snapshot && after instanceof Snapshot) return after.since(before)
  const changed = [...after].filter((entry) => before.get(entry.peerId) !== entry)
  const gone = [...before].filter(({ peerId }) => !after.has(peerId))
  return [
    ...changed.map((entry) => ({ peerId: entry.peerId, entry, before: before.get(entry.peerId) })),
    ...gone.map((entry) => ({ peerId: entry.peerId, entry: undefined, before: entry })),
  ]
}
