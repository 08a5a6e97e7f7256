import type { Clock } from '@mosaik/core'

type Task = () => void

/**
 * Maximum number of batches that a node submits in one event-loop iteration, across all its groups. A batch holds
 * either calls or reads of one group, and each group queues at most one batch of each kind.
 *
 * Batches beyond the limit wait for a later iteration, and keep growing meanwhile. Larger batches let a node with many
 * busy groups handle the same calls in fewer Raft rounds.
 */
const BATCHES_PER_ITERATION = 12

/**
 * Batches the work of all groups of a node into one event-loop iteration: first the groups handle their events, then
 * the links send the resulting frames. A hundred groups thus cost one iteration and one write per peer, and a response
 * does not wait for a further iteration.
 */
export class BatchScheduler {
  /**
   * Clock for Raft groups. Its `turn` method schedules a task for the first of this scheduler's two phases. In that
   * phase, the groups process their events. In the second, the links send the resulting frames.
   */
  readonly groups: Clock
  /**
   * Clock for network links. A task passed to this clock's `turn` method runs in the current event-loop iteration, but
   * only after all groups have processed their events. By then every group has queued its frames, so a link can send
   * them together.
   */
  readonly links: Clock
  readonly #clock: Clock
  readonly #first: Task[] = []
  readonly #work: Task[] = []
  readonly #sends: Task[] = []
  readonly #last: Task[] = []
  /** Whether a batch is already scheduled or running. */
  #isArmed = false

  constructor(clock: Clock) {
    this.#clock = clock
    this.groups = this.#clockWith((task) => this.#add(this.#work, task))
    this.links = this.#clockWith((task) => this.#add(this.#sends, task))
  }

  /**
   * Runs a task at the start of the next event-loop iteration, or of a later one if many tasks are waiting. Any Raft
   * events that the task submits are processed in the same iteration as the task.
   */
  readonly beforeGroups = (task: Task): void => this.#add(this.#first, task)

  /**
   * Runs a task later in this event-loop iteration, after all groups have handled their events and their outgoing
   * frames have been sent.
   */
  readonly afterSends = (task: Task): void => this.#add(this.#last, task)

  #clockWith(turn: (task: Task) => void): Clock {
    const clock = this.#clock
    return { now: () => clock.now(), monotonic: () => clock.monotonic(), after: (ms, task) => clock.after(ms, task), turn }
  }

  #add(tasks: Task[], task: Task): void {
    tasks.push(task)
    this.#arm()
  }

  #arm(): void {
    if (this.#isArmed) return
    this.#isArmed = true
    this.#clock.turn(this.#run)
  }

  readonly #run = (): void => {
    try {
      runAll(this.#first, BATCHES_PER_ITERATION)
      runAll(this.#work)
      if (this.#last.length > 0) runAll(this.#sends)
      runAll(this.#last)
    } finally {
      this.#send()
    }
  }

  #send(): void {
    try {
      runAll(this.#sends)
    } finally {
      this.#isArmed = false
      if (this.#first.length + this.#work.length + this.#sends.length + this.#last.length > 0) this.#arm()
    }
  }
}

/**
 * Runs and removes the tasks that are in the list now, up to `most`. Tasks that are added meanwhile stay for the
 * next iteration. If a task throws, the tasks after it stay too.
 */
function runAll(tasks: Task[], most: number = Number.POSITIVE_INFINITY): void {
  let done = 0
  try {
    for (const length = Math.min(tasks.length, most); done < length;) (tasks[done++] as Task)()
  } finally {
    if (done > 0) tasks.splice(0, done)
  }
}
