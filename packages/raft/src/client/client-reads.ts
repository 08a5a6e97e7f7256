import { type CanonicalValue, type Clock, MosaikError } from '@mosaik/core'
import { AbortTracker, canonicalPooled, type Waiter } from '@mosaik/core/internal'
import type { CallLimits } from '../driver/calls/call.ts'
import type { AbandonedCalls } from './abandoned-calls.ts'
import { fitsWindow, MAX_REQUEST_BYTES, type Outcome, type Request, WINDOW } from '../link/wire.ts'

const MAX_READS = 65_536
/** A large question travels alone, so it may fill a message. */
const MAX_ASKED_BYTES = MAX_REQUEST_BYTES - WINDOW.callBytes

interface Read extends Waiter<Read>, PromiseWithResolvers<CanonicalValue> {
  readonly id: number
  readonly question: CanonicalValue
  readonly signal: AbortSignal | undefined
  readonly deadline: number
  readonly bytes: number
  /** Number up to which the abandoned calls must be settled before this read is sent. */
  readonly after: number
}

/** The strong reads of a client. They are safe to repeat, so each new link gets all of them again. */
export class ClientReads {
  readonly #clock: Clock
  readonly #aborts: AbortTracker<Read>
  readonly #reads = new Map<number, Read>()
  #unsent = new Set<Read>()
  readonly #abandoned: AbandonedCalls
  /** The size of each read that was sent on this link and has no answer yet, even if its caller has given up. */
  readonly #inFlight = new Map<number, number>()
  #inFlightBytes = 0
  #next = 1

  constructor(clock: Clock, abandoned: AbandonedCalls) {
    this.#abandoned = abandoned
    this.#clock = clock
    this.#aborts = new AbortTracker(clock, (read, reason) => this.#end(read).reject(reason))
  }

  get hasUnsent(): boolean {
    return this.#unsent.size > 0
  }

  ask(question: CanonicalValue, { timeout, signal }: CallLimits): Promise<CanonicalValue> {
    signal?.throwIfAborted()
    if (this.#reads.size >= MAX_READS)
      throw new MosaikError(
        'ERR_OFFLINE',
        `${MAX_READS} strong queries to this group are already pending; await some of them before making more`,
      )
    const { length } = canonicalPooled(question)
    if (length > MAX_ASKED_BYTES)
      throw new MosaikError(
        'ERR_TOO_LARGE',
        `the keys of the read have ${length} bytes, and a client sends at most ${MAX_ASKED_BYTES}; fetch fewer keys in one call`,
      )
    const terms = { signal, deadline: this.#clock.monotonic() + timeout, bytes: length + WINDOW.callBytes, after: this.#abandoned.highest }
    const read: Read = { ...Promise.withResolvers(), id: this.#next++, question, ...terms, earlier: undefined, later: undefined }
    this.#reads.set(read.id, read)
    this.#unsent.add(read)
    if (signal !== undefined) this.#aborts.add(signal, read)
    return read.promise
  }

  requests(): Request[] {
    if (this.#unsent.size === 0) return []
    const { settledUpTo } = this.#abandoned
    const requests: Request[] = []
    for (const read of this.#unsent) {
      if (read.after > settledUpTo || !fitsWindow(this.#inFlightBytes, read.bytes)) break
      this.#unsent.delete(read)
      this.#inFlight.set(read.id, read.bytes)
      this.#inFlightBytes += read.bytes
      requests.push(['ask', read.id, read.question])
    }
    return requests
  }

  receive([, , id, answer, failure]: Outcome & { 0: 'answer' }): void {
    const read = this.#reads.get(id)
    this.#inFlightBytes -= this.#inFlight.get(id) ?? 0
    this.#inFlight.delete(id)
    if (read === undefined) return
    this.#end(read)
    if (read.signal?.aborted === true) read.reject(read.signal.reason)
    else if (failure === null) read.resolve(answer)
    else read.reject(new MosaikError(failure[0] as `ERR_${string}`, failure[1]))
  }

  linkEnded(): void {
    this.#inFlight.clear()
    this.#inFlightBytes = 0
    this.#unsent = new Set(this.#reads.values())
  }

  tick(now: number, missing: () => string): void {
    for (const read of this.#reads.values())
      if (now >= read.deadline) this.#end(read).reject(new MosaikError('ERR_OFFLINE', `the query timed out: ${missing()}`))
  }

  fail(error: Error): void {
    for (const read of this.#reads.values()) this.#end(read).reject(error)
  }

  #end(read: Read): Read {
    this.#reads.delete(read.id)
    this.#unsent.delete(read)
    if (read.signal !== undefined) this.#aborts.release(read.signal, read)
    return read
  }
}
