import { type TracingChannel, tracingChannel } from 'node:diagnostics_channel'
import type { CollectionTrace } from '../types/collection.ts'
import type { LocalCopy } from './local-copy.ts'

/** Callers test `hasSubscribers` first, so that a call without a subscriber allocates nothing for its trace. */
export const callChannel: TracingChannel<CollectionTrace, CollectionTrace> = tracingChannel('mosaik.collections.call')

/** The methods whose commands have another name. */
const METHODS: Readonly<Record<string, string>> = { removeInterval: 'removeRange' }

/** Runs a program's call that leaves the process. `operation` is the name of its method or command. */
export function traceCall<R>(replica: LocalCopy<unknown>, operation: string, call: () => Promise<R>): Promise<R> {
  const trace = { name: replica.publicName, kind: replica.kind, operation: METHODS[operation] ?? operation.replace(/With$/, '') }
  return callChannel.tracePromise(call, trace)
}
