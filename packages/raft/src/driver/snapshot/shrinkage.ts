/** The loss that is worth a snapshot: this many bytes, and this share of the state. */
const MIN_LOSS = { bytes: 1024 * 1024, share: 1 / 4 }
/** Time for which the loss must last, ms. A queue that fills and drains all the time needs no extra snapshots. */
const LASTING_MS = 10_000

/** Detects that a state has shrunk. The last snapshot and the log then keep removed data, until the next snapshot. */
export class Shrinkage {
  /** Largest size of the state since the last snapshot, in bytes. */
  #peak = 0
  #since: number | undefined

  /** Starts over from a snapshot of this size. */
  reset(bytes = 0): void {
    this.#peak = bytes
    this.#since = undefined
  }

  /** Notes the state's size. Returns true every `LASTING_MS` while a snapshot is due. */
  check(now: number, bytes = 0): boolean {
    this.#peak = Math.max(this.#peak, bytes)
    const hasShrunk = this.#peak - bytes >= Math.max(MIN_LOSS.bytes, MIN_LOSS.share * this.#peak)
    this.#since = hasShrunk ? (this.#since ?? now) : undefined
    if (now - (this.#since ?? now) < LASTING_MS) return false
    this.#since = now
    return true
  }
}
