import type { Clock } from '@mosaik/core'
import { RESULT_CODES, SqlError } from '../logic/errors.ts'
import { MAX_WAIT_MS } from './turns.ts'

/** A group takes as many waiting calls. */
const MAX_HELD = 65_536
const TOO_MANY = `${MAX_HELD} writes of this client are waiting for a trial already; await some writes before making more`
const TOO_LATE = `the write has waited for ${MAX_WAIT_MS} ms, because an earlier write of this client is still being tried; check that statement, and try again`

interface Held {
  /** Resolves when the earlier writes have been sent, or have failed. */
  readonly turn: PromiseWithResolvers<void>
  readonly failure: PromiseWithResolvers<never>
  /** The error with which `failure` was rejected. `hold` checks it, because `turn` wins the race if both have settled. */
  error?: Error
}

const fail = (held: Held, error: Error): void => held.failure.reject((held.error ??= error))

/** Holds back a client's writes while an earlier one is rehearsed, so that all are sent in the order of their calls. */
export class WriteOrder {
  readonly #clock: Clock
  /** Oldest first. */
  readonly #held = new Set<Held>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  get isHolding(): boolean {
    return this.#held.size > 0
  }

  /**
   * Calls `send` after the earlier writes have been sent, with the monotonic time since which the write has waited for them.
   * `rehearse` runs at once. If it returns a result, the write is not sent.
   */
  async hold<Result>(send: (since: number) => Promise<Result>, rehearse?: () => Promise<Result | undefined>): Promise<Result> {
    if (this.#held.size >= MAX_HELD) throw new SqlError(RESULT_CODES.BUSY, TOO_MANY)
    const held: Held = { turn: Promise.withResolvers(), failure: Promise.withResolvers() }
    if (this.#held.add(held).size === 1) held.turn.resolve()
    let sent: Promise<Result>
    let cancel: (() => void) | undefined
    try {
      const refusal = rehearse === undefined ? undefined : await Promise.race([rehearse(), held.failure.promise])
      if (refusal !== undefined) return refusal
      const since = this.#clock.monotonic()
      cancel = this.#clock.after(MAX_WAIT_MS, () => fail(held, new SqlError(RESULT_CODES.BUSY, TOO_LATE)))
      await Promise.race([held.turn.promise, held.failure.promise])
      if (held.error !== undefined) throw held.error
      sent = send(since) // not awaited yet, so that the next write follows at once
    } finally {
      cancel?.()
      this.#held.delete(held)
      this.#held.values().next().value?.turn.resolve()
    }
    return await sent
  }

  failAll(error: Error): void {
    for (const held of this.#held) fail(held, error)
  }
}
