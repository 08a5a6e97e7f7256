/**
 * A source of time and timers. All code outside `@mosaik/core/system` and `@mosaik/libp2p` goes through this interface,
 * so that tests can simulate time.
 */
export interface Clock {
  /**
   * Returns the wall-clock time in milliseconds since the epoch. It may be wrong, and may jump in either direction. Use
   * it for timestamps that are signed or compared between nodes.
   */
  now(): number
  /** Returns a time in milliseconds that never decreases. Use it for durations and deadlines. */
  monotonic(): number
  /**
   * Returns a time in milliseconds that also advances while the host sleeps, and that ignores steps of the wall
   * clock. It may be coarse and slow to read. Returns undefined, or is absent, if the system has no such clock.
   */
  uptime?(): number | undefined
  /**
   * Runs `task` once after `ms` milliseconds, and returns a function that cancels it. With 0, the task runs as soon as
   * possible, but after the current event-loop iteration.
   */
  after(ms: number, task: () => void): () => void
  /**
   * Runs `task` at the end of the current event-loop iteration, so that it can handle that iteration's work as one
   * batch.
   */
  turn(task: () => void): void
  /** @internal True in a simulated world, whose runs must not depend on the real machine. */
  readonly isSimulated?: boolean
}
