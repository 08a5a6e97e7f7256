import { channel, type TracingChannel, tracingChannel } from 'node:diagnostics_channel'
import { type Job, MAX_METADATA } from '../logic/job.ts'
import type { JobTrace } from '../types.ts'
import type { LocalCopy } from '../../../host/local-copy.ts'
import { requestOf } from './attempt.ts'

type Queue = Pick<LocalCopy<unknown>, 'publicName' | 'warn'>

const addChannel = channel('mosaik.jobs.add')
const runChannel: TracingChannel<JobTrace, JobTrace> = tracingChannel('mosaik.jobs.run')
const warned = new WeakSet<Queue>()

/** Returns the metadata that subscribers give a new job, as `JobSpec.metadata` holds it. Tracing never fails an `add`. */
export function traceAdd(queue: Queue, id: string): string | null {
  if (!addChannel.hasSubscribers) return null
  const trace: JobTrace = { name: queue.publicName, id, attempt: 0, metadata: {} }
  addChannel.publish(trace)
  const fields = new URLSearchParams()
  for (const [name, value] of Object.entries(trace.metadata)) {
    fields.set(name, value)
    if (String(fields).length <= MAX_METADATA) continue
    fields.delete(name)
    if (!warned.has(queue))
      queue.warn("a job's metadata exceeds %d bytes, so its field %j is left out; shorten it. This is logged once", MAX_METADATA, name)
    warned.add(queue)
  }
  return String(fields) || null
}

/** Runs a job's handler. Subscribers do not see a postponement as an error. */
export function traceRun<T>({ publicName: name }: Queue, { id, attempt, spec }: Job, handler: (job: T) => unknown, argument: T): unknown {
  if (!runChannel.hasSubscribers) return handler(argument)
  const trace = { name, id, attempt, metadata: Object.fromEntries(new URLSearchParams(spec.metadata)) }
  let outcome: Promise<unknown>
  const run = (): Promise<unknown> =>
    (outcome = Promise.try(handler, argument)).catch((error: unknown) => {
      if (typeof requestOf(error) !== 'number') throw error
    })
  return runChannel.tracePromise(run, trace).then(() => outcome)
}
