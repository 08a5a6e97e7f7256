import { type ByteStream, type CloseReason, CloseReasons, type FunctionId, idFromBytes } from '@mosaik/core'
import { YoungMap } from '@mosaik/core/internal'
import type { PeerEntry } from '@mosaik/discovery'
import { type FunctionFrame, type ProblemFrame, unexpectedFrame, type ValueFrame } from '../../wire/frames.ts'
import { EMPTY_BYTES } from '../../wire/values.ts'
import type { FunctionsContext } from '../context.ts'
import { FrameLink, type OutgoingValue } from '../frame-link.ts'

/** The id of a function that no node serves. */
const NO_FUNCTION = idFromBytes(new Uint8Array(32)) as FunctionId

/** One attempt to run a call on one handler. Unless it is cancelled, it ends with exactly one of its three callbacks. */
export interface CallAttempt extends OutgoingValue {
  link: OutboundCallLink | undefined
  /** The attempt's number on its link, or 0 while it has not been written. */
  number: number
  /** The entry of this node by which the handler judges the attempt. */
  entry: PeerEntry | undefined
  /** Receives each reply. If it throws, the link ends and the attempt counts as lost. */
  onReply(frame: ValueFrame | ProblemFrame): void
  /** Called if the attempt has provably not started. */
  onUnsent(): void
  /** Called if the link ended while the attempt may have been running. */
  onLost(why: string): void
}

export interface OutboundLinkEvents {
  onWelcome(link: OutboundCallLink): void
  /** Called when the handler's node has answered `probe`. */
  onAlive(link: OutboundCallLink): void
  onRoom(link: OutboundCallLink, id: FunctionId, free: number): void
  /** Called when the link takes no more calls, before its attempts learn of that. May be called twice. */
  onGone(link: OutboundCallLink, reason: CloseReason): void
}

/** The caller's end of a link. It numbers the calls, and knows which of them the handler may have started. */
export class OutboundCallLink {
  /** Resolves when the link has ended, and so have its attempts. */
  readonly closed: Promise<void>
  readonly #context: FunctionsContext
  readonly #events: OutboundLinkEvents
  readonly #frames: FrameLink
  readonly #written = new YoungMap<number, CallAttempt>()
  /** The attempts that wait because the link is congested. */
  readonly #queued = new Set<CallAttempt>()
  /** The functions for which the handler's node owes a report of room. */
  readonly #wanted = new Set<FunctionId>()
  #sentEntry: PeerEntry | undefined
  #lastCall = 0
  /** The number of the unanswered call of `probe`, if any. */
  #probe: number | undefined
  #usedAt: number
  #isWelcome = false
  #hasGoodbye = false

  constructor(context: FunctionsContext, stream: ByteStream, events: OutboundLinkEvents) {
    this.#context = context
    this.#events = events
    this.#frames = new FrameLink(context, stream)
    this.#usedAt = context.clock.monotonic()
    this.closed = this.#frames.link.closed.then((reason) => {
      this.#leave(reason, Infinity)
      for (const attempt of [...this.#written.values()]) if (this.#written.has(attempt.number)) attempt.onLost(reason.detail ?? reason.name)
    })
  }

  /** Time since the link last had a call, in ms. */
  get idleMs(): number {
    return this.#written.size + this.#queued.size > 0 ? 0 : this.#context.clock.monotonic() - this.#usedAt
  }

  get isProbing(): boolean {
    return this.#probe !== undefined
  }

  start(): void {
    this.#sendEntry()
    this.#frames.listen((frame) => this.#receive(frame))
  }

  send(attempt: CallAttempt): void {
    attempt.link = this
    this.#sendEntry()
    this.#frames.send(attempt)
    if (attempt.number === 0) this.#queued.add(attempt)
  }

  /** Gives an attempt its number, at the moment at which it is written. Numbers thus ascend on the wire. */
  register(attempt: CallAttempt): void {
    if (this.#queued.size > 0) this.#queued.delete(attempt)
    attempt.entry = this.#sentEntry
    this.#written.set((attempt.number = ++this.#lastCall), attempt)
  }

  /** Forgets an attempt that has ended at the monotonic time `now`. */
  release(attempt: CallAttempt, now: number): void {
    this.#usedAt = now
    if (attempt.number !== 0) this.#written.delete(attempt.number)
    else if (this.#queued.delete(attempt)) this.#frames.withdraw(attempt)
    this.#closeIfDone()
  }

  cancel({ number }: CallAttempt): void {
    if (number !== 0) this.#frames.control({ type: 'cancel', call: number })
  }

  credit({ number }: CallAttempt, items: number, bytes: number): void {
    this.#frames.control({ type: 'credit', call: number, items, bytes })
  }

  /** Tests the link with a call that the handler's node must refuse. Any other frame may have waited in a buffer. */
  probe(): void {
    this.#probe = ++this.#lastCall
    this.#frames.control({ type: 'call', call: this.#probe, id: NO_FUNCTION, remaining: 0, metadata: EMPTY_BYTES, value: EMPTY_BYTES })
  }

  want(id: FunctionId): void {
    if (this.#wanted.has(id)) return
    this.#wanted.add(id)
    this.#frames.control({ type: 'want', id })
  }

  async close(reason: CloseReason, timeoutMs?: number): Promise<void> {
    await this.#frames.link.close(reason, timeoutMs)
  }

  /** Sends this node's entry if it has changed. The handler thus never judges a call by an outdated entry. */
  #sendEntry(): void {
    const { discovery } = this.#context
    if (discovery.me === this.#sentEntry) return
    this.#sentEntry = discovery.me
    this.#frames.control({
      type: 'entry',
      isHidden: discovery.isHidden === true || discovery.isUnannounced === true,
      signed: discovery.exportMe(),
    })
  }

  #receive(frame: FunctionFrame): void {
    if ('load' in frame || 'code' in frame) {
      if (frame.call > this.#lastCall) throw unexpectedFrame(frame)
      if (frame.call !== this.#probe) return this.#written.get(frame.call)?.onReply(frame)
      this.#probe = undefined
      this.#events.onAlive(this)
    } else if (frame.type === 'welcome' && !this.#isWelcome) {
      this.#isWelcome = true
      this.#events.onWelcome(this)
    } else if (frame.type === 'room' && frame.free > 0) {
      this.#wanted.delete(frame.id)
      this.#events.onRoom(this, frame.id, frame.free)
    } else if (frame.type === 'goodbye' && !this.#hasGoodbye) {
      this.#leave(CloseReasons.GracefulShutdown, frame.call)
      this.#hasGoodbye = true
      this.#closeIfDone()
    } else throw unexpectedFrame(frame)
  }

  /** Stops using the link, and returns the attempts that were not written or have a number above `lastAccepted`. */
  #leave(reason: CloseReason, lastAccepted: number): void {
    this.#events.onGone(this, reason)
    for (const attempt of [...this.#written.values()])
      if (attempt.number > lastAccepted && this.#written.has(attempt.number)) attempt.onUnsent()
    for (const attempt of this.#queued) attempt.onUnsent()
  }

  /** After a goodbye, closes the link once its last call has ended. */
  #closeIfDone(): void {
    if (this.#hasGoodbye && this.#written.size === 0) void this.close(CloseReasons.Success)
  }
}
