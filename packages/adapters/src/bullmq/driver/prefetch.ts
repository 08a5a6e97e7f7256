import type { Clock } from '@mosaik/core'
import type { JobCopy, TakeReply, TokenReply } from '../logic/working.ts'

/** Maximum number of jobs that one request takes. */
const MAX_JOBS = 64
/** Time after which the jobs that a worker has not asked for are given back, ms. */
export const UNCLAIMED_MS = 1_000
/** The tokens of a running Worker: its id, and a counter. */
const WORKER_TOKEN = /^([0-9a-f-]{36}:)(\d+)$/

export function isOfRunningWorker(token: string): boolean {
  return WORKER_TOKEN.test(token)
}

/**
 * Takes a worker's next jobs together with the one that it asks for. A Worker fills its free places one request after another,
 * and starts no job until it is done. Without this, each job of a busy queue would wait for up to `concurrency` round trips.
 */
export class Prefetch {
  /** The tokens under which the worker has a job. */
  readonly #busy = new Set<string>()
  /** The replies to the requests that are about to come, by token. */
  readonly #replies = new Map<string, TakeReply>()
  readonly #giveBack: (jobs: readonly JobCopy[]) => void
  #lastNumber = -1
  #cancelTimer: (() => void) | undefined

  constructor(giveBack: (jobs: readonly JobCopy[]) => void) {
    this.#giveBack = giveBack
  }

  /** Returns a function that yields `token`, and those of the requests that will follow it at once. Most requests need only two. */
  tokensFrom(token: string, concurrency: number): () => Iterable<string> {
    const [, prefix, digits] = WORKER_TOKEN.exec(token) ?? []
    const number = Number(digits)
    // A place that keeps its token is not part of a series.
    const count = number > this.#lastNumber ? Math.min(MAX_JOBS, concurrency - this.#busy.size) : 1
    return function* () {
      yield token
      for (let i = 1; i < count; i++) yield `${prefix}${number + i}`
    }
  }

  /** Keeps the replies for the tokens after the first, and returns the first. */
  keep(replies: readonly TokenReply[], clock: Clock): TakeReply {
    for (const [token, taken] of replies) this.#replies.set(token, taken)
    return this.claim(replies[0]?.[0] ?? '', clock) ?? {}
  }

  /** Returns the reply to a request, if it is there. */
  claim(token: string, clock: Clock): TakeReply | undefined {
    const taken = this.#replies.get(token)
    if (!this.#replies.delete(token)) return undefined
    this.#cancelTimer?.()
    this.#cancelTimer = this.#replies.size === 0 ? undefined : clock.after(UNCLAIMED_MS, () => this.release())
    this.#lastNumber = Math.max(this.#lastNumber, Number(WORKER_TOKEN.exec(token)?.[2] ?? -1))
    this.note(token, taken)
    return taken
  }

  /** Notes which job the worker has under a token now. */
  note(token: string, taken?: TakeReply): void {
    if (taken?.job === undefined) this.#busy.delete(token)
    else if (WORKER_TOKEN.test(token)) this.#busy.add(token)
  }

  release(): void {
    const jobs = [...this.#replies.values()].flatMap(({ job }) => job ?? [])
    this.#cancelTimer?.()
    this.#replies.clear()
    if (jobs.length > 0) this.#giveBack(jobs)
  }
}
