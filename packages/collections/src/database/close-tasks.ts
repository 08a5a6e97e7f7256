import type { Endpoint } from '@mosaik/core'
import { check } from '@mosaik/core/internal'

/** The tasks of `Database.beforeClose`. */
export class CloseTasks {
  readonly #endpoint: Endpoint
  readonly #tasks = new Set<() => unknown>()
  readonly #running = new Set<Promise<unknown>>()
  #hasBegun = false

  constructor(endpoint: Endpoint) {
    this.#endpoint = endpoint
  }

  add(task: () => unknown): () => void {
    check.callback('task', task ?? null)
    const own = (): unknown => task()
    this.#tasks.add(own)
    if (this.#hasBegun) this.begin()
    return () => void this.#tasks.delete(own)
  }

  begin(): void {
    this.#hasBegun = true
    for (const task of this.#tasks) {
      this.#tasks.delete(task)
      const running: Promise<unknown> = Promise.try(task)
        .catch((error: unknown) => this.#endpoint.logger.error('a task of beforeClose has failed: %o', error))
        .then(() => this.#running.delete(running))
      this.#running.add(running)
    }
  }

  /** Resolves when all tasks have ended, or after `timeout` ms. Returns undefined if none runs. */
  finish(timeout: number): Promise<void> | undefined {
    this.begin()
    if (this.#running.size === 0) return undefined
    return new Promise((resolve) => {
      const cancel = this.#endpoint.clock.after(Math.ceil(timeout), () => {
        if (this.#running.size > 0)
          this.#endpoint.logger.warn("a task of beforeClose, such as a BullMQ job, has outlasted the close's timeout")
        this.#running.clear()
        resolve()
      })
      void Promise.all(this.#running).then(() => (cancel(), resolve()))
    })
  }
}
