// Takes a worker's next jobs together with the one that it asks for. A Worker fills its free places in a *series* of requests, one after
// another, and starts no job until it is done. Without this, each job of a busy queue would wait for up to `concurrency` round trips.
//
// A program may lower the concurrency unseen. So a request takes only as many jobs as the worker has just claimed, and those that it
// does not claim at once go back.
import type { Clock } from '@mosaik/core'
import type { JobCopy, TakeReply } from '../logic/working.ts'

/** Maximum number of jobs that one request takes. */
const MAX_JOBS = 64
/** Time for which the length of a series counts for the next ones, ms. */
const RECENT_MS = 100
/** The tokens of a running Worker: its id, and a counter. */
export const WORKER_TOKEN: RegExp = /^([0-9a-f-]{36}:)(\d+)$/

export class Prefetch {
  /** Set while jobs are unclaimed. It resolves when they are claimed or given back. */
  unclaimed: Promise<void> | undefined
  /** The tokens under which the worker has a job. */
  readonly #busy = new Set<string>()
  /** The replies to the requests that are about to come, by token. */
  readonly #replies = new Map<string, TakeReply>()
  readonly #giveBack: (jobs: readonly JobCopy[]) => void
  /** The worker's concurrency, as far as its requests show it. */
  #places: number
  #lastNumber = -1
  /** The number of jobs that the worker has claimed in this series, and in the longest recent one. */
  #claimed = 0
  #longest = { claimed: 0, at: -Infinity }
  #isAsking = false

  constructor(concurrency: number, giveBack: (jobs: readonly JobCopy[]) => void) {
    this.#places = concurrency
    this.#giveBack = giveBack
  }

  /** Returns the reply to a request. If it is not there, `take` gets it, together with those for the tokens that will follow. */
  async claim(token: string, clock: Clock, take: (next: readonly string[]) => Promise<readonly TakeReply[]>): Promise<TakeReply> {
    const [, prefix, digits] = WORKER_TOKEN.exec(token) ?? []
    const number = Number(digits)
    // A place that keeps its token is not part of a series. The counter begins again when a paused worker resumes.
    if (!(number > this.#lastNumber || (number === 0 && this.#busy.size === 0))) return this.note(token, (await take([]))[0]) ?? {}
    this.#lastNumber = number
    if (!this.#replies.has(token)) {
      const tokens = Array.from({ length: this.#count(clock) + 1 }, (_, i) => `${prefix}${number + i}`)
      this.#isAsking = true
      const replies = await take(tokens.slice(1, -1)).finally(() => (this.#isAsking = false))
      for (const [i, reply] of replies.entries()) this.#replies.set(tokens[i] as string, reply)
      const ended = new Promise<void>((resolve) => clock.turn(() => resolve(this.#endTurn(clock))))
      if (replies[1]?.job !== undefined) this.unclaimed = ended
    }
    const taken = this.#replies.get(token) ?? {}
    this.#replies.delete(token)
    if (taken.job !== undefined) this.#claimed++
    return this.note(token, taken) as TakeReply
  }

  /** Notes which job the worker has under a token now. */
  note(token: string, taken?: TakeReply): TakeReply | undefined {
    if (taken?.job === undefined) this.#busy.delete(token)
    else if (WORKER_TOKEN.test(token)) this.#busy.add(token)
    this.#places = Math.max(this.#places, this.#busy.size)
    return taken
  }

  /** Gives back the jobs that are unclaimed. */
  release(): void {
    const jobs = [...this.#replies.values()].flatMap(({ job }) => job ?? [])
    this.#replies.clear()
    this.unclaimed = undefined
    if (jobs.length === 0) return
    this.#places = this.#busy.size
    this.#giveBack(jobs)
  }

  #claimedLately(clock: Clock): number {
    return clock.monotonic() < this.#longest.at + RECENT_MS ? this.#longest.claimed : 0
  }

  #count(clock: Clock): number {
    const claimed = Math.max(this.#claimed, this.#claimedLately(clock))
    return Math.max(1, Math.min(MAX_JOBS, claimed, this.#places - this.#busy.size))
  }

  /** A worker that has a free place asks again before the event loop continues. */
  #endTurn(clock: Clock): void {
    this.release()
    if (this.#isAsking || this.#claimed === 0) return
    if (this.#claimed >= this.#claimedLately(clock)) this.#longest = { claimed: this.#claimed, at: clock.monotonic() }
    this.#claimed = 0
  }
}
