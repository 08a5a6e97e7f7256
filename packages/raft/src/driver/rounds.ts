import type { Clock } from '@mosaik/core'

type Task = () => void

/**
 * The turns of the event loop that all groups of a node share: first everything that has happened to any of them, then, in the same turn, what their
 * links have been given meanwhile. So a hundred groups cost one turn and one write to each peer, and no answer waits for a turn of its own.
 */
export class Rounds {
  /** For groups: `turn` handles what has happened. */
  readonly groups: Clock
  /** For links: `turn` sends what they have been given. */
  readonly links: Clock
  readonly #clock: Clock
  #work: Task[] = []
  #sends: Task[] = []
  #isArmed = false
  #isWorking = false

  constructor(clock: Clock) {
    this.#clock = clock
    this.groups = this.#clockWith((task) => {
      this.#work.push(task)
      this.#arm()
    })
    this.links = this.#clockWith((task) => {
      this.#sends.push(task)
      if (!this.#isWorking) this.#arm()
    })
  }

  #clockWith(turn: (task: Task) => void): Clock {
    const clock = this.#clock
    return { now: () => clock.now(), monotonic: () => clock.monotonic(), after: (ms, task) => clock.after(ms, task), turn }
  }

  #arm(): void {
    if (this.#isArmed) return
    this.#isArmed = true
    this.#clock.turn(this.#run)
  }

  /** What is added to a list while it is gone through waits for the next turn. */
  readonly #run = (): void => {
    this.#isArmed = false
    const work = this.#work
    this.#work = []
    this.#isWorking = true
    try {
      this.#each(work, (rest) => this.#work.unshift(...rest))
    } finally {
      this.#isWorking = false
      const sends = this.#sends
      this.#sends = []
      this.#each(sends, (rest) => this.#sends.unshift(...rest))
    }
  }

  /** One that throws, which is a fault of ours, takes nobody else along: the others have the next turn. */
  #each(tasks: readonly Task[], keep: (rest: readonly Task[]) => void): void {
    let done = 0
    try {
      for (const task of tasks) {
        done++
        task()
      }
    } finally {
      if (done < tasks.length) {
        keep(tasks.slice(done))
        this.#arm()
      }
    }
  }
}
