import { type Counter, type FunctionId, type Histogram, type MetricsScope, MosaikError, type PeerId, sleep } from '@mosaik/core'
import { type AbortTracker, closedError, deadline, metricsScope, onPolicyChange } from '@mosaik/core/internal'
import type { PeerRoster } from '@mosaik/discovery'
import type { CallerSettings } from '../../config.ts'
import type { FunctionParts } from '../../define.ts'
import { CALL_ABORTED, CallTally } from '../../logic/tally.ts'
import type { FunctionsContext } from '../context.ts'
import { type CallOwner, type CallRequest, type CallSink, OutgoingCall } from './call.ts'
import type { HandlerNode } from './handler-node.ts'
import { type CallRoute, CallRoutes, type RouteEvents } from './routes.ts'

/** Maximum number of a node's pending calls, and maximum size of their inputs. Further calls fail with `ERR_OFFLINE`. */
const MAX_PENDING = { calls: 65_536, bytes: 256 * 1024 * 1024 }
/** The codes with which a call can fail before it starts. Any other error is the reason of its signal. */
const START_ERRORS = new Set(['ERR_INVALID_DATUM', 'ERR_INVALID_OPTION', 'ERR_TOO_LARGE', 'ERR_OFFLINE', 'ERR_CLOSED'])
/** Upper bounds of the buckets of `mosaik.functions.calls.duration`, in seconds. */
const DURATION_BUCKETS = [0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30]
/** Interval at which `untilCatalog` asks discovery, ms. Discovery has no event for the end of its first dials and its first search. */
const CATALOG_POLL_MS = 20

/** What all callers of a node share. */
export interface DispatcherHost {
  readonly context: FunctionsContext
  /** The node's default timeout, in ms. */
  readonly timeout: number
  readonly aborts: AbortTracker<OutgoingCall>
  readonly roster: PeerRoster
  readonly pending: { calls: number; bytes: number }
  readonly local: { readonly isClosing: boolean; isDraining(id: FunctionId): boolean }
  nodeOf(peerId: PeerId): HandlerNode
}

/** Keeps the pending calls of one caller, and passes the waiting ones to handlers as these become available. */
export class CallDispatcher implements CallOwner, RouteEvents {
  readonly context: FunctionsContext
  readonly parts: FunctionParts
  readonly settings: CallerSettings
  readonly routes: CallRoutes
  readonly tally: CallTally = new CallTally()
  readonly patience: number
  readonly #host: DispatcherHost
  /** All pending calls. Each call's `index` is its position here. */
  readonly #calls: OutgoingCall[] = []
  /** The waiting calls that any handler may take. */
  readonly #unpinned = new Set<OutgoingCall>()
  /** The waiting calls that only one handler may take, by that handler. The key is undefined while it is missing. */
  readonly #pinned = new Map<CallRoute | undefined, Set<OutgoingCall>>()
  readonly #metrics: MetricsScope
  readonly #attempts: Counter
  readonly #durations = new Map<string, Histogram>()
  readonly #unsubscribe: () => void
  #isClosed = false

  constructor(host: DispatcherHost, parts: FunctionParts, settings: CallerSettings) {
    const { context } = host
    this.context = context
    this.parts = parts
    this.settings = settings
    this.patience = host.timeout
    this.#host = host
    this.routes = new CallRoutes(context, parts.id, settings, (peerId) => host.nodeOf(peerId), this)
    this.#metrics = metricsScope(context.endpoint.metrics)
    this.#attempts = this.#metrics.counter('mosaik.functions.calls.attempts', context.labelsOf(parts))
    this.#unsubscribe = onPolicyChange(settings.rules.tickets, () => {
      this.routes.review()
      for (const call of [...this.#calls]) call.onPolicyChange()
    })
  }

  get hasWaiting(): boolean {
    return [this.#unpinned, ...this.#pinned.values()].some(({ size }) => size > 0)
  }

  get isDraining(): boolean {
    return this.#host.local.isDraining(this.parts.id)
  }

  get isClosing(): boolean {
    return this.#host.local.isClosing
  }

  assertOpen(): void {
    if (this.#isClosed) throw closedError(`the caller of function ${this.parts.name}`)
  }

  /**
   * Waits until a new node knows the handlers of its network, or has found that it is alone. Rejects with `ERR_OFFLINE` after
   * `timeout` ms, or with the signal's reason.
   */
  async untilCatalog(timeout: number, signal: AbortSignal): Promise<void> {
    const { clock, discovery } = this.context
    const poll = async (within: AbortSignal): Promise<void> => {
      while (discovery.awaitsCatalog === true) await sleep(clock, CATALOG_POLL_MS, { signal: within })
    }
    const late = (): Error =>
      new MosaikError(
        'ERR_OFFLINE',
        `function ${this.parts.name} was not called, because this node was still looking for its peers after ${Math.round(timeout)} ms; pass a longer timeout to callAll, and check the bootstrap addresses`,
      )
    await deadline(clock, timeout, poll, late, { signal })
    this.#host.roster.refresh()
  }

  /** Starts a call. Throws `ERR_CLOSED`, `ERR_OFFLINE` or the signal's reason if it cannot start. */
  start(request: CallRequest, sink: CallSink): OutgoingCall {
    const { pending, aborts } = this.#host
    this.assertOpen()
    request.signal?.throwIfAborted()
    if (pending.calls >= MAX_PENDING.calls || pending.bytes >= MAX_PENDING.bytes)
      throw new MosaikError(
        'ERR_OFFLINE',
        `function ${this.parts.name} was not called, because ${pending.calls} calls with ${pending.bytes} bytes of input are pending on this node; await some of them first`,
      )
    const call = new OutgoingCall(this, request, sink)
    if (request.signal !== undefined) aborts.add(request.signal, call)
    pending.calls++
    pending.bytes += request.input.length + request.metadata.length
    this.tally.inflight++
    call.index = this.#calls.push(call) - 1
    call.seek(call.startedAt)
    return call
  }

  /** Counts a call that failed before it could start. */
  onRejected(error: unknown): void {
    this.tally.inflight++
    this.#count(MosaikError.is(error) && START_ERRORS.has(error.code) ? error.code : CALL_ABORTED, 0, undefined)
  }

  dispatch(call: OutgoingCall): void {
    if (this.#place(call)) return
    if (call.peer !== undefined) this.routes.onAwaited(call.peer)
    const route = this.routes.pinned(call)
    if (route === undefined && call.peer === undefined && call.keyHash === undefined) call.queue = this.#unpinned
    else this.#pinned.set(route, (call.queue = this.#pinned.get(route) ?? new Set()))
    call.queue.add(call)
  }

  onChange(): void {
    const waiting = [this.#unpinned, ...this.#pinned.values()].flatMap((queue) => [...queue])
    this.#unpinned.clear()
    this.#pinned.clear()
    for (const call of waiting.sort((a, b) => a.startedAt - b.startedAt)) {
      if (call.queue === undefined) continue // the call has ended meanwhile
      call.queue = undefined
      this.dispatch(call)
    }
  }

  /** Sends queued calls to `route`, oldest first, until it is full. */
  onOpen(route: CallRoute): void {
    while (route.isOpen) {
      const [pinned] = this.#pinned.get(route) ?? []
      const [unpinned] = this.#unpinned
      const oldest = [pinned, unpinned].filter((call) => call !== undefined).sort((a, b) => a.startedAt - b.startedAt)
      if (!oldest.some((call) => this.#place(call))) return
    }
  }

  onWritten(): void {
    this.#attempts.add()
  }

  onEnded(call: OutgoingCall, code: string, ms: number): void {
    const { pending, aborts } = this.#host
    const { signal, input, metadata } = call.request
    if (signal !== undefined) aborts.release(signal, call)
    pending.calls--
    pending.bytes -= input.length + metadata.length
    const last = this.#calls.pop() as OutgoingCall
    if (last !== call) this.#calls[(last.index = call.index)] = last
    leaveQueue(call)
    this.#count(code, ms, call.tried)
  }

  close(): void {
    this.#isClosed = true
    this.#unsubscribe()
    const message = `the caller of function ${this.parts.name} was closed; the call may or may not have run`
    for (const call of [...this.#calls]) call.fail('ERR_CLOSED', message)
    this.routes.close()
    this.#metrics.close()
  }

  /** Starts the call on a handler. Returns false if no handler can take it now. */
  #place(call: OutgoingCall): boolean {
    const { signal } = call.request
    if (signal?.aborted === true) {
      call.abort(signal.reason) // the abort has not been reported yet
      return true
    }
    const route = this.routes.choose(call)
    if (route === undefined) return false
    leaveQueue(call)
    call.startOn(route)
    return true
  }

  #count(code: string, ms: number, peer: PeerId | undefined): void {
    this.tally.ended(code, ms, peer)
    let durations = this.#durations.get(code)
    if (durations === undefined) {
      durations = this.#metrics.histogram(
        'mosaik.functions.calls.duration',
        { ...this.context.labelsOf(this.parts), code },
        DURATION_BUCKETS,
      )
      this.#durations.set(code, durations)
    }
    durations.observe(ms / 1000)
  }
}

function leaveQueue(call: OutgoingCall): void {
  call.queue?.delete(call)
  call.queue = undefined
}
