import { type CanonicalValue, type Clock, MosaikError } from '@mosaik/core'
import { AbortTracker, canonicalBounded, type Waiter } from '@mosaik/core/internal'
import type { CallLimits } from '../driver/calls/call.ts'
import type { AbandonedCalls } from './abandoned-calls.ts'
import type { ClientMetrics } from './client-metrics.ts'
import type { ReplicaLink } from '../link/replica-link.ts'
import { fitsWindow, MAX_REQUEST_BYTES, type Outcome, type ReplicaError, type Request, WINDOW } from '../link/wire.ts'

const MAX_READS = 65_536
/** A large question travels alone, so it may fill a message. */
const MAX_ASKED_BYTES = MAX_REQUEST_BYTES - WINDOW.callBytes

export interface ReadTerms {
  /** Whether the read may block the member that runs it. If so, it stays on its link until that ends. Otherwise it moves with the client. */
  readonly mayBlock: boolean
  /** Whether such a read fails at the first loss of its replica, and not at the second. */
  readonly neverRepeats?: boolean | undefined
}

/** How a link has ended: by either side's choice, with its connection or host, or after a silence that a read may have caused. */
export type LinkEnding = 'orderly' | 'lost' | 'blocked'

interface Read extends ReadTerms, Waiter<Read>, PromiseWithResolvers<CanonicalValue> {
  readonly id: number
  readonly question: CanonicalValue
  readonly signal: AbortSignal | undefined
  readonly deadline: number
  readonly bytes: number
  /** Number up to which the abandoned calls must be settled before this read is sent. */
  readonly after: number
  /** The link on which a read that may block awaits its answer. */
  link?: ReplicaLink | undefined
  /** Whether such a link was lost before. */
  wasLost?: boolean
}

/** The strong reads of a client. They are safe to repeat, so each new link gets those that do not wait on an earlier one. */
export class ClientReads {
  readonly #clock: Clock
  readonly #metrics: ClientMetrics
  readonly #aborts: AbortTracker<Read>
  readonly #reads = new Map<number, Read>()
  #unsent = new Set<Read>()
  readonly #abandoned: AbandonedCalls
  /** The size of each read that was sent on this link and has no answer yet, even if its caller has given up. */
  readonly #inFlight = new Map<number, number>()
  #inFlightBytes = 0
  #next = 1

  constructor(clock: Clock, abandoned: AbandonedCalls, metrics: ClientMetrics) {
    this.#metrics = metrics
    this.#abandoned = abandoned
    this.#clock = clock
    this.#aborts = new AbortTracker(clock, (read, reason) => this.#end(read).reject(reason))
  }

  get size(): number {
    return this.#reads.size
  }

  get hasUnsent(): boolean {
    return this.#unsent.size > 0
  }

  ask(question: CanonicalValue, { timeout, signal }: CallLimits, { mayBlock, neverRepeats }: ReadTerms): Promise<CanonicalValue> {
    signal?.throwIfAborted()
    if (this.#reads.size >= MAX_READS)
      throw new MosaikError(
        'ERR_OFFLINE',
        `${MAX_READS} strong queries to this group are already pending; await some of them before making more`,
      )
    const { length } = canonicalBounded(question, { bytes: MAX_ASKED_BYTES }, 'the read')
    if (length > MAX_ASKED_BYTES)
      throw new MosaikError(
        'ERR_TOO_LARGE',
        `the keys of the read have ${length} bytes, and a client sends at most ${MAX_ASKED_BYTES}; fetch fewer keys in one call`,
      )
    const terms = { signal, deadline: this.#clock.monotonic() + timeout, bytes: length + WINDOW.callBytes, after: this.#abandoned.highest }
    const read: Read = {
      ...Promise.withResolvers(),
      id: this.#next++,
      question,
      mayBlock,
      neverRepeats,
      ...terms,
      earlier: undefined,
      later: undefined,
    }
    this.#reads.set(read.id, read)
    this.#unsent.add(read)
    if (signal !== undefined) this.#aborts.add(signal, read)
    return read.promise
  }

  /** While the replica `isOverdue`, a read that may block is held back, because it could not move once it has been sent. */
  requests(link: ReplicaLink, isOverdue: boolean): Request[] {
    if (this.#unsent.size === 0) return []
    const { settledUpTo } = this.#abandoned
    const requests: Request[] = []
    for (const read of this.#unsent) {
      if (read.after > settledUpTo || !fitsWindow(this.#inFlightBytes, read.bytes) || (isOverdue && read.mayBlock)) break
      this.#unsent.delete(read)
      this.#inFlight.set(read.id, read.bytes)
      this.#inFlightBytes += read.bytes
      if (read.mayBlock) read.link = link
      requests.push(['ask', read.id, read.question])
    }
    if (requests.length > 0) this.#metrics.reads.begin(requests.at(-1)?.[1] as number)
    return requests
  }

  receive([, , id, answer, failure]: Outcome & { 0: 'answer' }): void {
    const read = this.#reads.get(id)
    this.#inFlightBytes -= this.#inFlight.get(id) ?? 0
    this.#inFlight.delete(id)
    this.#metrics.reads.completed(id)
    if (read === undefined) return
    this.#end(read)
    if (read.signal?.aborted === true) read.reject(read.signal.reason)
    else if (failure === null) read.resolve(answer)
    else read.reject(errorOf(failure))
  }

  /** Takes an answer from a link that the client has left. A read that has moved gets its answer on the present link. */
  receiveLate(link: ReplicaLink, answer: Outcome & { 0: 'answer' }): void {
    if (this.#reads.get(answer[2])?.link === link) this.receive(answer)
  }

  waitsOn(link: ReplicaLink): boolean {
    return this.#reads.values().some((read) => read.link === link)
  }

  /** Fails the reads that have waited on an ended link, or lets them be sent again. */
  release(link: ReplicaLink, ending: LinkEnding): void {
    for (const read of this.#reads.values()) {
      if (read.link !== link) continue
      if (ending === 'blocked') this.#end(read).reject(suspected(`the link to ${link.peerId} has ended after a silence`))
      else if (ending === 'lost' && read.neverRepeats === true) this.#end(read).reject(suspected(`its replica ${link.peerId} was lost`))
      else if (ending === 'lost' && read.wasLost === true)
        this.#end(read).reject(suspected(`its second replica, ${link.peerId}, was lost too`))
      read.link = undefined
      read.wasLost ||= ending === 'lost'
    }
    this.#refill()
  }

  /** Called when the client has left its link, which may stay open for the reads that wait on it. */
  linkEnded(): void {
    this.#inFlight.clear()
    this.#inFlightBytes = 0
    this.#refill()
  }

  #refill(): void {
    this.#unsent = new Set(this.#reads.values().filter(({ id, link }) => link === undefined && !this.#inFlight.has(id)))
  }

  tick(now: number, missing: () => string): void {
    for (const read of this.#reads.values()) {
      if (now < read.deadline) continue
      const former = this.#inFlight.has(read.id) ? undefined : read.link
      const why =
        former === undefined
          ? missing()
          : `this or another call may have blocked its member ${former.peerId}, so the query was not sent to another`
      this.#end(read).reject(new MosaikError('ERR_OFFLINE', `the query timed out: ${why}`))
    }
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

function errorOf([code, message, fields]: ReplicaError): MosaikError {
  return new MosaikError(code as `ERR_${string}`, message, fields && { cause: Object.assign(new Error(message), fields) })
}

function suspected(why: string): MosaikError {
  return new MosaikError(
    'ERR_OFFLINE',
    `this query or another call may have blocked its member, so the query is not sent again: ${why}; check the query before you repeat it`,
  )
}
