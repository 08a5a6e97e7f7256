import { format } from 'node:util'
import type { Clock, Endpoint, Logger, PeerId } from '@mosaik/core'
import { defineFunction, defineStreamingFunction, MosaikError, networkOn } from '@mosaik/node'
import type {
  CallContext,
  FunctionCaller,
  FunctionDef,
  FunctionHandler,
  Network,
  StreamingCaller,
  StreamingFunctionDef,
} from '@mosaik/node'
import { nameOfCall } from './oracle.ts'
import { type FunctionPlan, INNER_FUNCTION, type ServiceMachinePlan } from './plan.ts'
import type { CallAnswer, CallParty, CallRecord, CallScript, HandlerRecord, RunRecord } from './records.ts'
import type { FunctionsRun } from './run.ts'

/** The default timeout of `Network.close`, in ms. */
const CLOSE_MS = 5_000
/** The default timeout of a call, in ms. */
export const DEFAULT_CALL_MS = 30_000

type Plain = FunctionDef<CallScript, CallAnswer, CallAnswer>
type Streaming = StreamingFunctionDef<CallScript, CallAnswer, CallAnswer>

/** How the caller of a call behaves. */
export interface CallManner {
  readonly signal?: AbortSignal
  /** The `timeout` option. Default: none. */
  readonly timeout?: number
  /** Time for which the reader of a stream is busy after the first result, in ms. */
  readonly stallMs?: number
  /** Number of results after which the reader of a stream leaves its loop. */
  readonly leavesAfter?: number
}

/** One process of the simulated service. It serves and calls all functions, and reports what it sees to the oracle. */
export class ServiceProcess implements CallParty {
  readonly name: string
  readonly peerId: PeerId
  readonly machine: ServiceMachinePlan
  readonly endpoint: Endpoint
  readonly addresses: readonly string[]
  state: CallParty['state'] = 'running'
  awakeSince = 0
  readonly callers: Map<FunctionPlan, FunctionCaller<CallScript, CallAnswer> | StreamingCaller<CallScript, CallAnswer>> = new Map()
  readonly handlers: Map<FunctionPlan, { readonly handle: FunctionHandler; readonly record: HandlerRecord }> = new Map()
  readonly #run: FunctionsRun
  /** Starts a timer of the application. It stops with the process, but is not counted in `#timers`. */
  readonly #after: Clock['after']
  /** The pending timers of the library. */
  readonly #timers = new Set<{ readonly ms: number; readonly task: () => void }>()
  #network: Network | undefined

  constructor(run: FunctionsRun, machine: ServiceMachinePlan, endpoint: Endpoint, name: string) {
    this.name = name
    this.peerId = endpoint.id
    this.machine = machine
    this.endpoint = endpoint
    this.addresses = endpoint.addresses
    this.#run = run
    this.#after = endpoint.clock.after
    endpoint.clock.after = (ms, task) => {
      const timer = { ms, task }
      this.#timers.add(timer)
      const cancel = this.#after(ms, () => (this.#timers.delete(timer), task()))
      return () => (this.#timers.delete(timer), cancel())
    }
  }

  get network(): Network {
    return this.#network as Network
  }

  async start(bootstrap: readonly string[]): Promise<void> {
    this.#network = await networkOn(this.endpoint, { discovery: { bootstrap } })
    for (const plan of [...this.#run.plan.functions, INNER_FUNCTION]) {
      const { isIdempotent, attempts, hedgeAfterMs } = plan
      const options = { ...(isIdempotent && { attempts }), ...(hedgeAfterMs !== undefined && { hedgeAfter: hedgeAfterMs }) }
      this.callers.set(plan, this.network.functions.caller(definitionOf(plan) as Plain, options))
      if (this.machine.serves) this.serve(plan)
    }
  }

  serve(plan: FunctionPlan): void {
    const { functions } = this.network
    const record = { party: this, running: 0, isClosing: false, isDraining: false }
    const options = { concurrency: plan.concurrency }
    const handle = plan.isStreaming
      ? functions.serve(definitionOf(plan) as Streaming, (script, context) => this.#generate(record, script, context), options)
      : functions.serve(definitionOf(plan) as Plain, (script, context) => this.#answer(record, script, context), options)
    this.handlers.set(plan, { handle, record })
  }

  /** Closes the handler of one function. */
  async withdraw(plan: FunctionPlan): Promise<void> {
    const handler = this.handlers.get(plan)
    this.#retire(plan)
    await handler?.handle.close()
  }

  async close(): Promise<void> {
    const run = this.#run
    const dueAt = run.now + CLOSE_MS
    run.log(`close ${this.name}`)
    this.state = 'closing'
    for (const { record } of this.handlers.values()) record.isDraining = true
    for (const plan of this.handlers.keys()) this.#retire(plan)
    await this.network.close()
    await run.pass(50) // lets the rejections of the last calls arrive
    if (this.state !== 'closing') return
    this.state = 'closed'
    run.oracle.onClosed(this)
    if (run.now > Math.max(dueAt, this.awakeSince) + 250) run.violate('nothing-leaks', `${this.name} closed ${run.now - dueAt} ms late`)
    for (const { ms, task } of this.#timers) run.violate('nothing-leaks', `the closed ${this.name} has a timer of ${ms} ms: ${task}`)
  }

  kill(): void {
    this.#run.log(`kill ${this.name}`)
    this.#run.count('kills')
    this.state = 'killed'
    this.#run.oracle.onKill(this)
    this.#run.world.vanish(this.endpoint)
  }

  /**
   * Waits on this process's clock, so that a pause delays the caller and a kill stops it. Resolves early at an abort.
   */
  sleep(ms: number, signal?: AbortSignal): Promise<void> {
    return new Promise((resolve) => {
      if (signal?.aborted === true) return resolve()
      const cancel = this.#after(ms, resolve)
      signal?.addEventListener('abort', () => (cancel(), resolve()))
    })
  }

  /** Makes a call, and resolves when the oracle has been told its outcome. */
  async call(call: CallRecord, manner: CallManner): Promise<void> {
    const { oracle, detail } = this.#run
    const { key, peer, plan, script } = call
    const { signal, timeout } = manner
    const options = { ...(key && { key }), ...(peer && { peer: peer as PeerId }), ...(signal && { signal }), ...(timeout && { timeout }) }
    let [code, message] = ['return', '']
    detail?.(`${nameOfCall(call)} begins`)
    try {
      const outcome = this.callers.get(plan)?.call(script, options) as Promise<CallAnswer> | AsyncIterable<CallAnswer>
      if (Symbol.asyncIterator in outcome) code = await this.#read(call, outcome, manner)
      else oracle.onAnswer(call, await outcome)
    } catch (error) {
      if (definitionOf(plan).isError(error)) oracle.onAnswer(call, error.value)
      code = error === signal?.reason ? 'cancelled' : MosaikError.is(error) ? error.code : 'an error without a code'
      message = String(error)
    }
    detail?.(`${nameOfCall(call)} ends: ${code} ${message}`)
    oracle.onEnd(call, code, message)
  }

  async #read(call: CallRecord, results: AsyncIterable<CallAnswer>, { stallMs, leavesAfter }: CallManner): Promise<string> {
    for await (const result of results) {
      this.#run.oracle.onAnswer(call, result)
      if (call.received === leavesAfter) return 'cancelled'
      if (call.received > 1 || stallMs === undefined) continue
      call.awaitedSince = Infinity
      await this.sleep(stallMs)
      call.awaitedSince = this.#run.now
    }
    return 'return'
  }

  async #answer(handler: HandlerRecord, script: CallScript, context: CallContext): Promise<CallAnswer> {
    const run = this.#begin(handler, script, context)
    try {
      await this.#work(run, context)
      return this.#run.oracle.produce(run)
    } finally {
      this.#run.oracle.onRunEnd(run)
    }
  }

  async *#generate(handler: HandlerRecord, script: CallScript, context: CallContext): AsyncGenerator<CallAnswer> {
    const run = this.#begin(handler, script, context)
    try {
      while (run.produced < script.results) yield this.#run.oracle.produce(run)
      await this.#work(run, context)
    } finally {
      this.#run.oracle.onRunEnd(run)
    }
  }

  #begin(handler: HandlerRecord, script: CallScript, { caller, signal, remaining }: CallContext): RunRecord {
    this.#run.detail?.(`call ${script.call} starts on ${this.name}`)
    return this.#run.oracle.onRunStart(handler, script, { caller: caller.peerId, signal, remaining })
  }

  /** Follows the script of a run, and throws if the script says so. */
  async #work(run: RunRecord, context: CallContext): Promise<void> {
    const { script, plan } = run.call
    if (script.isNested) await this.#callInner(context)
    if (script.workMs > 0) await this.sleep(script.workMs, script.ignoresSignal ? undefined : context.signal)
    if (!script.ignoresSignal) context.signal.throwIfAborted()
    run.isComplete = true
    if (script.ending === 'ERR_APPLICATION') throw definitionOf(plan).error(this.#run.oracle.produce(run))
    if (script.ending === 'ERR_HANDLER_FAILED') throw new Error('the script of this call says that it fails')
  }

  /** Makes a call that inherits the deadline and the cancellation of a run. */
  #callInner({ signal, remaining }: CallContext): Promise<void> {
    const run = this.#run
    const [timeoutMs, mustSucceed] = [Math.min(remaining, DEFAULT_CALL_MS), run.plan.level === 'graceful']
    const call = run.oracle.onCall(
      { plan: INNER_FUNCTION, caller: this, key: undefined, peer: undefined, timeoutMs, mustSucceed },
      { workMs: 100, ignoresSignal: false, isNested: false, results: 0, ending: 'return' },
      0,
    )
    run.count('nested calls')
    signal.addEventListener('abort', () => (call.dueAt = Math.min(call.dueAt, run.now)))
    return this.call(call, { signal })
  }

  #retire(plan: FunctionPlan): void {
    const handler = this.handlers.get(plan)
    if (handler === undefined) return
    this.handlers.delete(plan)
    this.#run.count('refusals', handler.handle.stats.refused)
    handler.record.isClosing = true
  }
}

/** Returns a logger for the processes of one machine. An error in the log is a violation. */
export function serviceLogger(run: FunctionsRun, label: string): Logger {
  const show = (...args: unknown[]): void => run.detail?.(`${label}: ${format(...args)}`)
  return { debug: show, info: show, warn: show, error: (...args: unknown[]) => run.surprise(`${label} logged: ${format(...args)}`) }
}

const definitions = new WeakMap<FunctionPlan, Plain | Streaming>()

function definitionOf(plan: FunctionPlan): Plain | Streaming {
  const define = plan.isStreaming ? defineStreamingFunction : defineFunction
  return definitions.getOrInsertComputed(plan, () =>
    define<CallScript, CallAnswer, CallAnswer>(plan.name, {}, { idempotent: plan.isIdempotent }),
  )
}
