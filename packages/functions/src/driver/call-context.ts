import { AsyncLocalStorage } from 'node:async_hooks'
import { type TracingChannel, tracingChannel } from 'node:diagnostics_channel'
import type { Clock, Logger, PeerId } from '@mosaik/core'
import { perProcess, warnOnce } from '@mosaik/core/internal'
import type { PeerView } from '@mosaik/discovery'
import type { CallContext, CallTrace } from '../types.ts'
import { MAX_METADATA_BYTES } from '../wire/protocol.ts'
import { metadataBytes } from '../wire/values.ts'

/** The W3C trace fields. Only these pass from a call to further calls, because other fields may hold secrets. */
const TRACE_FIELDS = ['traceparent', 'tracestate', 'baggage']

type Metadata = Readonly<Record<string, string>> | undefined

export type OpenCallTrace = CallTrace & { peer?: PeerId }
export const callChannel: TracingChannel<CallTrace, CallTrace> = tracingChannel('mosaik.functions.call')
export const serveChannel: TracingChannel<CallTrace, CallTrace> = tracingChannel('mosaik.functions.serve')

export const runningCall: AsyncLocalStorage<CallContext | undefined> = perProcess('running call', () => new AsyncLocalStorage())
const contextOfSignal = new WeakMap<AbortSignal, CallContext>()

/**
 * Returns the call whose implementation is running. It also works after an `await`, and in the functions that the
 * implementation calls. Returns undefined outside an implementation.
 */
export function currentCall(): CallContext | undefined {
  return runningCall.getStore()
}

/** Adds the trace fields of the running call, if any, to the metadata of a further call. */
export function withTraceFields(given: Metadata): Metadata {
  const outer = currentCall()?.metadata
  let metadata = given
  if (outer !== undefined) for (const name of TRACE_FIELDS) if (outer[name] !== undefined) metadata = { [name]: outer[name], ...metadata }
  return metadata
}

/** Leaves out the largest fields that tracing has added to the caller's `own`, until all fit. Tracing never fails a call. */
export function withFittingTrace(own: Metadata, traced: Metadata, logger: Logger): Metadata {
  if (traced === own || traced === undefined || metadataBytes(Object.entries(traced).flat()) <= MAX_METADATA_BYTES) return traced
  const added = Object.entries(traced).filter(([name, value]) => value !== own?.[name])
  const [largest] = added.sort((a, b) => metadataBytes(b) - metadataBytes(a))[0] ?? []
  if (largest === undefined) return traced
  warnOnce(
    logger,
    `a call's metadata exceeds ${MAX_METADATA_BYTES} bytes, so the field ${JSON.stringify(largest)} of its trace is left out`,
  )
  const { [largest]: _, ...rest } = traced
  return withFittingTrace(own, own?.[largest] === undefined ? rest : { ...rest, [largest]: own[largest] }, logger)
}

/** If `signal` belongs to an implementation, returns the time in ms until its deadline. Otherwise returns `Infinity`. */
export function inheritedTimeout(signal: AbortSignal | undefined): number {
  return signal === undefined ? Infinity : (contextOfSignal.get(signal)?.remaining ?? Infinity)
}

/** The context that an implementation receives. Its signal is created at first use, because that costs as much as a call. */
export class RunContext implements CallContext {
  readonly caller: PeerView
  readonly metadata: Record<string, string>
  readonly #clock: Clock
  readonly #deadline: number
  #controller: AbortController | undefined

  constructor(caller: PeerView, metadata: Record<string, string>, clock: Clock, deadline: number) {
    this.caller = caller
    this.metadata = metadata
    this.#clock = clock
    this.#deadline = deadline
  }

  static abort(context: RunContext, reason: Error): void {
    context.#control().abort(reason)
  }

  get signal(): AbortSignal {
    return this.#control().signal
  }

  get remaining(): number {
    return Math.max(0, this.#deadline - this.#clock.monotonic())
  }

  #control(): AbortController {
    if (this.#controller === undefined) contextOfSignal.set((this.#controller = new AbortController()).signal, this)
    return this.#controller
  }
}
