import { type ByteStream, type CloseReason, CloseReasons, type FunctionId, type PeerId } from '@mosaik/core'
import { backoff, localPair, withoutContext } from '@mosaik/core/internal'
import { FUNCTIONS_PROTOCOL } from '../../wire/protocol.ts'
import { type FunctionsContext, textOfThrown } from '../context.ts'
import { type CallAttempt, OutboundCallLink, type OutboundLinkEvents } from './outbound-link.ts'

/** Time in ms for which calls wait for a link to open. After that, other handlers may take them. */
const PATIENCE_MS = 500
/** A link closes once it has had no call for this long, in ms. */
const IDLE_MS = 60_000
/** The pauses before attempts to open a link again, in ms. */
const PAUSES = { initial: 50, factor: 2, max: 5_000, jitter: 0.5 }
/** The pauses start again from the shortest one if the lost link had lasted this long, in ms. */
const STABLE_MS = 2_000
/** Interval at which a node with an open link notes that its process runs, in ms. */
const AWAKE_MS = 1_000
/** After a longer gap between two such notes, in ms, the process has slept, and the peer may have closed the connection. */
const SLEPT_MS = 2_000

/**
 * - `idle`: there is no link, and the next call opens one.
 * - `opening`: a link is being opened, or tested after a sleep or a long idle time, and calls wait for it.
 * - `open`: the link takes calls.
 * - `doubtful`: the link is slow to open, or is being replaced after a loss. It takes no calls.
 * - `down`: the last attempt to open a link failed, or the node said goodbye. Its handlers are not eligible.
 */
type LinkState = 'idle' | 'opening' | 'open' | 'doubtful' | 'down'

/** A caller that has a handler on a certain node. */
export interface HandlerNodeUser {
  /** Called when the link has been opened or lost, which voids whatever the handler said on an earlier link. */
  onLinkChange(): void
  /** Whether the handler has refused a call, and nothing has happened since that would change its answer. */
  readonly isRefused: boolean
  /** Whether the caller has calls that wait for a handler. */
  readonly hasWaiting: boolean
  /** Whether the caller has needed this node while its link was down. */
  readonly wasMissed: boolean
  readonly id: FunctionId
  /** Sends up to `free` waiting calls, and returns the number of places that are left. */
  onRoom(free: number): number
}

/** What all `HandlerNode`s of a node share. */
export interface HandlerNodeHost {
  readonly context: FunctionsContext
  /** All links that have not ended, including draining links, which accept no new calls. */
  readonly links: Set<OutboundCallLink>
  readonly local: { accept(stream: ByteStream): void }
  forget(node: HandlerNode): void
}

/** A node whose functions this node may call. Opens the link to it on demand, and replaces a link that was lost. */
export class HandlerNode implements OutboundLinkEvents {
  readonly peerId: PeerId
  /** Why the last link failed, for error messages. */
  problem: string | undefined
  readonly #host: HandlerNodeHost
  readonly #users = new Set<HandlerNodeUser>()
  /** The attempts that wait for the link to open. */
  readonly #early = new Set<CallAttempt>()
  #state: LinkState = 'idle'
  #link: OutboundCallLink | undefined
  #dial: AbortController | undefined
  #pauses: Generator<number, never, void> | undefined
  #openedAt = 0
  /** Time until which the process has run without a sleep, by the wall clock, because only that includes a system's sleep. */
  #awakeAt = 0
  /** Whether no recent call has needed the link, which is open only to hold the connection. */
  #isSpare = false
  #cancelTimer = (): void => {}

  constructor(host: HandlerNodeHost, peerId: PeerId) {
    this.#host = host
    this.peerId = peerId
  }

  get takesCalls(): boolean {
    return this.#state !== 'doubtful' && this.#state !== 'down'
  }

  get isDown(): boolean {
    return this.#state === 'down'
  }

  use(user: HandlerNodeUser): void {
    this.#users.add(user)
  }

  release(user: HandlerNodeUser): void {
    this.#users.delete(user)
    this.#forgetIfUnused()
  }

  send(attempt: CallAttempt): void {
    if (this.#state === 'open' && !this.#isSpare && !this.#hasSlept) return this.#link?.send(attempt)
    this.#early.add(attempt)
    if (this.#state === 'open') this.#probe()
    else this.prepare()
    this.#isSpare = false
  }

  /** Opens the link, unless there is one or it has failed. */
  prepare(): void {
    if (this.#state !== 'idle') return
    this.#isSpare = true
    this.#state = 'opening'
    this.#after(PATIENCE_MS, () => this.#enter('doubtful'))
    this.#open()
  }

  cancel(attempt: CallAttempt): void {
    if (attempt.link === undefined) this.#early.delete(attempt)
    else attempt.link.cancel(attempt)
  }

  /** Asks the node to report when the function has room. */
  want(id: FunctionId): void {
    if (this.#state === 'open') this.#link?.want(id)
  }

  /** Skips the pause before the next attempt to open a link, because the node has shown a sign of life. */
  retryNow(): void {
    if (this.takesCalls || this.#dial !== undefined || this.#link !== undefined) return
    this.#cancelTimer()
    this.#open()
  }

  close(): void {
    this.#cancelTimer()
    this.#dial?.abort()
    this.#link = undefined
    this.#host.forget(this)
  }

  onWelcome(link: OutboundCallLink): void {
    if (link !== this.#link) return
    this.#openedAt = this.#host.context.clock.monotonic()
    if (this.#hasSlept) link.probe()
    else this.onAlive(link)
  }

  onAlive(link: OutboundCallLink): void {
    if (link !== this.#link) return
    this.problem = undefined
    this.#awakeAt = this.#host.context.clock.now()
    this.#after(AWAKE_MS, () => this.#closeIfIdle(link))
    for (const attempt of this.#takeEarly()) link.send(attempt)
    this.#enter('open')
  }

  /** Shares the free places among the callers of the function. A caller that has had its turn goes to the back. */
  onRoom(link: OutboundCallLink, id: FunctionId, free: number): void {
    if (link !== this.#link) return
    let left = free
    for (const user of [...this.#users].filter((each) => each.id === id && each.isRefused)) {
      if (left === 0) return link.want(id)
      if (this.#users.delete(user)) this.#users.add(user)
      left = user.onRoom(left)
    }
  }

  onGone(link: OutboundCallLink, reason: CloseReason): void {
    if (link !== this.#link) return
    const isGoodbye = reason.code === CloseReasons.GracefulShutdown.code
    // The loss of a spare link says nothing about the next call, unless this node has had to ask for the connection.
    if (this.#state === 'open' && this.#isSpare && !isGoodbye && !this.#wasMissed) return this.#rest()
    const wasOpen = this.#state === 'open' || link.isProbing
    if (wasOpen && this.#host.context.clock.monotonic() - this.#openedAt >= STABLE_MS) this.#pauses = undefined
    this.#fail(wasOpen && !isGoodbye ? 'doubtful' : 'down', reason.detail ?? reason.name)
  }

  get #hasSlept(): boolean {
    return this.#host.context.clock.now() - this.#awakeAt > SLEPT_MS
  }

  get #wasMissed(): boolean {
    return this.#users.values().some(({ wasMissed }) => wasMissed)
  }

  /** Whether an idle link stays open. Without it, the peer would release a connection that this node may be unable to dial. */
  get #isKept(): boolean {
    return this.#wasMissed && this.#host.context.endpoint.connection?.(this.peerId)?.direction !== 'outbound'
  }

  /** Holds calls back until the link has proved to work. A call that is written to a dead link would have an unknown outcome. */
  #probe(): void {
    this.#state = 'opening'
    this.#after(PATIENCE_MS, () => this.#enter('doubtful'))
    this.#link?.probe()
  }

  #open(): void {
    const dial = (this.#dial = new AbortController())
    void withoutContext(() => this.#connect(dial.signal))
  }

  async #connect(signal: AbortSignal): Promise<void> {
    const { context, links } = this.#host
    let stream: ByteStream
    try {
      stream = await this.#stream(signal)
    } catch (error) {
      this.#dial = undefined
      if (!signal.aborted) this.#fail('down', textOfThrown(error))
      return
    }
    this.#dial = undefined
    if (signal.aborted) return stream.abort()
    const link = (this.#link = new OutboundCallLink(context, stream, this))
    links.add(link)
    void link.closed.then(() => links.delete(link))
    this.#awakeAt = context.clock.now()
    link.start()
  }

  async #stream(signal: AbortSignal): Promise<ByteStream> {
    const { context } = this.#host
    const { endpoint, clock } = context
    if (this.peerId !== endpoint.id) {
      endpoint.learn(this.peerId, context.entryOf(this.peerId)?.addresses ?? [])
      return endpoint.open(this.peerId, FUNCTIONS_PROTOCOL, { signal })
    }
    const { dialer, acceptor } = localPair(endpoint.id, FUNCTIONS_PROTOCOL, clock)
    this.#host.local.accept(acceptor)
    return dialer
  }

  #fail(state: 'doubtful' | 'down', problem: string): void {
    const { logger, prng } = this.#host.context
    logger.debug('the link to the functions of %s is not available: %s', this.peerId, problem)
    this.problem = problem
    this.#link = undefined
    this.#after((this.#pauses ??= backoff(PAUSES, prng)).next().value, () => this.#open())
    this.#enter(state)
  }

  #enter(state: LinkState): void {
    if (state !== this.#state) {
      this.#state = state
      const early = this.#takeEarly()
      for (const user of [...this.#users]) user.onLinkChange()
      for (const attempt of early) attempt.onUnsent()
    }
    this.#forgetIfUnused()
  }

  #closeIfIdle(link: OutboundCallLink): void {
    if (!this.#hasSlept) this.#awakeAt = this.#host.context.clock.now()
    // Calls that wait after a refusal need the link, because the handler reports its room there.
    const isAwaited = [...this.#users].some((user) => user.isRefused && user.hasWaiting)
    const left = isAwaited ? IDLE_MS : IDLE_MS - link.idleMs
    if (left > 0) return this.#after(Math.min(left, AWAKE_MS), () => this.#closeIfIdle(link))
    this.#isSpare = true
    if (this.#isKept) return this.#after(AWAKE_MS, () => this.#closeIfIdle(link))
    this.#rest()
    void link.close(CloseReasons.Success)
  }

  #rest(): void {
    this.#cancelTimer()
    this.#link = undefined
    this.#enter('idle')
  }

  /** An open link is kept without users, because the next caller may need it. */
  #forgetIfUnused(): void {
    if (this.#users.size > 0 || this.#state === 'open' || this.#link?.isProbing === true || this.#early.size > 0) return
    void this.#link?.close(CloseReasons.Cancelled)
    this.close()
  }

  #takeEarly(): CallAttempt[] {
    const early = [...this.#early]
    this.#early.clear()
    return early
  }

  #after(ms: number, task: () => void): void {
    this.#cancelTimer()
    this.#cancelTimer = this.#host.context.clock.after(ms, task)
  }
}
