/** A signal that asks a process to stop, and its arrival on the monotonic clock, in ms. */
export interface StopRequest {
  readonly signal: 'SIGINT' | 'SIGTERM'
  readonly at: number
}

const SIGNALS = ['SIGINT', 'SIGTERM'] as const
const SAME_WITHIN_MS = 300

/** Whether `next` is a copy of `first`. A runner such as pnpm forwards to its script a signal that the terminal has sent to both. */
export function isRepeatedSignal(first: StopRequest, next: StopRequest): boolean {
  return next.signal === first.signal && next.at - first.at < SAME_WITHIN_MS
}

/** Signals belong to the process, so all nodes in it share one handler, and the process exits after the last task. */
const tasks = new Set<(willExit: boolean) => Promise<void>>()
let first: StopRequest | undefined

/**
 * Runs `task` at the first SIGINT or SIGTERM. When all such tasks have ended, the process exits, unless the program has its own
 * listener for that signal; `willExit` says which. A task that rejects sets the exit code to 1. A second signal ends the process at once, with code 1.
 * Returns a function that removes the task.
 */
export function onStopSignal(task: (willExit: boolean) => Promise<void>): () => void {
  // The handler runs first, so that it can still count listeners that were added with `once`.
  if (tasks.size === 0 && first === undefined) for (const signal of SIGNALS) process.prependListener(signal, stop)
  tasks.add(task)
  return () => {
    tasks.delete(task)
    if (tasks.size === 0 && first === undefined) for (const signal of SIGNALS) process.off(signal, stop)
  }
}

function stop(signal: NodeJS.Signals): void {
  const request = { signal, at: performance.now() } as StopRequest
  if (first !== undefined) return isRepeatedSignal(first, request) ? undefined : process.exit(1)
  first = request
  const isOnlyListener = process.listenerCount(signal) === 1
  void Promise.allSettled([...tasks].map((task) => task(isOnlyListener))).then((results) => {
    if (results.some(({ status }) => status === 'rejected')) process.exitCode = 1
    if (isOnlyListener) process.exit()
  })
}
