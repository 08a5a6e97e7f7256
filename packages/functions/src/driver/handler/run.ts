import { CloseReasons, MosaikError, type PeerId } from '@mosaik/core'
import type { PeerView } from '@mosaik/discovery'
import { type FunctionParts, isErrorOf } from '../../define.ts'
import { CALL_ABORTED, CALL_OK, type CallTally } from '../../logic/tally.ts'
import type { CallContext } from '../../types.ts'
import type { CallFrame, FunctionFrame, ValueFrame } from '../../wire/frames.ts'
import { FunctionCloseReasons, STREAMING_WINDOW } from '../../wire/protocol.ts'
import { decodeMetadata, EMPTY_BYTES, encodeCallValue } from '../../wire/values.ts'
import { RunContext, serveChannel } from '../call-context.ts'
import { type FunctionsContext, textOfThrown } from '../context.ts'
import type { DueCall } from '../deadlines.ts'
import type { FrameLink, OutgoingValue } from '../frame-link.ts'

export type Implementation = (input: unknown, call: CallContext) => unknown

/** The handler of a run. */
export interface RunOwner {
  readonly context: FunctionsContext
  readonly parts: FunctionParts
  readonly implementation: Implementation
  readonly tally: CallTally
  /** Runs `task` in the async context of `serve`, with `call` as the current call. */
  readonly inContext: (call: CallContext, task: () => unknown) => unknown
  /** Counts an accepted call, and returns its serial number. */
  onStarted(): number
  /** Called once, when the implementation has ended or is abandoned. */
  onEnded(serial: number, code: string, ms: number, caller: PeerId): void
  logFailure(caller: PeerId, error: unknown): void
  /** Called when a stopped streaming call gives up its place, although its generator has not ended. */
  onAbandoned(): void
}

/** The link on which a run's call arrived. */
export interface RunLink {
  readonly frames: FrameLink
  /** Counts the memory of a run that has ended, until its last reply has been sent. */
  hold(bytes: number): void
  /** Called when the run will send nothing more. */
  forget(run: CallRun): void
}

/** Why a run is stopped early. */
export type StopCause = 'deadline' | 'cancel' | 'lost' | 'closed' | 'refused'

/** Estimated memory of a run whose last reply waits to be sent, besides the bytes of that reply. */
const ENDED_RUN_BYTES = 1024
/** Time for which a stopped streaming call keeps its place, ms. A generator cannot be ended while it awaits something. */
const ABANDON_MS = 1_000

const STOPS = {
  deadline: { code: 'ERR_TIMEOUT', why: 'its deadline has passed', reply: CloseReasons.Timeout },
  cancel: { code: 'ERR_CLOSED', why: 'its caller no longer needs the result', reply: undefined },
  lost: { code: 'ERR_CLOSED', why: 'the link to its caller has ended', reply: undefined },
  closed: { code: 'ERR_CLOSED', why: 'it did not finish within the timeout of close()', reply: CloseReasons.GracefulShutdown },
  refused: { code: 'ERR_CLOSED', why: 'the handler no longer admits the caller', reply: FunctionCloseReasons.NotAllowed },
} as const

/** One run of an implementation, from the accepted call to its last reply. */
export class CallRun implements DueCall, OutgoingValue {
  readonly owner: RunOwner
  readonly number: number
  dueAt: number = Infinity
  slot = -1
  value: Uint8Array = EMPTY_BYTES
  /** The amount that the run has passed to `hold`. */
  heldBytes = 0
  readonly #link: RunLink
  readonly #peerId: PeerId
  /** Released when the implementation ends, because it keeps the call's metadata and the caller's entry in memory. */
  #call: RunContext | undefined
  readonly #startedAt: number
  readonly #serial: number
  /** The type of the reply that waits to be sent, if any. */
  #unsent: ValueFrame['type'] | undefined
  /** The code under which the run is counted, once it has been stopped. */
  #stopped: string | undefined
  /** Number and size of the streamed results that the caller has not read yet. */
  #unreadItems = 0
  #unreadBytes = 0
  #wake: (() => void) | undefined
  #onStop: (() => void) | undefined

  /** Throws if the frame's metadata is malformed. */
  constructor(owner: RunOwner, link: RunLink, caller: PeerView, frame: CallFrame) {
    const { clock, deadlines } = owner.context
    this.owner = owner
    this.number = frame.call
    this.#link = link
    this.#peerId = caller.peerId
    this.#startedAt = clock.monotonic()
    const deadline = frame.remaining === 0 ? Infinity : this.#startedAt + frame.remaining
    this.#call = new RunContext(caller, decodeMetadata(frame.metadata), clock, deadline)
    deadlines.set(this, deadline)
    this.#serial = owner.onStarted()
  }

  /** Whether the implementation has ended. Its last reply may still wait to be sent. */
  get hasEnded(): boolean {
    return this.#call === undefined
  }

  /** Runs the implementation, unless the call was stopped while it waited for its turn. Returns true if it still runs. */
  start(input: unknown): boolean {
    if (this.#stopped === undefined) this.#run(input)
    else this.#end(this.#stopped)
    return !this.hasEnded
  }

  #run(input: unknown): void {
    try {
      const result = this.owner.inContext(this.#call as RunContext, () => CallRun.#invoke(this, input))
      if (typeof (result as PromiseLike<unknown> | null | undefined)?.then !== 'function') return this.#returned(result)
      Promise.resolve(result).then(
        (value) => this.#returned(value),
        (error: unknown) => this.#threw(error),
      )
    } catch (error) {
      this.#threw(error)
    }
  }

  /** Aborts the implementation's signal, and drops whatever the run has yet to send. */
  stop(cause: StopCause, detail?: string): void {
    if (this.#stopped !== undefined) return
    const { code, reply } = STOPS[cause]
    const why = STOPS[cause].why + (detail === undefined ? '' : `: ${detail}`)
    this.#stopped = cause === 'cancel' ? CALL_ABORTED : code
    this.owner.context.deadlines.set(this, Infinity)
    this.#link.frames.withdraw(this)
    if (reply !== undefined) this.#link.frames.control({ type: 'failure', call: this.number, code: reply.code, text: why })
    this.#link.forget(this)
    const call = this.#call
    if (call === undefined) return
    const { context, parts } = this.owner
    if (parts.isStreaming && cause !== 'closed') context.deadlines.set(this, context.clock.monotonic() + ABANDON_MS)
    const reason = new MosaikError(code, `the call of function ${this.owner.parts.name} was cancelled because ${why}`)
    // Abort listeners and the `finally` blocks of a generator belong to the implementation, so they see its call.
    const abort = (): void => {
      RunContext.abort(call, reason)
      this.#onStop?.()
    }
    this.owner.inContext(call, abort)
    this.#wake?.()
  }

  onDue(): void {
    if (this.#stopped === undefined) return this.stop('deadline')
    this.owner.onAbandoned()
    this.#end(this.#stopped)
  }

  /** Notes that the caller has read streamed results. */
  credit(items: number, bytes: number): void {
    this.#unreadItems -= items
    this.#unreadBytes -= bytes
    if (this.#unreadItems < 0 || this.#unreadBytes < 0)
      throw new MosaikError('ERR_PROTOCOL', 'received credit for results that were not sent')
    this.#wake?.()
  }

  frame(last: Uint8Array): FunctionFrame {
    const type = this.#unsent as ValueFrame['type']
    this.#unsent = undefined
    this.value = EMPTY_BYTES
    if (type === 'item') this.#wake?.()
    else this.#link.forget(this)
    return { type, call: this.number, load: this.owner.tally.inflight - (this.hasEnded ? 0 : 1), value: last }
  }

  static #invoke(run: CallRun, input: unknown): unknown {
    if (!serveChannel.hasSubscribers) return run.#execute(input)
    const { metadata } = run.#call as RunContext
    const execute = async (): Promise<unknown> => {
      try {
        return await run.#execute(input)
      } catch (error) {
        // A caller that leaves its loop aborts the implementation's signal, which usually makes it throw.
        if (run.owner.parts.isStreaming && run.#stopped === CALL_ABORTED) return undefined
        throw error
      }
    }
    return serveChannel.tracePromise(execute, { name: run.owner.parts.name, metadata, peer: run.#peerId })
  }

  #execute(input: unknown): unknown {
    const { implementation, parts } = this.owner
    const result = implementation(input, this.#call as RunContext)
    return parts.isStreaming ? this.#stream(result) : result
  }

  async #stream(results: unknown): Promise<void> {
    const iterator = iteratorOf(await results)
    let finishing: Promise<unknown> | undefined
    // A stop calls `return` even while `next` is pending, because that is what wakes an iterator such as `events.on`.
    const finish = (): void => {
      finishing ??= (async () => iterator.return?.())().catch((error: unknown) => this.owner.logFailure(this.#peerId, error))
    }
    this.#onStop = finish
    const { slice } = this.owner.context
    let isDone = false
    try {
      while (this.#stopped === undefined) {
        if (this.#unsent !== undefined || this.#unreadItems >= STREAMING_WINDOW.items || this.#unreadBytes >= STREAMING_WINDOW.bytes) {
          await new Promise<void>((resolve) => (this.#wake = resolve))
          continue
        }
        const { done, value } = await iterator.next()
        isDone = done === true
        if (isDone || this.#stopped !== undefined) return
        const bytes = encodeCallValue(this.owner.parts.output, value, 'result')
        this.#unreadItems++
        this.#unreadBytes += bytes.length
        this.#send('item', bytes)
        if (slice.isOver) await slice.next()
      }
    } finally {
      if (!isDone) finish()
      await finishing
    }
  }

  #returned(value: unknown): void {
    const { isStreaming, output } = this.owner.parts
    if (this.#stopped !== undefined) return this.#end(this.#stopped)
    let bytes: Uint8Array
    try {
      bytes = isStreaming ? EMPTY_BYTES : encodeCallValue(output, value, 'result')
    } catch (error) {
      const isError = MosaikError.is(value, 'ERR_APPLICATION')
      return this.#fail(error, isError ? 'it returned its error, but must throw it: ' : 'its result is invalid: ')
    }
    this.#end(CALL_OK)
    this.#send(isStreaming ? 'end' : 'result', bytes)
  }

  #threw(thrown: unknown): void {
    const { id, error: codec } = this.owner.parts
    if (this.#stopped !== undefined) {
      this.owner.context.logger.debug('a cancelled call of function %s threw: %o', this.owner.parts.name, thrown)
      return this.#end(this.#stopped)
    }
    // An error with a `peer` is that of a further call, so it is not this run's own answer.
    if (!isErrorOf(id, thrown) || thrown.peer !== undefined) return this.#fail(thrown, '')
    let bytes: Uint8Array
    try {
      bytes = encodeCallValue(codec, thrown.value, 'error')
    } catch (error) {
      return this.#fail(error, 'the value of its error is invalid: ')
    }
    this.#end('ERR_APPLICATION')
    this.#send('error', bytes)
  }

  #fail(error: unknown, prefix: string): void {
    const { code } = FunctionCloseReasons.HandlerFailure
    this.owner.logFailure(this.#peerId, error)
    this.#end('ERR_HANDLER_FAILED')
    this.#link.frames.control({ type: 'failure', call: this.number, code, text: prefix + textOfThrown(error) })
    this.#link.forget(this)
  }

  #end(code: string): void {
    if (this.hasEnded) return
    const { clock, deadlines } = this.owner.context
    this.#call = this.#onStop = this.#wake = undefined
    deadlines.set(this, Infinity)
    this.owner.onEnded(this.#serial, code, clock.monotonic() - this.#startedAt, this.#peerId)
  }

  #send(type: ValueFrame['type'], bytes: Uint8Array): void {
    this.#unsent = type
    this.value = bytes
    if (this.hasEnded) this.#link.hold((this.heldBytes = bytes.length + ENDED_RUN_BYTES))
    this.#link.frames.send(this)
  }
}

function iteratorOf(results: unknown): AsyncIterator<unknown> {
  const iterable = results as Partial<AsyncIterable<unknown>> | null | undefined
  const iterator = iterable?.[Symbol.asyncIterator]?.()
  if (iterator !== undefined) return iterator
  throw new MosaikError(
    'ERR_INVALID_DATUM',
    'the implementation of a streaming function returned no async iterable; write it as async function*',
  )
}
