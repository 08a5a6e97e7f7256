import { AbortTracker, type CanonicalValue, type Clock, MosaikError, type Waiter } from '@mosaik/core'
import type { CallLimits } from '../driver/calls/call.ts'
import type { Outcome, Request } from './wire.ts'

const MAX_READS = 65_536

interface Read extends Waiter<Read>, PromiseWithResolvers<CanonicalValue> {
  readonly id: number
  readonly question: CanonicalValue
  readonly signal: AbortSignal | undefined
  readonly deadline: number
}

/** The strong reads of a client. They are safe to repeat, so each new link gets all of them again. */
export class ClientReads {
  readonly #clock: Clock
  readonly #aborts: AbortTracker<Read>
  readonly #reads = new Map<number, Read>()
  #unsent = new Set<Read>()
  #next = 1

  constructor(clock: Clock) {
    this.#clock = clock
    this.#aborts = new AbortTracker(clock, (read, reason) => this.#end(read).reject(reason))
  }

  ask(question: CanonicalValue, { timeout, signal }: CallLimits): Promise<CanonicalValue> {
    signal?.throwIfAborted()
    if (this.#reads.size >= MAX_READS)
      throw new MosaikError(
        'ERR_OFFLINE',
        `${MAX_READS} strong queries to this group are already pending; await some of them before making more`,
      )
    const deadline = this.#clock.monotonic() + timeout
    const read: Read = { ...Promise.withResolvers(), id: this.#next++, question, signal, deadline, earlier: undefined, later: undefined }
    this.#reads.set(read.id, read)
    this.#unsent.add(read)
    if (signal !== undefined) this.#aborts.add(signal, read)
    return read.promise
  }

  requests(): Request[] {
    if (this.#unsent.size === 0) return []
    const unsent = this.#unsent
    this.#unsent = new Set()
    return Array.from(unsent, ({ id, question }) => ['ask', id, question])
  }

  receive([, , id, answer, failure]: Outcome & { 0: 'answer' }): void {
    const read = this.#reads.get(id)
    if (read === undefined) return
    this.#end(read)
    if (read.signal?.aborted === true) read.reject(read.signal.reason)
    else if (failure === null) read.resolve(answer)
    else read.reject(new MosaikError(failure[0] as `ERR_${string}`, failure[1]))
  }

  linkEnded(): void {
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
