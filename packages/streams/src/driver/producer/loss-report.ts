import { MosaikError, type PeerId } from '@mosaik/core'

/** Maximum number of consumers that an error names. It names those with the latest losses. */
const MAX_NAMED = 8

/** Collects the losses that a producer's `flush` reports. */
export class LossReport {
  /** Number of lost items that have been reported. */
  reported = 0
  #total = 0
  /** The value of `#total` after each consumer's latest loss, oldest first. */
  readonly #latest = new Map<PeerId, number>()

  add(consumer: PeerId, count: number): void {
    this.#latest.delete(consumer)
    this.#latest.set(consumer, (this.#total += count))
    if (this.#latest.size > MAX_NAMED) this.#latest.delete(this.#latest.keys().next().value as PeerId)
  }

  /** Returns the error for the losses after the first `since`, if there are any. They then count as reported. */
  take(stream: string, since: number): MosaikError | undefined {
    const value = (this.reported = this.#total) - since
    const peers = [...this.#latest].filter(([, total]) => total > since).map(([peer]) => peer)
    if (value === 0) return undefined
    const message = `${value} items of ${stream} were not delivered to, or not confirmed by, ${peers.join(', ')}, because the consumer was too slow, was cut off or has left; check that it runs and reads, or use a Topic if no item may be lost (see docs/recipes/devices.md)`
    return new MosaikError('ERR_UNDELIVERED', message, { value })
  }
}
