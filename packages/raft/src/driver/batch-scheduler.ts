import type { Clock } from '@mosaik/core'

type Task = () => void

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
  /** Whether an iteration is scheduled or running. */
  #isArmed = false

  constructor(clock: Clock) {
    this.#clock = clock
    this.groups = this.#clockWith((task) => this.#add(this.#work, task))
    this.links = this.#clockWith((task) => this.#add(this.#sends, task))
  }

  /** Runs a task at the start of the next iteration. The groups handle the task's events in that same iteration. */
  readonly beforeGroups = (task: Task): void => this.#add(this.#first, task)

  /** Runs the sending phase now, without waiting for the end of the iteration. */
  readonly sendNow = (): void => runAll(this.#sends)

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
      runAll(this.#first)
      runAll(this.#work)
    } finally {
      this.#send()
    }
  }

  #send(): void {
    try {
      runAll(this.#sends)
    } finally {
      this.#isArmed = false
      if (this.#first.length + this.#work.length + this.#sends.length > 0) this.#arm()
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
