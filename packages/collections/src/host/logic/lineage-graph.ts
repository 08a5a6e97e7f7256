import type { Index, LineageId } from '@mosaik/raft'
import type { Version } from '../../types/collection.ts'

/**
 * Maximum number of lineages remembered; beyond it, the oldest is forgotten. A group that loses its majority every hour
 * takes over a month to reach this.
 */
const MAX_KNOWN = 1_024

interface Origin {
  readonly parent: LineageId
  /** Index of the last entry that a lineage is known to share with its parent. */
  readonly fork: Index
}

/**
 * Remembers the lineages that a replica has been in, and the parent of each. This ancestry is used to check whether the
 * replica's state includes a given version.
 */
export class LineageGraph {
  /**
   * For each known lineage, the lineage that it continues (its parent) and the log index at which it branched off. The
   * value is undefined if no parent is known.
   */
  readonly #known = new Map<LineageId, Origin | undefined>()

  /** Records that this member has bootstrapped or joined a lineage. */
  entered(lineage: LineageId, parent?: LineageId, fork?: Index): void {
    const origin = parent === undefined ? this.#known.get(lineage) : { parent, fork: fork ?? 0 }
    this.#known.delete(lineage) // delete and re-insert the lineage to make it the map's newest key, since the oldest key is evicted first
    this.#known.set(lineage, origin)
    for (const oldest of this.#known.keys()) {
      if (this.#known.size <= MAX_KNOWN) break
      this.#known.delete(oldest)
    }
  }

  /**
   * Checks whether a replica at the log position `here` includes the version `wanted`. Returns:
   * - `reached` if it does.
   * - `ahead` if that version is still ahead of the replica, which may reach it later.
   * - `never` if the replica's lineage does not continue from that version, or cannot know whether it does.
   */
  compare(wanted: Version, here: { readonly lineage: LineageId | undefined; readonly index: Index }): 'reached' | 'ahead' | 'never' {
    if (wanted.index <= 0) return 'reached'
    if (here.lineage === undefined) return 'ahead'
    const shared = this.#shared(wanted.lineage, here.lineage)
    if (shared === undefined) return this.#known.has(wanted.lineage) ? 'never' : 'ahead'
    if (wanted.index > shared) return 'never'
    return here.index >= wanted.index ? 'reached' : 'ahead'
  }

  /**
   * Returns the last log index that `current` shares with its ancestor `lineage`. Returns infinity if they are the same
   * lineage, and undefined if `lineage` is not an ancestor.
   */
  #shared(lineage: LineageId, current: LineageId): Index | undefined {
    let at: LineageId = current
    let shared = Number.POSITIVE_INFINITY
    for (let steps = 0; steps <= MAX_KNOWN; steps++) {
      if (at === lineage) return shared
      const origin = this.#known.get(at)
      if (origin === undefined) return undefined
      shared = Math.min(shared, origin.fork)
      at = origin.parent
    }
    return undefined
  }
}
