import { showAs } from '@mosaik/core'
import type { PeerId } from '@mosaik/core'
import type { Catalog, PeerEntry } from '../../types.ts'
import { PersistentMap } from './persistent-map.ts'

/** One peer's entry as it was in one catalog and is in the next; undefined: not in it. */
export interface CatalogChange {
  readonly peerId: PeerId
  readonly entry: PeerEntry | undefined
  readonly before: PeerEntry | undefined
}

/** One immutable picture of the catalog; the next one shares what has not changed. */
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

  /** The next picture; a peer without an entry is not in it. */
  next(me: PeerEntry, changes: Iterable<readonly [PeerId, PeerEntry | undefined]>): Snapshot {
    return new Snapshot(me, this.#entries.with(changes))
  }

  /** How this picture differs from an earlier one. */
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
 * Whose entries differ between two pictures of a catalog. For values of `discovery.catalog` this costs what has changed, not what is in them, so that following a
 * large network is cheap.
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
