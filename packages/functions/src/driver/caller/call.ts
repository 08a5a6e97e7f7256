import { type CloseReason, CloseReasons, MosaikError, type PeerId } from '@mosaik/core'
import type { Waiter } from '@mosaik/core/internal'
import type { PeerEntry } from '@mosaik/discovery'
import { sameContent } from '@mosaik/discovery/internal'
import type { CallerSettings } from '../../config.ts'
import { applicationError, type FunctionParts } from '../../define.ts'
import { CALL_ABORTED, CALL_OK, type CallTally } from '../../logic/tally.ts'
import type { CallError } from '../../types.ts'
import { type FunctionFrame, type ProblemFrame, unexpectedFrame, type ValueFrame } from '../../wire/frames.ts'
import { FunctionCloseReasons, INVALID_INPUT, MAX_TIMEOUT_MS } from '../../wire/protocol.ts'
import { currentCall, type OpenCallTrace } from '../call-context.ts'
import { type FunctionsContext, textOfThrown } from '../context.ts'
import type { DueCall } from '../deadlines.ts'
import type { CallAttempt, OutboundCallLink } from './outbound-link.ts'
import type { CallRoute, CallRoutes, RouteWish } from './routes.ts'

/** Shortest time in ms after which a call looks again for a handler to hedge on, if it found none. */
const MIN_HEDGE_RETRY_MS = 50

const ADD_ROOM = 'add handlers, or raise their concurrency'

/** Receives the outcome of a call. */
export interface CallSink {
  resolve(value: unknown): void
  reject(error: unknown): void
  /** Receives a result of a streaming call, with its encoded size. Throws if the handler has exceeded its credit. */
  item?(value: unknown, bytes: number): void
}

/** A validated and encoded call. */
export interface CallRequest {
  readonly input: Uint8Array
  readonly metadata: Uint8Array
  readonly signal: AbortSignal | undefined
  readonly peer: PeerId | undefined
  readonly keyHash: number | undefined
  /** Time limit in ms. It is `Infinity` for a streaming call that has none. */
  readonly timeout: number
  readonly trace: OpenCallTrace | undefined
}

/** The caller of a call. */
export interface CallOwner {
  readonly context: FunctionsContext
  readonly parts: FunctionParts
  readonly settings: CallerSettings
  readonly routes: CallRoutes
  readonly tally: CallTally
  /** Time in ms for which a call without a deadline waits for a handler. */
  readonly patience: number
  /** Sends the call to a handler, or makes it wait for one. */
  dispatch(call: OutgoingCall): void
  onWritten(): void
  onEnded(call: OutgoingCall, code: string, ms: number): void
}

/**
 * One call, from its start to its outcome. It either waits for a handler, or has attempts under way. Only hedging makes
 * that more than one attempt.
 */
export class OutgoingCall implements DueCall, RouteWish, Waiter<OutgoingCall> {
  readonly owner: CallOwner
  readonly request: CallRequest
  readonly peer: PeerId | undefined
  readonly keyHash: number | undefined
  readonly isNested: boolean = currentCall() !== undefined
  readonly startedAt: number
  readonly deadline: number
  dueAt: number = Infinity
  slot = -1
  earlier: OutgoingCall | undefined
  later: OutgoingCall | undefined
  /** Position in the caller's list of pending calls. */
  index = -1
  /** The queue in which the call waits for a handler, if any. */
  queue: Set<OutgoingCall> | undefined
  /** The last handler that was tried. */
  tried: PeerId | undefined
  readonly #sink: CallSink
  readonly #attempts: Attempt[] = []
  /** Number of attempts that were lost, and may therefore have run. */
  #lost = 0
  #denials: Set<CloseReason> | undefined
  #hasItems = false
  #hasEnded = false

  constructor(owner: CallOwner, request: CallRequest, sink: CallSink) {
    this.owner = owner
    this.request = request
    this.peer = request.peer
    this.keyHash = request.keyHash
    this.#sink = sink
    this.startedAt = owner.context.clock.monotonic()
    this.deadline = this.startedAt + request.timeout
  }

  /** Looks for a handler. A call does that at its start, and whenever it has no attempt left under way. */
  seek(now: number): void {
    const { context, patience } = this.owner
    if (now >= this.deadline) return this.#expire(now)
    if (this.deadline !== Infinity) context.deadlines.set(this, this.deadline)
    else if (this.slot < 0) context.deadlines.set(this, now + patience)
    this.owner.dispatch(this)
  }

  avoids(route: CallRoute): boolean {
    if (route.denial !== undefined && this.#denials?.has(route.denial) === true) return true
    return this.#attempts.length > 0 && this.#attempts.some((attempt) => attempt.route.peerId === route.peerId)
  }

  startOn(route: CallRoute): void {
    const attempt = new Attempt(this, route)
    this.#attempts.push(attempt)
    this.#note(route.peerId)
    this.#scheduleHedge(0)
    route.load.inflight++
    route.node.send(attempt)
    route.spend()
  }

  onDue(now: number): void {
    const { routes, parts, context } = this.owner
    if (now >= this.deadline) return this.#expire(now)
    // A streaming call is due before its deadline only if it has none, and has waited for a handler long enough.
    if (parts.isStreaming) return this.#attempts.some(({ number }) => number !== 0) ? undefined : this.#expire(now)
    context.deadlines.set(this, this.deadline)
    if (!this.#mayHedge) return
    const route = routes.choose(this)
    if (route !== undefined) this.startOn(route)
    else this.#scheduleHedge(MIN_HEDGE_RETRY_MS)
  }

  /** Ends the call because its signal has aborted, or because its reader has left. */
  abort(reason: unknown): void {
    if (this.#end(CALL_ABORTED, this.owner.context.clock.monotonic())) this.#sink.reject(reason)
  }

  /** Cancels a streaming call whose further results the application does not want. That is not a failure. */
  leave(): void {
    if (this.#end(CALL_ABORTED, this.owner.context.clock.monotonic())) this.#sink.resolve(undefined)
  }

  fail(code: string, message: string, detail?: { readonly value?: unknown; readonly cause?: unknown }): void {
    const peer = this.tried
    const error: CallError = new MosaikError(code as `ERR_${string}`, message, { ...detail, ...(peer !== undefined && { peer }) })
    if (this.#end(code, this.owner.context.clock.monotonic())) this.#sink.reject(error)
  }

  /** Tells the handler that the application has read streamed results. */
  credit(items: number, bytes: number): void {
    const [attempt] = this.#attempts
    attempt?.link?.credit(attempt, items, bytes)
  }

  onReply(attempt: Attempt, frame: ValueFrame | ProblemFrame): void {
    const { signal } = this.request
    if (signal?.aborted === true) return this.abort(signal.reason) // the abort has not been reported yet
    const now = this.owner.context.clock.monotonic()
    this.#note(attempt.route.peerId)
    if ('load' in frame) this.#onValue(attempt, frame, now)
    else if (frame.type === 'failure') this.#onFailure(attempt, frame, now)
    else this.#onRefusal(attempt, frame, now)
  }

  onUnsent(attempt: Attempt): void {
    if (this.#hasItems) return this.onLost(attempt, 'the handler said that it had not accepted the call, although it had sent results')
    const now = this.owner.context.clock.monotonic()
    if (this.#release(attempt, now)) this.#carryOn(now)
  }

  onLost(attempt: Attempt, why: string): void {
    const { context, settings, parts } = this.owner
    const now = context.clock.monotonic()
    if (!this.#release(attempt, now)) return
    this.#lost++
    if (this.#attempts.length > 0 || now >= this.deadline || (this.#lost < settings.attempts && !this.#hasItems)) return this.#carryOn(now)
    this.#note(attempt.route.peerId)
    this.fail('ERR_UNKNOWN', `the handler of function ${parts.name} on ${this.tried} was lost (${why}); the call may or may not have run`)
  }

  /** Cancels the attempts on handlers whose tickets no longer pass. */
  onPolicyChange(): void {
    for (const attempt of [...this.#attempts]) {
      const { check, entry, node, peerId } = attempt.route
      const refusal = check.ticketRefusal(this.owner.context.entryOf(peerId) ?? entry)
      if (refusal === undefined || !this.#attempts.includes(attempt)) continue
      node.cancel(attempt)
      if (attempt.number === 0) this.onUnsent(attempt)
      else this.onLost(attempt, `this caller no longer admits the handler: ${refusal}`)
    }
  }

  #onValue(attempt: Attempt, frame: ValueFrame, now: number): void {
    const { parts } = this.owner
    const { route } = attempt
    if (frame.type !== 'error' && (frame.type === 'result') === parts.isStreaming) throw unexpectedFrame(frame)
    let value: unknown
    try {
      if (frame.type !== 'end') value = (frame.type === 'error' ? parts.error : parts.output).decode(frame.value)
    } catch (cause) {
      // The link reuses the frame's bytes, so the error must not keep a view of them.
      if (MosaikError.is(cause) && cause.datum === frame.value) Object.assign(cause, { datum: frame.value.slice() })
      const what = frame.type === 'error' ? 'an error' : 'a result'
      const message = `function ${parts.name} on ${route.peerId} sent ${what} that does not match this node's type: ${textOfThrown(cause)}`
      route.load.failed(now - attempt.sentAt)
      return this.fail('ERR_HANDLER_FAILED', message, { cause })
    }
    if (frame.type !== 'item') this.#release(attempt, now)
    if (!this.#hasItems) route.load.replied(now - attempt.sentAt, frame.load)
    if (frame.type === 'item') {
      this.#hasItems = true
      this.#sink.item?.(value, frame.value.length)
    } else if (frame.type !== 'error') {
      if (this.#end(CALL_OK, now)) this.#sink.resolve(value)
    } else if (this.#end('ERR_APPLICATION', now)) this.#sink.reject(applicationError(parts, value, route.peerId))
    route.pardon()
  }

  #onFailure(attempt: Attempt, frame: ProblemFrame, now: number): void {
    const { route } = attempt
    if (frame.code === CloseReasons.GracefulShutdown.code || frame.code === FunctionCloseReasons.NotAllowed.code)
      return this.onLost(attempt, frame.text)
    // A failure after the deadline is usually its consequence, for example the timeout of a further call.
    if (frame.code === CloseReasons.Timeout.code || now >= this.deadline) return this.#expire(now)
    this.#release(attempt, now)
    route.load.failed(now - attempt.sentAt)
    this.fail('ERR_HANDLER_FAILED', `function ${this.owner.parts.name} failed on ${route.peerId}: ${frame.text}`)
  }

  #onRefusal(attempt: Attempt, frame: ProblemFrame, now: number): void {
    const { NoCapacity, NotAllowed, FunctionNotFound } = FunctionCloseReasons
    const { route } = attempt
    const { code, text } = frame
    if (this.#hasItems || ![NoCapacity, NotAllowed, FunctionNotFound, INVALID_INPUT].some((reason) => reason.code === code))
      throw unexpectedFrame(frame)
    this.owner.tally.refused++
    this.#release(attempt, now)
    if (code === INVALID_INPUT.code) route.load.failed(now - attempt.sentAt)
    if (code === NoCapacity.code) route.onFull(text)
    else if (code === FunctionNotFound.code) route.onWithdrawn()
    else if (code === NotAllowed.code) {
      // A refusal counts only for the entry that the handler saw. If this node has changed since, the call tries again.
      if (attempt.isOutdated) return this.#carryOn(now)
      this.#denials = (this.#denials ?? new Set()).add((route.denial ??= { ...NotAllowed, detail: text }))
      route.retryLater()
    } else if (this.#attempts.length === 0) {
      const refused = `the handler of function ${this.owner.parts.name} on ${route.peerId} rejected the input: ${text}`
      if (this.#lost === 0) return this.fail('ERR_INVALID_DATUM', refused)
      return this.fail('ERR_UNKNOWN', `${refused}; the call may have run on an earlier handler, which was lost`)
    }
    this.#carryOn(now)
  }

  /** Continues after an attempt has ended without an outcome. */
  #carryOn(now: number): void {
    if (this.#hasEnded) return
    if (this.#attempts.length === 0) this.seek(now)
    else this.#scheduleHedge(MIN_HEDGE_RETRY_MS)
  }

  get #mayHedge(): boolean {
    const { settings, parts } = this.owner
    if (parts.isStreaming || this.peer !== undefined || this.keyHash !== undefined) return false
    return this.#attempts.length > 0 && this.#attempts.length + this.#lost < settings.attempts
  }

  #scheduleHedge(atLeastMs: number): void {
    const { context, settings } = this.owner
    if (settings.hedgeAfter === undefined || !this.#mayHedge) return
    context.deadlines.set(this, Math.min(context.clock.monotonic() + Math.max(settings.hedgeAfter, atLeastMs), this.deadline))
  }

  #expire(now: number): void {
    const { parts, routes } = this.owner
    const after = `after ${Math.round(now - this.startedAt)} ms`
    if (this.#lost > 0 || this.#attempts.some(({ number }) => number !== 0))
      return this.fail('ERR_TIMEOUT', `the call of function ${parts.name} on ${this.tried} timed out ${after}; it may or may not have run`)
    const refusal = routes.refusalFor(this, this.tried)
    if (refusal === undefined)
      return this.fail('ERR_OFFLINE', `function ${parts.name} was not reached ${after}: ${routes.whyOffline(this)}`)
    const { peer, reason: value } = refusal
    this.#note(peer)
    if (value.code === FunctionCloseReasons.NoCapacity.code)
      this.fail('ERR_BUSY', `function ${parts.name} was still busy ${after}; ${value.detail ?? ADD_ROOM}`, { value })
    else
      this.fail('ERR_NOT_ALLOWED', `the handler of function ${parts.name} on ${peer} does not admit this node: ${value.detail}`, { value })
  }

  #note(peer: PeerId): void {
    this.tried = peer
    if (this.request.trace !== undefined) this.request.trace.peer = peer
  }

  /** Forgets an attempt. Returns false if it had ended already. */
  #release(attempt: Attempt, now: number): boolean {
    const at = this.#attempts.indexOf(attempt)
    if (at < 0) return false
    const last = this.#attempts.pop() as Attempt
    if (last !== attempt) this.#attempts[at] = last
    attempt.route.load.inflight--
    attempt.link?.release(attempt, now)
    return true
  }

  /** Cancels the remaining attempts. Returns false if the call had ended already. */
  #end(code: string, now: number): boolean {
    if (this.#hasEnded) return false
    this.#hasEnded = true
    while (this.#attempts.length > 0) {
      const attempt = this.#attempts[0] as Attempt
      attempt.route.node.cancel(attempt)
      this.#release(attempt, now)
      if (attempt.number !== 0 && !this.#hasItems) attempt.route.load.unanswered(now - attempt.sentAt)
    }
    this.owner.context.deadlines.set(this, Infinity)
    this.owner.onEnded(this, code, now - this.startedAt)
    return true
  }
}

class Attempt implements CallAttempt {
  readonly route: CallRoute
  readonly value: Uint8Array
  link: OutboundCallLink | undefined
  number = 0
  entry: PeerEntry | undefined
  sentAt = 0
  readonly #call: OutgoingCall

  constructor(call: OutgoingCall, route: CallRoute) {
    this.#call = call
    this.route = route
    this.value = call.request.input
  }

  /** Whether this node's entry has changed since the attempt was sent. */
  get isOutdated(): boolean {
    return !sameContent(this.entry as PeerEntry, this.#call.owner.context.discovery.me)
  }

  frame(last: Uint8Array): FunctionFrame {
    const { owner, request, deadline } = this.#call
    this.link?.register(this)
    this.sentAt = owner.context.clock.monotonic()
    owner.onWritten()
    const remaining = deadline === Infinity ? 0 : Math.min(Math.max(1, Math.ceil(deadline - this.sentAt)), MAX_TIMEOUT_MS)
    return { type: 'call', call: this.number, id: owner.parts.id, remaining, metadata: request.metadata, value: last }
  }

  onReply(frame: ValueFrame | ProblemFrame): void {
    this.#call.onReply(this, frame)
  }

  onUnsent(): void {
    this.#call.onUnsent(this)
  }

  onLost(why: string): void {
    this.#call.onLost(this, why)
  }
}
