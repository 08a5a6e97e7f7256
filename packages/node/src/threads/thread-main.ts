/** The entry point of the threads of `inThreads`. It loads nothing else of Mosaik, so that a thread starts quickly. */
import { inspect } from 'node:util'
import { serialize } from 'node:v8'
import { type MessagePort, receiveMessageOnPort } from 'node:worker_threads'
import type { RunningJob } from '@mosaik/collections'
import type { Duration } from '@mosaik/core'
import { type PackedThrown, packThrown, unpackThrown } from './thrown.ts'

export interface ThreadTask extends Pick<RunningJob<unknown>, 'id' | 'data' | 'attempt'> {
  readonly url: string
  /** Receives the reason when the job's signal aborts. */
  readonly aborts: MessagePort
  /** The latest progress, or NaN. It is shared memory, so that a tight loop cannot flood the node with messages. */
  readonly progress: Float64Array
  /** Shared flag that is 1 once a thread has taken the task. */
  readonly started: Uint8Array
}

export type ThreadOutcome =
  | { readonly type: 'returned'; readonly result: Uint8Array }
  | { readonly type: 'threw' | 'fatal'; readonly thrown: PackedThrown }
  | { readonly type: 'postponed'; readonly duration: Duration }

const fatals = new WeakSet<object>()
const postponements = new WeakMap<object, Duration>()

export async function runThreadTask(task: ThreadTask | undefined): Promise<ThreadOutcome | undefined> {
  if (task === undefined) return undefined
  const { aborts } = task
  const controller = new AbortController()
  task.started[0] = 1
  if (receiveMessageOnPort(aborts) !== undefined) process.exit()
  aborts.once('message', (reason: PackedThrown) => controller.abort(unpackThrown(reason)))
  const outcome = await outcomeOf(task, controller.signal)
  if (controller.signal.aborted) process.exit() // This ends only the thread, with whatever the handler has left running.
  aborts.close()
  return outcome
}

async function outcomeOf(task: ThreadTask, signal: AbortSignal): Promise<ThreadOutcome> {
  try {
    const handler = await load(task.url)
    signal.throwIfAborted()
    return { type: 'returned', result: serialized(await handler(jobOf(task, signal))) }
  } catch (error) {
    if (postponements.has(error as object)) return { type: 'postponed', duration: postponements.get(error as object) as Duration }
    return { type: fatals.has(error as object) ? 'fatal' : 'threw', thrown: packThrown(error) }
  }
}

async function load(url: string): Promise<(job: RunningJob<unknown>) => unknown> {
  const { default: exported } = (await import(url).catch((cause: unknown) => {
    throw coded('ERR_INVALID_OPTION', `the module ${url} of inThreads cannot be loaded`, { cause })
  })) as { default?: { default?: unknown } }
  // A module that was compiled to CommonJS has its default export one level deeper.
  const handler = typeof exported === 'function' ? exported : exported?.default
  if (typeof handler === 'function') return handler as never
  throw coded('ERR_INVALID_OPTION', `the default export of ${url} is not a function; write \`export default (job) => …\``)
}

function jobOf({ id, data, attempt, progress }: ThreadTask, signal: AbortSignal): RunningJob<unknown> {
  return {
    id,
    data,
    attempt,
    signal,
    fatal,
    progress(value) {
      if (!Number.isFinite(value)) throw coded('ERR_INVALID_OPTION', `progress is ${inspect(value)}; it must be a finite number`)
      progress[0] = value
    },
    postpone(duration) {
      const error = new Error('the job asks to be postponed; its handler must throw this error')
      postponements.set(error, duration)
      return error
    },
  }
}

function serialized(result: unknown): Uint8Array {
  try {
    return serialize(result)
  } catch (error) {
    // Another attempt would repeat the handler's effects, and then fail in the same way.
    throw fatal(`the handler's result cannot be stored: ${(error as Error).message}`)
  }
}

function fatal(message: string): Error {
  const error = coded('ERR_JOB_FAILED', message)
  fatals.add(error)
  return error
}

/** Returns an error that `MosaikError.is` accepts. */
function coded(code: string, message: string, options?: ErrorOptions): Error {
  return Object.assign(new Error(message, options), { name: 'MosaikError', code })
}
