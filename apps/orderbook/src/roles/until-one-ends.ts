type Task = (signal: AbortSignal) => Promise<void>

const ENDED = new Error('this task was cancelled because a task that ran alongside it has ended')

/**
 * Runs tasks concurrently until one of them ends or `signal` aborts, then aborts the others and waits for them. Rejects
 * with the first task failure, or with the signal's reason.
 */
export async function untilOneEnds(signal: AbortSignal, ...tasks: readonly Task[]): Promise<void> {
  const over = new AbortController()
  const both = AbortSignal.any([signal, over.signal])
  const failures: unknown[] = []
  const run = async (task: Task): Promise<void> => {
    try {
      await task(both)
    } catch (error) {
      if (error !== both.reason) failures.push(error)
    } finally {
      over.abort(ENDED)
    }
  }
  await Promise.all(tasks.map(run))
  if (failures.length > 0) throw failures[0]
  signal.throwIfAborted()
}
