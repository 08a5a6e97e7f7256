/** Runs the work on a whole file on a thread of its own. */
import { once } from 'node:events'
// oxlint-disable-next-line no-restricted-imports -- in virtual time, the caller sets `mustBlock`
import { Worker } from 'node:worker_threads'
import { withoutContext } from '@mosaik/core/internal'

/** Size up to which the work on a file takes less time than the start of a thread. */
const AT_ONCE_BYTES = 2 ** 20

export interface ThreadOptions {
  readonly signal: AbortSignal
  /** Whether the caller runs in virtual time, and cannot wait for a thread. */
  readonly mustBlock?: boolean
}

export const needsThread = (bytes: number, { mustBlock = false }: ThreadOptions): boolean => !mustBlock && bytes > AT_ONCE_BYTES

/** Resolves with the first message of `program`, which is text, so that bundlers need not find a file. */
export async function onThread<Result>(program: string, workerData: object, signal: AbortSignal): Promise<Result> {
  const thread = withoutContext(() => new Worker(program, { eval: true, workerData, execArgv: [], env: { NODE_NO_WARNINGS: '1' } }))
  thread.on('error', () => {}) // `once` reports it, unless the caller has given up
  const [result] = (await once(thread, 'message', { signal }).finally(() => thread.unref())) as [Result]
  return result
}
