import type { Writer } from '../wire/messages.ts'

/**
 * Tells a *second stall* from a first one: its transaction was already waiting at the eviction before. Its caller may have given up
 * meanwhile, and so may the others that wait. Each member keeps this in memory only, and no command depends on it.
 */
export class StallMemory {
  /** Each client's last writer that has waited through the latest stall. */
  #delayed = new Map<string, number>()
  /** Each client's last writer that was waiting at the end of the latest second stall. */
  #stalled = new Map<string, number>()
  /** Log index of the latest eviction. */
  #evictedAt = -1

  /** `waiters` are the writers behind the evicted head. An eviction that the member applies again counts once. */
  onEviction(head: Writer, waiters: readonly Writer[], index: number): void {
    if (index <= this.#evictedAt) return
    this.#evictedAt = index
    const last = new Map<string, number>()
    for (const { client, number } of [head, ...waiters]) last.set(client, Math.max(number, last.get(client) ?? 0))
    if (this.wasDelayed(head)) {
      // A member that has restarted takes this stall for a first one, and its waiters stay. All members must then agree on the next.
      this.#stalled = this.#delayed = last
      return
    }
    // The waiters of the head's client lose their places with it, and join again under the next numbers.
    const evicted = head.client
    this.#delayed = last.set(evicted, (last.get(evicted) as number) + waiters.filter(({ client }) => client === evicted).length)
  }

  wasDelayed({ client, number }: Writer): boolean {
    return number <= (this.#delayed.get(client) ?? -1)
  }

  /** Returns the number up to which the writers of this writer's client have met a second stall. */
  stalledUpTo({ client }: Writer): number | undefined {
    return this.#stalled.get(client)
  }
}
