/** Number of hashes that are kept. They take 1 MiB. */
const MAX_HASHES = 2 ** 18

/** The running hashes of a log's latest pruned entries. They exist only in memory. */
export class PrunedHashes {
  /** A ring, which grows until it has `MAX_HASHES` places. */
  #ring = new Uint32Array(0)
  /** Number of hashes that have ever been added. */
  #count = 0

  push(hash: number): void {
    if (this.#count === this.#ring.length && this.#count < MAX_HASHES) {
      const ring = new Uint32Array(Math.max(64, 2 * this.#count))
      ring.set(this.#ring)
      this.#ring = ring
    }
    this.#ring[this.#count++ % MAX_HASHES] = hash
  }

  /** Returns an earlier hash, if it is still kept. The latest one has the `distance` 1. */
  back(distance: number): number | undefined {
    return distance > Math.min(this.#count, MAX_HASHES) ? undefined : this.#ring[(this.#count - distance) % MAX_HASHES]
  }
}
