import type { Clock } from '@mosaik/core'

type Task = () => void

/**
 * The turns of the event loop that all groups of a node share: first everything that has happened to any of them, then, in the same turn, what their
 * links have been given meanwhile. So a hundred groups cost one turn and one write to each peer, and no answer waits for a turn of its own.
 */
export class BatchScheduler {
  /** For groups: `turn` handles what has happened. */
  readonly groups: Clock
  /** For links: `turn` sends what they have been given. */
  readonly links: Clock
  readonly #clock: Clock
  readonly #first: Task[] = []
  readonly #work: Task[] = []
  readonly #sends: Task[] = []
  /** A turn is scheduled or running. */
  #isArmed = false

  constructor(clock: Clock) {
    this.#clock = clock
    this.groups = this.#clockWith((task) => this.#add(this.#work, task))
    this.links = this.#clockWith((task) => this.#add(this.#sends, task))
  }

  /** Runs a task at the start of the next turn. The groups handle in that same turn what the task gives them. */
  readonly beforeGroups = (task: Task): void => this.#add(this.#first, task)

  /** Lets the links send now what they have been given in this turn. */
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

/** Runs and removes the tasks that a list has now. Tasks that are added meanwhile, or that follow one that throws, stay for the next turn. */
function runAll(tasks: Task[]): void {
  let done = 0
  try {
    for (const { length } = tasks; done < length;) (tasks[done++] as Task)()
  } finally {
    if (done > 0) tasks.splice(0, done)
  }
}
