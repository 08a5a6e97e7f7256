// Tracks the jobs that the workers of this process hold, so that a closing database can wait for them.
import type { Clock } from '@mosaik/core'
import { NO_TOKEN } from '../logic/working.ts'

export class HeldJobs {
  readonly #clock: Clock
  /** The locks by the keys of their jobs, in the order of their last renewal. `until` is a monotonic time. */
  readonly #locks = new Map<string, { readonly token: string; readonly holder: string; readonly until: number }>()
  /** The holders that are untraced workers, as `handler-context.ts` defines them. */
  readonly #untraced = new Set<string>()
  #onChange: (() => void) | undefined

  constructor(clock: Clock) {
    this.#clock = clock
  }

  get isEmpty(): boolean {
    this.#dropExpired()
    return this.#locks.size === 0
  }

  get hasUntracedWorker(): boolean {
    return this.#untraced.size > 0
  }

  /** Counts the worker that holds `job` as untraced, until it closes. */
  setUntraced(job: string): void {
    const lock = this.#locks.get(job)
    if (lock !== undefined) this.#untraced.add(lock.holder)
  }

  has(job: string): boolean {
    this.#dropExpired()
    return this.#locks.has(job)
  }

  add(job: string, token: string, holder: string, duration: number): void {
    this.#dropExpired() // another process may finish a job
    this.#locks.delete(job)
    this.#locks.set(job, { token, holder, until: this.#clock.monotonic() + duration })
  }

  renew(job: string, token: string, duration: number): void {
    const lock = this.#locks.get(job)
    if (lock?.token === token) this.add(job, token, lock.holder, duration)
  }

  remove(job: string, token: string): void {
    if (token === NO_TOKEN || this.#locks.get(job)?.token === token) this.#locks.delete(job)
    this.#onChange?.()
  }

  removeAllOf(holder: string): void {
    this.#untraced.delete(holder)
    for (const [job, lock] of this.#locks) if (lock.holder === holder) this.remove(job, NO_TOKEN)
  }

  /** Resolves when no job is left, when the locks may have expired, or after `ms`. */
  emptied(ms: number): Promise<void> {
    const left = this.#locks.values().reduce((last, { until }) => Math.max(last, until), 0) - this.#clock.monotonic()
    return new Promise((resolve) => {
      const cancel = this.#clock.after(Math.ceil(Math.min(ms, left)), resolve)
      this.#onChange = () => this.isEmpty && (cancel(), resolve())
    })
  }

  #dropExpired(): void {
    const now = this.#clock.monotonic()
    for (const [job, { until }] of this.#locks) {
      if (until > now) return
      this.#locks.delete(job)
    }
  }
}
