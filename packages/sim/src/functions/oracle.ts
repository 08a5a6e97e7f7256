import { type FaultLevel, MAX_CLOCK_DRIFT } from './plan.ts'
import type { CallAnswer, CallParty, CallRecord, CallScript, HandlerRecord, RunRecord } from './records.ts'
import type { FunctionsReporter } from './rules.ts'

/** The documented precision of deadlines, in ms. */
const PRECISION_MS = 250
/** The documented number of results by which a generator may be ahead of its reader. */
const WINDOW = 1024
/**
 * Time within which a handler must learn that a call has ended, in ms. After a fault, it may first have to notice a
 * lost connection.
 */
const CANCEL_MS: Readonly<Record<FaultLevel, number>> = { graceful: 1_000, kills: 10_000, chaos: 10_000 }
const NOT_RUN: readonly string[] = ['ERR_OFFLINE', 'ERR_BUSY']

type NewCall = Pick<CallRecord, 'plan' | 'caller' | 'key' | 'peer' | 'timeoutMs' | 'mustSucceed'>

/** What an implementation learns from its context. */
interface RunFacts {
  readonly caller: string
  readonly signal: AbortSignal
  readonly remaining: number
}

/** Judges the calls from what callers and implementations report. It imports nothing of the package that it judges. */
export class CallOracle {
  /** The calls that have not ended, and the runs that have not ended. */
  readonly pending: Set<CallRecord> = new Set()
  readonly running: Set<RunRecord> = new Set()
  /** Virtual time since which no fault has been in effect, or `Infinity` while one is. */
  calmSince = 0
  readonly #reporter: FunctionsReporter
  readonly #level: FaultLevel
  readonly #calls: CallRecord[] = []

  constructor(reporter: FunctionsReporter, level: FaultLevel) {
    this.#reporter = reporter
    this.#level = level
  }

  /** Records a call that is about to be made, and gives its script a number and `paddingBytes` of padding. */
  onCall(given: NewCall, steps: Omit<CallScript, 'call' | 'padding'>, paddingBytes: number): CallRecord {
    const { now } = this.#reporter
    const number = this.#calls.length
    const script = { ...steps, call: number, padding: new Uint8Array(Buffer.alloc(paddingBytes, `call ${number}, `)) }
    const dueAt = now + given.timeoutMs / (1 - MAX_CLOCK_DRIFT)
    const call = { ...given, script, startedAt: now, runs: [], dueAt, awaitedSince: now, received: 0, source: undefined, end: undefined }
    this.#calls.push(call)
    this.pending.add(call)
    this.#reporter.count('calls')
    if (given.key !== undefined) this.#reporter.count('keyed calls')
    return call
  }

  onRunStart(handler: HandlerRecord, script: CallScript, { caller, signal, remaining }: RunFacts): RunRecord {
    const reporter = this.#reporter
    const call = this.#calls[script.call] as CallRecord
    const { party } = handler
    const dueAt = reporter.now + remaining / (1 - MAX_CLOCK_DRIFT)
    const run = { call, number: call.runs.length, handler, signal, dueAt, produced: 0, isComplete: false }
    const starts = `${nameOfCall(call)} starts on ${party.name}`
    call.runs.push(run)
    this.running.add(run)
    if (run.number > 0) this.#checkRepeat(call)
    if (NOT_RUN.includes(call.end?.code ?? '')) reporter.violate('not-run-holds', `${starts} after it failed with ${call.end?.code}`)
    // A cancelled generator that does not end gives up its place.
    const cancelled = (): number => [...this.running].filter((each) => each.handler === handler && each.signal.aborted).length
    const excess = ++handler.running - call.plan.concurrency
    if (excess > 0 && !(call.plan.isStreaming && excess <= cancelled()))
      reporter.violate('concurrency-holds', `${starts} as run ${handler.running} of at most ${call.plan.concurrency}`)
    if (handler.isClosing && !(handler.isDraining && call.caller === party))
      reporter.violate('concurrency-holds', `${starts}, whose handler is closing`)
    if (caller !== call.caller.peerId || Buffer.compare(script.padding, call.script.padding) !== 0)
      reporter.violate('own-results', `${starts} with another input or caller`)
    if (remaining > call.timeoutMs + PRECISION_MS)
      reporter.violate('signals-abort', `${starts} with ${remaining} ms left of ${call.timeoutMs} ms`)
    if (call.peer !== undefined && call.peer !== party.peerId) reporter.violate('calls-find-their-node', `${starts}, not on its peer`)
    if (party === call.caller) reporter.count('local runs')
    return run
  }

  /** Records that a run produces its next result, and returns that result. */
  produce(run: RunRecord): CallAnswer {
    const { call } = run
    const index = run.produced++
    const ahead = run.produced - call.received
    if (ahead === WINDOW) this.#reporter.count('full windows')
    if (ahead > WINDOW) this.#reporter.violate('window-holds', `${nameOfCall(call)} has produced ${ahead} unread results`)
    return { call: call.script.call, run: run.number, index, padding: call.script.padding.subarray(0, index === 0 ? undefined : 0) }
  }

  onRunEnd(run: RunRecord): void {
    if (!this.running.delete(run)) return
    run.handler.running--
    if (run.signal.aborted) this.#reporter.count('aborted runs')
    if (run.handler.isClosing) this.#reporter.count(run.signal.aborted ? 'runs aborted during close' : 'runs drained by close')
  }

  /** Checks a result or the value of an application error, as the caller has received it. */
  onAnswer(call: CallRecord, answer: CallAnswer): void {
    const run = call.runs[answer.run]
    const padding = call.script.padding.subarray(0, answer.index === 0 ? undefined : 0)
    const got = (): string => `${nameOfCall(call)} received result ${answer.index} of run ${answer.run} of call ${answer.call}`
    if (answer.call !== call.script.call || answer.index >= (run?.produced ?? 0) || Buffer.compare(answer.padding, padding) !== 0)
      this.#reporter.violate('own-results', `${got()}, which none of its runs has produced`)
    if (answer.index !== call.received || (call.source ??= run) !== run)
      this.#reporter.violate('results-keep-order', `${got()} after ${call.received} results of run ${call.source?.number}`)
    if (padding.length > 0) this.#reporter.count('large values')
    call.received++
  }

  /** `code` is an error code, `return` or `cancelled`. `detail` describes the error. */
  onEnd(call: CallRecord, code: string, detail = ''): void {
    if (!this.pending.has(call)) return
    const reporter = this.#reporter
    const ended = `${nameOfCall(call)} ended with ${code} after ${Math.round(reporter.now - call.startedAt)} ms (${detail})`
    this.#checkDeadline(call)
    this.pending.delete(call)
    call.end = { at: reporter.now, code }
    if (code === 'cancelled') return reporter.count('cancelled calls')
    if (call.mustSucceed) reporter.count('calls that had to succeed')
    if (code === 'return' || code === 'ERR_APPLICATION' || code === 'ERR_HANDLER_FAILED') return this.#checkEnding(call, code, ended)
    if (NOT_RUN.includes(code) && call.runs.length > 0) reporter.violate('not-run-holds', `${ended}, but ran on ${placesOf(call)}`)
    if (call.mustSucceed) reporter.violate('no-call-fails', ended)
    if (code === 'ERR_OFFLINE' || code === 'ERR_BUSY' || code === 'ERR_TIMEOUT') {
      // A handler whose clock is fast may report the deadline early.
      const earliest = call.startedAt + call.timeoutMs / (1 + MAX_CLOCK_DRIFT) - PRECISION_MS
      if (reporter.now < earliest && earliest !== Infinity) reporter.violate('calls-end', `${ended}, but it had ${call.timeoutMs} ms`)
      reporter.count(code)
    } else if (code === 'ERR_UNKNOWN' || (code === 'ERR_CLOSED' && call.caller.state !== 'running')) {
      if (code === 'ERR_UNKNOWN' && call.received > 0) reporter.count('streams lost after a result')
      reporter.count(code)
    } else reporter.violate('no-surprises', ended)
  }

  /** Ends the calls and runs of a process that was killed. */
  onKill(party: CallParty): void {
    for (const run of this.running) if (run.handler.party === party && this.running.delete(run)) this.#reporter.count('runs killed')
    for (const call of this.pending)
      if (call.caller === party && this.pending.delete(call)) call.end = { at: this.#reporter.now, code: 'killed' }
  }

  /** Checks that a closed process has no call left, and no run whose signal has not aborted. */
  onClosed(party: CallParty): void {
    for (const run of this.running) {
      if (run.handler.party !== party) continue
      if (!run.signal.aborted) this.#reporter.violate('nothing-leaks', `${nameOfCall(run.call)} still runs on the closed ${party.name}`)
      this.onRunEnd(run)
    }
    for (const call of this.pending) {
      if (call.caller !== party) continue
      if (call.awaitedSince !== Infinity) this.#reporter.violate('nothing-leaks', `${nameOfCall(call)} has outlived its closed node`)
      this.onEnd(call, 'cancelled')
    }
  }

  /** Looks for calls and runs that are overdue. */
  tick(): void {
    const { now } = this.#reporter
    for (const call of this.pending) this.#checkDeadline(call)
    for (const { call, handler, signal, dueAt } of this.running) {
      const cancelledAt = Math.max(call.end?.at ?? Infinity, this.calmSince) + CANCEL_MS[this.#level]
      if (signal.aborted || now <= Math.max(Math.min(dueAt, cancelledAt), handler.party.awakeSince) + PRECISION_MS) continue
      const why = dueAt < cancelledAt ? 'its deadline has passed' : `the call has ended (${call.end?.code})`
      this.#reporter.violate('signals-abort', `the signal of ${nameOfCall(call)} on ${handler.party.name} has not aborted, although ${why}`)
    }
  }

  #checkDeadline(call: CallRecord): void {
    const late = this.#reporter.now - Math.max(call.dueAt, call.awaitedSince, call.caller.awakeSince)
    if (late > PRECISION_MS) this.#reporter.violate('calls-end', `${nameOfCall(call)} is overdue by ${Math.round(late)} ms`)
  }

  #checkRepeat(call: CallRecord): void {
    const reporter = this.#reporter
    const { plan, runs } = call
    const started = `${nameOfCall(call)} has started on ${placesOf(call)}`
    if (!plan.isIdempotent) return reporter.violate('at-most-once', started)
    const hedgeAfterMs = call.key === undefined && call.peer === undefined ? (plan.hedgeAfterMs ?? Infinity) : Infinity
    const mayBeHedge = (reporter.now - call.startedAt) * (1 + MAX_CLOCK_DRIFT) >= hedgeAfterMs
    if (runs.length > plan.attempts) reporter.violate('attempts-hold', `${started}, but attempts is ${plan.attempts}`)
    if (!mayBeHedge && this.#level === 'graceful') reporter.violate('attempts-hold', `${started}, although no handler was lost`)
    if (runs.length === plan.attempts) reporter.count('calls that used every attempt')
    reporter.count(mayBeHedge ? 'hedges' : 'repeated calls')
  }

  /** Checks an outcome that only an implementation can have caused. */
  #checkEnding(call: CallRecord, code: CallScript['ending'], ended: string): void {
    const { plan, script, runs, source, received } = call
    if (code !== script.ending || !(source?.isComplete ?? runs.some(({ isComplete }) => isComplete)))
      this.#reporter.violate('own-results', `${ended}, but none of its runs ended that way`)
    const expected = script.results + (code === 'ERR_APPLICATION' || (code === 'return' && !plan.isStreaming) ? 1 : 0)
    if (received !== expected) this.#reporter.violate('results-keep-order', `${ended} and ${received} of ${expected} values`)
    if (code !== 'return') this.#reporter.count(code)
    else if (plan.isStreaming) this.#reporter.count('complete streams')
  }
}

export function nameOfCall({ script, plan, caller }: CallRecord): string {
  return `call ${script.call} of ${plan.name} from ${caller.name}`
}

function placesOf({ runs }: CallRecord): string {
  return runs.map(({ handler }) => handler.party.name).join(' and ')
}
