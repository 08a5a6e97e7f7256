/**
 * A signal that asks the process to stop, and its arrival time in milliseconds on the monotonic clock.
 *
 * Internal: shared by Mosaik's packages; programs should not need it.
 *
 * @category Internal
 */
export interface StopRequest {
  readonly signal: 'SIGINT' | 'SIGTERM'
  readonly at: number
}

const SIGNALS = ['SIGINT', 'SIGTERM'] as const
const SAME_WITHIN_MS = 300

/**
 * Returns true if `next` is a duplicate of the signal `first` rather than a second request. Duplicates occur under a
 * runner such as pnpm: the terminal signals both the runner and its script, and the runner forwards its signal to the
 * script.
 *
 * Internal: shared by Mosaik's packages; programs should not need it.
 *
 * @category Internal
 */
export function isRepeatedSignal(first: StopRequest, next: StopRequest): boolean {
  return next.signal === first.signal && next.at - first.at < SAME_WITHIN_MS
}

/**
 * The registered shutdown tasks. All nodes in a process share one signal handler, and the process exits after the last
 * task.
 */
const tasks = new Set<(willExit: boolean) => Promise<void>>()
let first: StopRequest | undefined

/**
 * Runs the shutdown function `task` at the first SIGINT or SIGTERM. Returns a function that unregisters it.
 *
 * Normally, the process exits when all registered tasks have finished. If the program has its own listener for that
 * signal, the process keeps running instead, and the task's argument `willExit` is false.
 *
 * A task that rejects sets the exit code to 1. A second signal exits immediately with code 1.
 *
 * Internal: shared by Mosaik's packages; programs should not need it.
 *
 * @category Internal
 */
export function onStopSignal(task: (willExit: boolean) => Promise<void>): () => void {
  // Register `stop` ahead of all other listeners. `stop` checks whether the program has its own listeners for the
  // signal. If it ran later, it would miss those added with `once`, which remove themselves when they run.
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
