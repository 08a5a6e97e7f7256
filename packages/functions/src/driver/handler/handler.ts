import { MosaikError } from '@mosaik/core'
import type { CloseReason, Counter, Duration, FunctionId, Gauge, MetricsScope, PeerId } from '@mosaik/core'
import { bindContext, createAllowance, createClosing, metricsScope, onPolicyChange, warnOnce } from '@mosaik/core/internal'
import { drainTimeout, type HandlerSettings } from '../../config.ts'
import type { FunctionParts } from '../../define.ts'
import { CallTally } from '../../logic/tally.ts'
import type { CallStats, FunctionDescription, FunctionHandler } from '../../types.ts'
import { runningCall } from '../call-context.ts'
import { describeFunction, type FunctionsContext, textOfThrown } from '../context.ts'
import type { Implementation, RunOwner } from './run.ts'

/** Limits the warnings about failed calls of one handler. Further failures are logged at the level `debug`. */
const WARNINGS = { burst: 100, everyMs: 100 }

/** The callbacks through which a handler reaches the links of its node. */
export interface HandlerHost {
  /** Called when a call has ended, so that the handler has room for another. */
  onRoom(id: FunctionId): void
  /** Called when the handler begins to close. `done` resolves when it has closed. */
  onClose(handler: ServedFunction, done: Promise<void>): void
  stopRuns(handler: ServedFunction): void
  onPolicyChange(handler: ServedFunction): void
}

/** A function that this node serves: its implementation, its limits and its counts. */
export class ServedFunction implements FunctionHandler, RunOwner {
  readonly id: FunctionId
  readonly context: FunctionsContext
  readonly parts: FunctionParts
  readonly implementation: Implementation
  readonly inContext: RunOwner['inContext'] = bindContext((call, task) => runningCall.run(call, task))
  readonly settings: HandlerSettings
  readonly tally: CallTally = new CallTally()
  /** Removes the function from this node's entry. Idempotent. */
  readonly withdraw: () => void
  readonly #host: HandlerHost
  readonly #unsubscribe: () => void
  readonly #closing = createClosing()
  readonly #warnings = createAllowance(WARNINGS.burst, WARNINGS.everyMs)
  readonly #metrics: MetricsScope
  readonly #meters: Readonly<Record<'active' | 'inflight', Gauge> & Record<'accepted' | 'completed' | 'failed', Counter>>
  readonly #rejected = new Map<string, Counter>()
  /** Number of calls that have started. */
  #started = 0
  /** The waits of `untilEnded`, each with the serial of its last call and the number of its calls that still run. */
  readonly #waits: { readonly last: number; running: number; readonly resolve: () => void }[] = []

  constructor(
    context: FunctionsContext,
    parts: FunctionParts,
    implementation: Implementation,
    settings: HandlerSettings,
    host: HandlerHost,
  ) {
    this.id = parts.id
    this.context = context
    this.parts = parts
    this.implementation = implementation
    this.settings = settings
    this.#host = host
    if (context.discovery.advertiseFunction === undefined)
      throw new MosaikError(
        'ERR_INVALID_OPTION',
        'this discovery lacks advertiseFunction(); create it with createDiscovery of this release',
      )
    this.withdraw = context.discovery.advertiseFunction(parts.id)
    this.#unsubscribe = onPolicyChange(settings.rules.tickets, () => host.onPolicyChange(this))
    const labels = context.labelsOf(parts)
    const metrics = (this.#metrics = metricsScope(context.endpoint.metrics))
    this.#meters = {
      active: metrics.gauge('mosaik.functions.handlers.active', labels),
      inflight: metrics.gauge('mosaik.functions.calls.inflight', labels),
      accepted: metrics.counter('mosaik.functions.calls.accepted', labels),
      completed: metrics.counter('mosaik.functions.calls.completed', labels),
      failed: metrics.counter('mosaik.functions.calls.failed', labels),
    }
    this.#meters.active.add(1)
  }

  get stats(): CallStats {
    return this.tally.stats
  }

  /** Number of further calls that may start now. */
  get free(): number {
    return this.settings.concurrency - this.tally.inflight
  }

  onStarted(): number {
    this.tally.inflight++
    this.#meters.inflight.add(1)
    this.#meters.accepted.add()
    return ++this.#started
  }

  /** Resolves when the calls that are running now have ended or are cut off. Returns undefined if there are none. */
  untilEnded(): Promise<void> | undefined {
    const running = this.tally.inflight
    return running === 0 ? undefined : new Promise((resolve) => this.#waits.push({ last: this.#started, running, resolve }))
  }

  onRefused({ name }: CloseReason): void {
    this.tally.refused++
    const counter =
      this.#rejected.get(name) ??
      this.#metrics.counter('mosaik.functions.calls.rejected', { ...this.context.labelsOf(this.parts), reason: name })
    this.#rejected.set(name, counter)
    counter.add()
  }

  onEnded(serial: number, code: string, ms: number, caller: PeerId): void {
    const counter = this.tally.ended(code, ms, caller) ? this.#meters.completed : this.#meters.failed
    counter.add()
    this.#meters.inflight.add(-1)
    this.#host.onRoom(this.id)
    for (const wait of this.#waits) if (serial <= wait.last && --wait.running === 0) wait.resolve()
  }

  onAbandoned(): void {
    warnOnce(
      this.context.logger,
      `a cancelled call of function ${this.parts.name} has not ended, so its generator stays in memory until what it awaits is done; pass the call's signal to everything that the generator awaits`,
    )
  }

  logFailure(caller: PeerId, error: unknown): void {
    const { clock, logger } = this.context
    const now = clock.monotonic()
    const level = this.#warnings.nextAt() <= now ? 'warn' : 'debug'
    if (level === 'warn') this.#warnings.spend(now)
    logger[level]('function %s failed in a call from %s: %o', this.parts.name, caller, error)
  }

  describe(): FunctionDescription {
    const { concurrency } = this.settings
    return { ...describeFunction(this.parts), role: 'handler', isOnline: true, concurrency, ...this.tally.describe() }
  }

  close(options?: { timeout?: Duration }): Promise<void> {
    return this.#closing.run(async (done) => {
      this.withdraw()
      this.#meters.active.add(-1)
      this.#host.onClose(this, done)
      const timeoutMs = this.#timeoutOf(options)
      if (this.tally.inflight > 0) {
        const cancel = this.context.clock.after(timeoutMs, () => this.cutOff())
        await this.untilEnded()
        cancel()
      }
      this.#unsubscribe()
      this.#metrics.close()
    })
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  /** Stops the running calls of a closing handler, and lets `close` resolve without waiting for their implementations. */
  cutOff(): void {
    const { inflight } = this.tally
    if (inflight > 0)
      this.context.logger.warn(
        'function %s still has %d running calls at the timeout of close(), so they are cancelled; pass a longer timeout to close()',
        this.parts.name,
        inflight,
      )
    this.#host.stopRuns(this)
    for (const { resolve } of this.#waits) resolve()
  }

  /** An invalid timeout is only logged, because `close` never rejects. */
  #timeoutOf(options: { timeout?: Duration } | undefined): number {
    try {
      return drainTimeout(options)
    } catch (error) {
      this.context.logger.warn('function %s closes with the default timeout: %s', this.parts.name, textOfThrown(error))
      return drainTimeout(undefined)
    }
  }
}
