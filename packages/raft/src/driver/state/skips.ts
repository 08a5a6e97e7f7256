import { MosaikError } from '@mosaik/core'
import { logOnly } from '@mosaik/core/internal'
import type { Index } from '../../logic/types.ts'
import type { DriverContext } from '../context.ts'

/** Size of the log from which commands are refused, as a multiple of `retention.bytes`. */
const FULL_RETENTIONS = 32
/** Assumed overhead of one entry in memory, in bytes. */
const ENTRY_BYTES = 128
/** The pause before a leader tries another snapshot, ms. It doubles with each attempt. */
const RETRY_MS = { min: 10_000, max: 1_800_000 }
const WAY_OUT = 'To delete a bad value, restart one member with a higher retention.bytes, and send that command from it'
const SKIPPED = 'the snapshot at index %d is skipped, so the log keeps all data and grows in memory until a release corrects this: %s'

/** Keeps a member running on its log while a program's state machine gives no snapshot that holds the state. */
export class SnapshotSkips {
  readonly #context: DriverContext
  #skipping: { readonly since: Index; error: Error; pause: number; retryAt: number } | undefined

  constructor(context: DriverContext) {
    this.#context = context
  }

  /** Why the latest snapshot was skipped, if it was. */
  get reason(): string | undefined {
    return this.#skipping?.error.message
  }

  add(index: Index, error: Error): void {
    const { clock, logger, metrics } = this.#context.env
    this.#skipping ??= { since: index, error, pause: RETRY_MS.min, retryAt: clock.monotonic() + RETRY_MS.min }
    this.#skipping.error = error
    metrics.skipsSnapshots(true)
    logger.error(SKIPPED, index, logOnly(error))
  }

  /** Called when the machine has given a complete snapshot. */
  end(): void {
    if (this.#skipping === undefined) return
    this.#skipping = undefined
    this.#context.env.metrics.skipsSnapshots(false)
    this.#context.env.logger.info('snapshots can be taken again')
  }

  /** Throws `ERR_FULL` if the log has no room for further commands. */
  checkRoom(): void {
    if (this.#skipping !== undefined && this.#fullness() >= 1) throw this.#error('ERR_FULL', 'nothing was written')
  }

  tick(now: number): void {
    const skipping = this.#skipping
    const { state, incarnation } = this.#context
    if (skipping === undefined || state === undefined) return
    // Members that take their snapshots refuse nothing, so only stopping bounds this member's log.
    if ((state.rooted?.mark ?? 0) >= skipping.since && this.#context.readiness.phase === 'ready' && this.#fullness() >= 2)
      return this.#context.fail(this.#error('ERR_GROUP_FAILED', 'this member stops'))
    if (state.leading === undefined || now < skipping.retryAt) return
    skipping.pause = Math.min(2 * skipping.pause, RETRY_MS.max)
    skipping.retryAt = now + skipping.pause
    incarnation?.runner.submit({ type: 'snapshot-due' })
  }

  get #limit(): number {
    return FULL_RETENTIONS * this.#context.env.settings.limits.tailBytes
  }

  /** Returns the size of the log as a share of its limit. */
  #fullness(): number {
    const log = this.#context.state?.log
    if (log === undefined) return 0
    return (log.bytesBetween(log.base.index, log.lastIndex) + ENTRY_BYTES * (log.lastIndex - log.base.index)) / this.#limit
  }

  #error(code: 'ERR_FULL' | 'ERR_GROUP_FAILED', consequence: string): MosaikError {
    const full = `the log has passed ${this.#limit} bytes (${FULL_RETENTIONS} × retention.bytes) without a snapshot`
    const advice = code === 'ERR_FULL' ? `. ${WAY_OUT}` : ''
    return new MosaikError(code, `${consequence}, because ${full}: ${this.reason}${advice}`, { cause: this.#skipping?.error })
  }
}
