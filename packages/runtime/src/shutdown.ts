import type { Endpoint } from '@mosaik/core'
import { createClosing } from '@mosaik/core/internal'
import type { OpenLayers, StreamsLayer } from './layers.ts'

/** The timeout of a close that was given none, ms. It does not apply to the delivery of stream items. */
const DEFAULT_CLOSE_MS = 5_000
/** The end of a close's timeout that handlers do not get, so that the layers can close, ms. At most half of the timeout. */
export const CLOSE_RESERVE_MS = 1_000
/** Longest time that the groups get to hand over, ms. */
const MAX_HANDOVER_MS = 600_000
/** Time in which a work loop aborts its handlers after its timeout, ms. */
const ABORT_MS = 2
/** Time in which a member that was cut off unlocks its store, so that the next node can open it, ms. */
const RELEASE_MS = 100

export type InspectedLayers = OpenLayers & { readonly inspector: Disposable }

export interface ShutdownHooks {
  /** Returns true if a signal has asked the process to stop. */
  readonly isSignalled: () => boolean
  /** Called first. */
  readonly onBegun: () => void
  /** Called when the running handlers have finished. */
  readonly onDrained: () => void
  /** Called after the endpoint has closed. */
  readonly onClosed: (() => Promise<void>) | undefined
}

/** Closes a network: takes no new work, lets the running handlers finish, and closes the layers from the top down. */
export class Shutdown {
  readonly #layers: InspectedLayers
  readonly #hooks: ShutdownHooks
  readonly #endpoint: Endpoint
  readonly #closing = createClosing()
  /** Monotonic time by which the layers must have closed. Only stream items that consumers are still reading can postpone it. */
  #endsAt = Infinity
  /** Monotonic time at which the earliest timeout ends. It also limits the delivery of stream items. */
  #limit = Infinity
  #reserveMs = CLOSE_RESERVE_MS
  /** Functions that each adapt a running step to a new timeout. */
  readonly #onTimeout = new Set<() => void>()

  constructor(layers: InspectedLayers, hooks: ShutdownHooks) {
    this.#layers = layers
    this.#hooks = hooks
    this.#endpoint = layers.discovery.endpoint
  }

  /** The first call begins the shutdown. A later one can only shorten it. */
  close(timeoutMs: number | undefined): Promise<void> {
    if (timeoutMs !== undefined) this.#limitTo(timeoutMs)
    else if (!this.#closing.hasBegun) {
      this.#endsAt = this.#endpoint.clock.monotonic() + DEFAULT_CLOSE_MS
      if (this.#hooks.isSignalled()) this.#limit = this.#endsAt
    }
    return this.#closing.run(() => this.#run())
  }

  #limitTo(timeoutMs: number): void {
    const limit = this.#endpoint.clock.monotonic() + timeoutMs
    if (limit >= this.#limit) return
    this.#limit = limit
    this.#endsAt = Math.min(this.#endsAt, limit)
    this.#reserveMs = Math.min(timeoutMs / 2, CLOSE_RESERVE_MS)
    for (const adapt of this.#onTimeout) adapt()
  }

  async #run(): Promise<void> {
    const { discovery, streams, functions, groups, collections, inspector } = this.#layers
    const { onBegun, onDrained, onClosed } = this.#hooks
    onBegun()
    const calls = functions?.drain?.()
    if (calls !== undefined) {
      collections?.windDown?.(this.#leftForHandlers())
      await this.#atMost(this.#leftForHandlers, calls)
    }
    // Work loops end before anything closes. Otherwise a job would fail on what it uses, and lose an attempt.
    const loops = collections?.drain?.(this.#leftForHandlers())
    if (loops !== undefined) await this.#atMost(this.#leftUntilAborted, loops)

    inspector[Symbol.dispose]()
    const replies = functions?.close({ timeout: this.#leftForHandlers() })
    if (replies !== undefined && functions?.isUsed === true) await this.#atMost(this.#leftUntilAborted, replies)
    const leases = collections?.finish?.(0)
    if (leases !== undefined) await this.#atMost(() => this.#left() / 3, leases)
    onDrained()

    // The groups leave while the streams deliver, so that a slow consumer delays no handover. A layer that is late is cut off when
    // the endpoint closes.
    const delivered = streams && this.#closeStreams(streams)
    const closing = [replies, collections?.close()]
    const leaving = groups?.close({ timeout: Math.min(beforeGoodbye(this.#left()), MAX_HANDOVER_MS) })
    const groupsClosed = Promise.allSettled([leaving])
    const pending = [...closing, leaving].filter((work) => work !== undefined)
    await Promise.all([delivered, ...pending.map((work) => this.#atMost(this.#left, work))])
    for (const layer of [discovery, this.#endpoint]) await this.#atMost(this.#left, layer.close())
    await this.#atMost(() => RELEASE_MS, groupsClosed)
    if (onClosed !== undefined) await this.#atMost(() => Math.max(this.#left(), CLOSE_RESERVE_MS), onClosed())
  }

  /** Delivers the queued stream items. Unless the program gives a timeout, that lasts for as long as their consumers keep reading. */
  async #closeStreams(streams: StreamsLayer): Promise<void> {
    const { clock } = this.#endpoint
    const left = (): number => Math.max(1, this.#limit - clock.monotonic())
    const close = (): Promise<void> => streams.close({ timeout: beforeGoodbye(left()) })
    const shorten = (): void => void close()
    const beganAt = clock.monotonic()
    this.#onTimeout.add(shorten)
    await this.#atMost(left, close())
    this.#onTimeout.delete(shorten)
    // If the delivery has used up the time in which the node announces its departure, the node gets that time back.
    const now = clock.monotonic()
    this.#endsAt = Math.min(Math.max(this.#endsAt, now + Math.min(now - beganAt, CLOSE_RESERVE_MS)), this.#limit)
  }

  readonly #left = (): number => Math.max(1, this.#endsAt - this.#endpoint.clock.monotonic())

  readonly #leftForHandlers = (): number => Math.max(0, this.#endsAt - this.#reserveMs - this.#endpoint.clock.monotonic())

  readonly #leftUntilAborted = (): number => this.#leftForHandlers() + Math.max(ABORT_MS, Math.min(this.#left(), this.#reserveMs / 4))

  /**
   * Resolves when `work` settles or after `left()` ms, whichever is first. A new timeout makes it ask `left` again. A failure is only
   * logged, because closing must continue.
   */
  #atMost(left: () => number, work: Promise<unknown>): Promise<void> {
    const { clock, logger } = this.#endpoint
    const { promise, resolve } = Promise.withResolvers<void>()
    let cancel = (): void => {}
    const finish = (): void => {
      cancel()
      this.#onTimeout.delete(setTimer)
      resolve()
    }
    const setTimer = (): void => {
      const ms = left()
      cancel()
      if (ms !== Infinity) cancel = clock.after(ms, finish)
    }
    setTimer()
    this.#onTimeout.add(setTimer)
    work.catch((error: unknown) => logger.warn('error while closing the network: %o', error)).finally(finish)
    return promise
  }
}

/** Returns the part of `leftMs` that streams and groups get, so that the node can still notify its peers afterwards. */
function beforeGoodbye(leftMs: number): number {
  return leftMs - Math.min(leftMs / 5, CLOSE_RESERVE_MS)
}
