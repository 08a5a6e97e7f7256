import type { PeerId } from '@mosaik/core'
import { showAs } from '@mosaik/core/internal'
import { Map as ImmutableMap } from 'immutable'
import type { Catalog, PeerEntry } from '../../types.ts'

/** Number of versions whose changed ids a snapshot keeps. The difference to an older version takes a full comparison. */
const KEPT_VERSIONS = 16

/** A peer's entry in two successive catalogs. It is undefined in a catalog that lacks the peer. */
export interface CatalogChange {
  readonly peerId: PeerId
  readonly entry: PeerEntry | undefined
  readonly before: PeerEntry | undefined
}

/**
 * An immutable snapshot of the catalog. The next snapshot shares the unchanged entries. The order of iteration depends
 * only on the ids and on the order of the changes, so a seed determines it.
 */
export class Snapshot implements Catalog {
  readonly me: PeerEntry
  readonly #entries: ImmutableMap<PeerId, PeerEntry>
  /**
   * The ids that this version and its predecessors changed, newest first. A list's identity stands for its version, so no
   * snapshot keeps another one alive.
   */
  readonly #changed: readonly [readonly PeerId[], ...(readonly PeerId[])[]]

  private constructor(me: PeerEntry, entries: ImmutableMap<PeerId, PeerEntry>, ids: readonly PeerId[], previous?: Snapshot) {
    this.me = me
    this.#entries = entries
    this.#changed = previous === undefined ? [ids] : [ids, ...previous.#changed.slice(0, KEPT_VERSIONS)]
  }

  static alone(me: PeerEntry): Snapshot {
    return new Snapshot(me, ImmutableMap(), [])
  }

  /** Returns the next snapshot. A change with an undefined entry removes the peer. */
  next(me: PeerEntry, changes: readonly (readonly [PeerId, PeerEntry | undefined])[]): Snapshot {
    const entries = this.#entries.withMutations((map) => {
      for (const [peerId, entry] of changes) {
        if (entry === undefined) map.delete(peerId)
        else map.set(peerId, entry)
      }
    })
    const ids = changes.map(([peerId]) => peerId)
    return new Snapshot(me, entries, ids, this)
  }

  /** Returns the ids that may have changed since `before`, or undefined if that is not a recent predecessor. */
  changedSince(before: Snapshot): Iterable<PeerId> | undefined {
    const ids = new Set<PeerId>()
    for (const version of this.#changed) {
      if (version === before.#changed[0]) return ids
      for (const peerId of version) ids.add(peerId)
    }
    return undefined
  }

  get size(): number {
    return this.#entries.size
  }

  get(peer: PeerId): PeerEntry | undefined {
    return this.#entries.get(peer)
  }

  has(peer: PeerId): boolean {
    return this.#entries.has(peer)
  }

  [Symbol.iterator](): Iterator<PeerEntry> {
    return this.#entries.values()
  }
}

showAs(Snapshot, (catalog) => ({ me: catalog.me, peers: [...catalog] }))

/**
 * Returns the entries that differ between two catalogs. For snapshots from `discovery.catalog` that are at most
 * `KEPT_VERSIONS` apart, the cost depends only on the number of changes.
 */
export function catalogChanges(before: Catalog, after: Catalog): readonly CatalogChange[] {
  const known = before instanceof Snapshot && after instanceof Snapshot ? after.changedSince(before) : undefined
  const changes: CatalogChange[] = []
  for (const peerId of known ?? new Set([...after, ...before].map((entry) => entry.peerId))) {
    const change = { peerId, entry: after.get(peerId), before: before.get(peerId) }
    if (change.entry !== change.before) changes.push(change)
  }
  return changes
}
