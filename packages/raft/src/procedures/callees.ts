import { type CanonicalValue, type CloseReason, CloseReasons, MosaikError, type PeerId } from '@mosaik/core'
import { abortable } from '@mosaik/core/internal'
import type { PeerEntry } from '@mosaik/discovery'
import { type LinkTarget, ReplicaLink } from '../link/replica-link.ts'
import type { Callee, ProcedureHandler } from './types.ts'
import { type CalleeMessage, type CallerMessage, MAX_PROCEDURE_BYTES, MAX_PROCEDURE_CALLS } from '../link/procedure-wire.ts'

/**
 * A caller pings at the tick after a call, and gives up a member that is then silent for `SILENT_TICKS`. That exceeds the election
 * timeout, so the callers of a leader that is only blocked do not bring the same work to the other members.
 */
const TICK_MS = 250
const SILENT_TICKS = 10

function unanswered(why: string): Error {
  return new MosaikError('ERR_UNKNOWN', `the call of a procedure may or may not have run: ${why}`)
}

function assertCallFits(pending: number): void {
  if (pending >= MAX_PROCEDURE_CALLS)
    throw new MosaikError('ERR_BUSY', `${pending} calls of a procedure are pending; await some of them before making more`)
}

/** This node as its own callee. */
export class LocalCallee implements Callee {
  readonly peerId: PeerId
  readonly #handler: ProcedureHandler
  readonly #ending = new AbortController()
  readonly #running = new Set<AbortController>()

  constructor(peerId: PeerId, start: (ended: AbortSignal) => ProcedureHandler) {
    this.peerId = peerId
    this.#handler = start(this.#ending.signal)
  }

  async call(request: CanonicalValue, signal: AbortSignal): Promise<CanonicalValue> {
    this.#ending.signal.throwIfAborted()
    assertCallFits(this.#running.size)
    const running = new AbortController()
    this.#running.add(running)
    signal.addEventListener('abort', () => running.abort(signal.reason), { once: true })
    try {
      return await abortable(this.#handler(request, running.signal), running.signal)
    } finally {
      this.#running.delete(running)
    }
  }

  end(): void {
    const error = unanswered('this node no longer runs the procedure')
    for (const each of [...this.#running, this.#ending]) each.abort(error)
  }
}

/** A link to a member that may have the procedure. */
export class RemoteCallee implements Callee {
  readonly peerId: PeerId
  readonly ended: Promise<CloseReason>
  /** Resolves with whether the member has the procedure, or with undefined if it has not said so. */
  readonly hasProcedure: Promise<boolean | undefined>
  readonly #target: LinkTarget
  readonly #link: ReplicaLink<CallerMessage, CalleeMessage>
  readonly #isWatched: () => boolean
  readonly #calls = new Map<number, PromiseWithResolvers<CanonicalValue>>()
  #lastId = 0
  /** The id of the last call before the last ping. */
  #pingedId = 0
  #isAwaited = true
  #error: Error | undefined
  #cancelTick: (() => void) | undefined

  /** While `isWatched` returns true, another link judges the member's silence. */
  constructor(target: LinkTarget, entry: PeerEntry, name: string, isWatched: () => boolean) {
    const opened = Promise.withResolvers<boolean | undefined>()
    this.peerId = entry.peerId
    this.hasProcedure = opened.promise
    this.#target = target
    this.#isWatched = isWatched
    this.#link = new ReplicaLink(target, entry, {
      action: 'call',
      maxBytes: MAX_PROCEDURE_BYTES,
      welcomed: () => this.#link.send(['open', name]),
      receivedControl: () => (this.#isAwaited = false),
      received: (message: CalleeMessage) => {
        if (message[0] !== 'opened') return this.#settle(message)
        this.#isAwaited = false
        opened.resolve(message[1])
      },
    })
    this.ended = this.#link.ended
    void this.ended.then(({ name: reason, detail = reason }) => {
      opened.resolve(undefined)
      this.#error = unanswered(`the link to the replica ${this.peerId} has ended (${detail})`)
      this.#cancelTick?.()
      for (const call of this.#calls.values()) call.reject(this.#error)
      this.#calls.clear()
    })
    this.#tickLater()
  }

  async call(request: CanonicalValue, signal: AbortSignal): Promise<CanonicalValue> {
    if (this.#error !== undefined) throw this.#error
    assertCallFits(this.#calls.size)
    const [id, call] = [++this.#lastId, Promise.withResolvers<CanonicalValue>()]
    this.#link.send(['call', id, request])
    this.#calls.set(id, call)
    this.#tickLater()
    const cancel = (): void => {
      if (this.#calls.delete(id)) this.#link.send(['cancel', id])
      call.reject(signal.reason)
    }
    signal.addEventListener('abort', cancel, { once: true })
    return await call.promise
  }

  end(): void {
    this.#link.end({ ...CloseReasons.Cancelled, detail: 'the caller has left it' })
  }

  #settle([type, id, value]: Exclude<CalleeMessage, { 0: 'opened' }>): void {
    const call = this.#calls.get(id)
    this.#calls.delete(id)
    if (type === 'reply') call?.resolve(value)
    else if (value[0] === 'ERR_CLOSED' || value[0] === 'ERR_GROUP_FAILED')
      call?.reject(unanswered(`the replica ${this.peerId} has stopped`))
    else call?.reject(new MosaikError(value[0] as `ERR_${string}`, value[1]))
  }

  #tickLater(): void {
    this.#cancelTick ??= this.#target.peers.clock.after(TICK_MS, () => this.#tick())
  }

  #tick(): void {
    const link = this.#link
    this.#cancelTick = undefined
    if (!this.#isAwaited) {
      if (this.#calls.size === 0 || this.#pingedId === this.#lastId) return
      this.#pingedId = this.#lastId
      this.#isAwaited = true
      link.silentTicks = 0
      link.send(['ping'], true)
    } else if (++link.silentTicks >= SILENT_TICKS && !this.#isWatched())
      return link.end({ ...CloseReasons.Timeout, detail: 'it does not respond' })
    this.#tickLater()
  }
}
