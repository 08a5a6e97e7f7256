import { DISK } from '../disk-use.ts'
import type { State } from '../state.ts'

/** The loss that is worth a snapshot: this many bytes, and this share of the state. */
const MIN_LOSS = { bytes: 1024 * 1024, share: 1 / 4 }
/** Time for which the loss must last, ms. A queue that fills and drains all the time needs no extra snapshots. */
const LASTING_MS = 10_000
/** Time after which any write to a collection is followed by a snapshot, ms. */
const MAX_AGE_MS = 30 * 60_000
/** While a disk is short, a snapshot is due if it frees this share of its own size, and of `snapshotBytes`. */
const MIN_GAIN = 1 / 16

/**
 * Decides when a snapshot is due although the log has not reached its usual length. Only a snapshot takes removed data
 * out of the previous snapshot and the log. Every member keeps count, so that a new leader need not start over.
 */
export class EarlySnapshots {
  /** Largest size of the state since the last snapshot, in bytes. */
  #peak = 0
  #shrunkSince: number | undefined
  #writtenSince: number | undefined
  /** When a snapshot was last taken or due. */
  #lastAt = -Infinity
  /** Sum of the members' `DiskUse` at the last check. */
  #shortage = 0
  /** Whether that sum has risen since the last snapshot. */
  #hasWorsened = false

  /** Starts over from a snapshot of a state of this size. */
  reset(now: number, bytes: number): void {
    this.#peak = bytes
    this.#shrunkSince = undefined
    this.#writtenSince = undefined
    this.#lastAt = now
    this.#hasWorsened = false
  }

  /**
   * Whether a snapshot is due. `bytes` is the state's size, which includes the machine's only if that `isCollection`. `stored`
   * is the size of the last snapshot in the store, or 0.
   */
  check(s: Readonly<State>, now: number, bytes: number, isCollection: boolean, stored: number): boolean {
    this.#peak = Math.max(this.#peak, bytes)
    const loss = this.#peak - bytes
    // The entry after the mark of an idle group is the snapshot's root.
    const hasWrites = s.commit > s.lastMark + 1
    this.#shrunkSince = loss >= Math.max(MIN_LOSS.bytes, MIN_LOSS.share * this.#peak) ? (this.#shrunkSince ?? now) : undefined
    this.#writtenSince = hasWrites && isCollection ? (this.#writtenSince ?? now) : undefined
    const worst = this.#noteDisks(s)
    const gain = worst >= DISK.short && hasWrites ? loss + s.log.bytesBetween(s.lastMark, s.commit) : 0
    const isWorthIt = gain >= MIN_GAIN * Math.max(stored || bytes, s.options.limits.snapshotBytes)
    const isWanted =
      isWorthIt ||
      this.#hasWorsened ||
      (worst === DISK.exhausted && (isCollection ? loss > 0 : hasWrites)) ||
      now - (this.#shrunkSince ?? now) >= LASTING_MS ||
      now - (this.#writtenSince ?? now) >= MAX_AGE_MS
    const isUrgent = isWorthIt && s.lastMark <= (s.snapshot?.index ?? 0)
    if (!isUrgent && (!isWanted || now - this.#lastAt < LASTING_MS)) return false
    this.#lastAt = now
    return true
  }

  /** Returns the highest `DiskUse` among this member and its peers. */
  #noteDisks({ diskUse, peers }: Readonly<State>): number {
    let worst: number = diskUse
    let shortage: number = diskUse
    for (const peer of peers.values()) {
      worst = Math.max(worst, peer.diskUse)
      shortage += peer.diskUse
    }
    this.#hasWorsened = shortage > this.#shortage || (this.#hasWorsened && shortage > 0)
    this.#shortage = shortage
    return worst
  }
}
