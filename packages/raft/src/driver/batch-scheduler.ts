import type { Clock } from '@mosaik/core'

type Task = () => void

/**
 * When this many groups have events in one iteration, new calls wait for one more iteration. The events mostly complete
 * other calls, whose callers then add theirs, so that each group needs one round of Raft for both instead of two.
 */
const BUSY_GROUPS = 16

/**
 * Batches the work of all groups of a node into one event-loop iteration: first the groups handle their events, then
 * the links send the resulting frames. A hundred groups thus cost one iteration and one write per peer, and a response
 * does not wait for a further iteration.
 */
export class BatchScheduler {
  /** Clock for groups. Its `turn` schedules a task in the event-handling phase. */
  readonly groups: Clock
  /** Clock for links. Its `turn` schedules a task in the sending phase. */
  readonly links: Clock
  readonly #clock: Clock
  readonly #first: Task[] = []
  readonly #work: Task[] = []
  readonly #sends: Task[] = []
  readonly #last: Task[] = []
  /** Whether an iteration is scheduled or running. */
  #isArmed = false
  /** Whether the last iteration left the `beforeGroups` tasks waiting. */
  #hasDelayedFirst = false

  constructor(clock: Clock) {
    this.#clock = clock
    this.groups = this.#clockWith((task) => this.#add(this.#work, task))
    this.links = this.#clockWith((task) => this.#add(this.#sends, task))
  }

  /**
   * Runs a task at the start of the next iteration, or of the one after it on a busy node. The groups handle the task's
   * events in that same iteration.
   */
  readonly beforeGroups = (task: Task): void => this.#add(this.#first, task)

  /** Runs a task in this iteration, after all groups have handled their events and the links have sent the frames. */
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
      this.#hasDelayedFirst = !this.#hasDelayedFirst && this.#first.length > 0 && this.#work.length >= BUSY_GROUPS
      if (!this.#hasDelayedFirst) runAll(this.#first)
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
 * Runs and removes the tasks that are in the list now. Tasks that are added meanwhile, or that follow a task that
 * throws, stay for the next iteration.
 */
function runAll(tasks: Task[]): void {
  let done = 0
  try {
    for (const { length } = tasks; done < length;) (tasks[done++] as Task)()
  } finally {
    if (done > 0) tasks.splice(0, done)
  }
}
