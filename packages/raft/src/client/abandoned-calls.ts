/**
 * The calls of a session that were sent, and whose callers have given up. Each is *settled* once it has been applied or never will be.
 *
 * The link that carries a call reports its outcome. If that link ends first, the call is *lost*: the former replica may still propose
 * it. The client then sends a *fence*, an empty command whose low-water mark makes the group skip all lower numbers.
 */
export class AbandonedCalls {
  /** Highest number that has been abandoned. */
  highest = 0
  readonly #onLink = new Set<number>()
  /** Highest number of a lost call that is not settled, or 0. */
  #lost = 0
  #fence: { readonly number: number; readonly lowWater: number } | undefined

  get isEmpty(): boolean {
    return this.#lost === 0 && this.#onLink.size === 0
  }

  /** A number up to which all abandoned calls are settled. */
  get settledUpTo(): number {
    return this.#lost > 0 ? 0 : Math.min(...this.#onLink) - 1
  }

  add(number: number, isOnLink: boolean): void {
    this.highest = Math.max(this.highest, number)
    if (isOnLink) this.#onLink.add(number)
    else this.#lost = Math.max(this.#lost, number)
  }

  /** Whether a lost call could still be applied after a command with this low-water mark. */
  mayFollow(lowWater: number): boolean {
    return lowWater <= this.#lost
  }

  /** Returns whether the caller must now send a fence with this number and low-water mark. */
  startFence(number: number, lowWater: number): boolean {
    if (this.#lost === 0 || this.#fence !== undefined || this.mayFollow(lowWater)) return false
    this.#fence = { number, lowWater }
    return true
  }

  /** Called with the number of each call or fence whose outcome has arrived. */
  decided(number: number): void {
    this.#onLink.delete(number)
    if (number !== this.#fence?.number) return
    if (!this.mayFollow(this.#fence.lowWater)) this.#lost = 0
    this.#fence = undefined
  }

  linkEnded(): void {
    const lost = Math.max(this.#lost, ...this.#onLink)
    this.clear()
    this.#lost = lost
  }

  /** The end of a session settles all its calls. */
  clear(): void {
    this.#onLink.clear()
    this.#lost = 0
    this.#fence = undefined
  }
}
