import type { Clock } from '@mosaik/core'

type Task = () => void

/**
 * Maximum number of batches that a node submits in one event-loop iteration, across all its groups. A group has at most
 * two batches waiting: one of calls, and one of reads.
 *
 * The limit makes batches larger on a node with many busy groups. A batch beyond the limit waits for a later iteration,
 * and collects more calls or reads meanwhile. The same work then takes fewer Raft rounds.
 */
const BATCHES_PER_ITERATION = 12

/**
 * Runs the work of all groups of a node together, in one event-loop iteration. First the groups handle their events.
 * Then the links send the resulting frames.
 *
 * Even a hundred groups thus need only one iteration, and one write per peer. And a group's response is sent in the
 * same iteration in which the group has produced it.
 */
export class BatchScheduler {
  /**
   * Clock for Raft groups. This scheduler works in two phases: first the groups process their events, then the links
   * send the resulting frames. A task passed to this clock's `turn` method runs in the first phase.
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
