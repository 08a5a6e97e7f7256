import { writerKey } from '../logic/writers.ts'
import { EVERY_PEER, POLL_MS, type Progress, type Writer } from '../wire/messages.ts'
import type { SqlCalls } from './calls.ts'

/** Time without progress after which a waiter evicts the head, ms. All times here are counted in polls, so time without a leader is left out. */
export const IDLE_MS = 6_000
/** Interval at which a waiter beats while the head makes no progress, ms. */
const SIGN_OF_LIFE_MS = 2_000
/**
 * The part of a stall in which every waiter must beat, ms. It ends before the head's eviction, because a waiter of 0.10 does not beat,
 * and must lose its place before its turn has begun.
 */
const ROLL_CALL = { from: 1_500, to: 5_000 }
const EVICTING =
  'the SQL client %s has kept other writers waiting for %d ms without a statement, so it loses its turn; keep slow work out of transactions'

const placeKey = ({ writer, beats, worked }: Progress): string => `${beats} ${worked} ${writerKey(writer)}`

/** Watches the head of the queue. One stall removes the head and all silent clients behind it, so that those cause no further stalls. */
export class StallWatch {
  readonly #calls: SqlCalls
  #head = ''
  #idleMs = 0
  /** The first place of each client at the start of the roll call, as text. */
  #called = new Set<string>()

  constructor(calls: SqlCalls) {
    this.#calls = calls
  }

  /** Takes the head as a poll has found it, and this client's first waiter. Returns whether the head is that of the last poll, and idle. */
  async onPoll({ writer: head, beats, worked }: Progress, waiter?: Writer): Promise<boolean> {
    const calls = this.#calls
    const seen = `${worked} ${writerKey(head)}`
    const idleMs = (this.#idleMs = seen === this.#head ? this.#idleMs + POLL_MS : 0)
    this.#head = seen
    if (idleMs === 0) return false
    if (waiter !== undefined && idleMs % SIGN_OF_LIFE_MS === 0) calls.tell({ type: 'beat', writer: waiter, hasWorked: false })
    if (idleMs === ROLL_CALL.from) this.#called = new Set((await calls.ask({ type: 'places', peer: EVERY_PEER })).map(placeKey))
    if (idleMs === ROLL_CALL.to) await this.#evictSilent(head)
    if (idleMs === IDLE_MS) calls.endpoint.logger.warn(EVICTING, head.client, IDLE_MS)
    if (idleMs >= IDLE_MS) calls.tell({ type: 'evict', writer: head, beats })
    return true
  }

  async #evictSilent(head: Writer): Promise<void> {
    const [first, ...others] = await this.#calls.ask({ type: 'places', peer: EVERY_PEER })
    if (first === undefined || writerKey(first.writer) !== writerKey(head)) return
    for (const place of others)
      if (this.#called.has(placeKey(place))) this.#calls.tell({ type: 'evict', writer: place.writer, beats: place.beats })
  }
}
