import type { Endpoint } from '@mosaik/core'
import { type Collection, MosaikError, type Network } from '@mosaik/node'
import type { Draw } from '../../draw.ts'
import type { FaultTarget } from '../../node-faults.ts'
import { CHECK_MS } from './interruptions.ts'
import type { CoordinationRun } from './run.ts'
import type { YieldWatch } from './yield-watch.ts'

/** How a call has ended. A `refused` call has no effect, and one whose outcome is `unknown` may have. */
export type CallEnd<T> = { readonly type: 'returned'; readonly value: T } | { readonly type: 'refused' | 'unknown' }

/** Time for which a process that has resumed or reconnected may seem online and still show an old state, in ms. */
export const CATCH_UP_MS = 1_000
const REFUSALS = ['ERR_OFFLINE', 'ERR_CONFLICT', 'ERR_FULL'] as const
const UNKNOWN_OUTCOMES = ['ERR_UNKNOWN', 'ERR_SUPERSEDED', 'ERR_CLOSED'] as const

/** One simulated process, with its handle of the collection. */
export class CoordinationMember<Handle extends Collection<unknown> = Collection<unknown>> implements FaultTarget {
  readonly name: string
  readonly endpoint: Endpoint
  readonly network: Network
  readonly handle: Handle
  readonly draw: Draw
  declare readonly yields: YieldWatch
  /** Whether the process is a client of the database. */
  isClient = false
  /** False for a client that opens its collections with `copy: false`, if their kind allows that. */
  hasCopy = true
  /** Whether the workload runs on the process. On a client it begins when the copies have arrived. */
  isStarted = false
  state: 'running' | 'closing' | 'closed' | 'killed' = 'running'
  awakeSince = 0
  /** False once the process closes with a timeout that a handler may exceed. */
  isPatient = true
  /** Virtual time at which the process was killed or began to close. */
  stoppedAt = Infinity
  /** Virtual time at which the process was killed or finished closing. */
  endedAt = Infinity
  /** Virtual time at which the member last moved to another lineage by a merge. */
  mergedAt = -Infinity
  /** Virtual time at which a check first found the handle online. */
  joinedAt = Infinity
  /** The calls that have not ended and wait for nothing but a leader, with their virtual times. */
  readonly calls: Set<{ readonly what: string; readonly calledAt: number }> = new Set()
  readonly #run: CoordinationRun
  /** The loops of `repeat` that have not ended. */
  readonly #clients = new Set<{ readonly gapMs: number; wake: () => void }>()

  constructor(run: CoordinationRun, name: string, network: Network, handle: Handle) {
    this.#run = run
    this.name = name
    this.endpoint = network.discovery.endpoint
    this.network = network
    this.handle = handle
    this.draw = run.draw.under(name)
  }

  get hasBeenOnline(): boolean {
    return this.joinedAt !== Infinity
  }

  get isRunning(): boolean {
    return this.state === 'running'
  }

  /** Whether the process is paused, or has been paused since the last check. */
  get hasStoodStill(): boolean {
    return this.awakeSince > this.#run.now - CHECK_MS
  }

  /** Whether the process runs, and is a member of the steady group. */
  get isServed(): boolean {
    const { interruptions, now } = this.#run
    return this.isRunning && this.hasBeenOnline && interruptions.isSteady && this.awakeSince < now - CATCH_UP_MS
  }

  get lineage(): string | undefined {
    return this.handle.group.lineage
  }

  /** Whether a fault explains that this process loses its lease now. */
  get mayLoseLease(): boolean {
    return this.#run.interruptions.mayCostLease()
  }

  /** Whether the process has ended, and its lease must have ended too. */
  get isLeaseOverdue(): boolean {
    const { interruptions } = this.#run
    if (this.endedAt === Infinity) return false
    const isGraceful = this.state === 'closed' && this.hasBeenOnline && interruptions.isSteadySince(this.stoppedAt - interruptions.slackMs)
    return isGraceful ? this.#run.now > this.endedAt + interruptions.slackMs : interruptions.isLeaseOverdue(this.endedAt)
  }

  /** Describes the clients that are still at work, if there are any. */
  get unfinished(): string | undefined {
    return this.#clients.size === 0 ? undefined : `${this.#clients.size} clients on ${this.name} still wait`
  }

  /** Waits on the clock of the process. The wait stands still during a pause, and never ends after a kill. */
  sleep(ms: number, signal?: AbortSignal): Promise<void> {
    return new Promise((resolve) => {
      this.endpoint.clock.after(ms, resolve)
      signal?.addEventListener('abort', () => resolve(), { once: true })
    })
  }

  /** Runs a part of the application, and reports what it throws unless the process was killed. */
  spawn(task: () => Promise<unknown>): void {
    task().catch((error: unknown) => this.state === 'killed' || this.#run.surprise(error))
  }

  /**
   * Runs `step` again and again, until the process stops or the clients' work is over. All processes together run it
   * about once in `gapMs`, so a larger group makes the simulation no busier.
   */
  repeat(gapMs: number, step: () => Promise<unknown>): void {
    const { voters, observers, clients } = this.#run.plan
    const client = { gapMs, wake: () => {} }
    this.#clients.add(client)
    this.spawn(async () => {
      while (this.#run.isWorking) {
        await new Promise<void>((resolve) => {
          client.wake = resolve
          this.endpoint.clock.after(this.draw.around(gapMs * (voters + observers + clients.length)), resolve)
        })
        if (!this.isRunning || !this.#run.isWorking) break
        await step()
      }
      this.#clients.delete(client)
    })
  }

  /** Makes waiting clients take their next step now: all frequent ones, and some of the others. */
  stir(): void {
    for (const { gapMs, wake } of this.#clients) if (!this.#run.isWorking || this.draw.chance(1_500 / gapMs)) wake()
  }

  /**
   * Makes a call, and checks that it fails only with a reason. Never resolves if the process is killed meanwhile. `mayWait` marks a
   * call that may wait although there is a leader: for room in a queue, or for the gate of Locks.
   */
  async call<T>(what: string, send: () => Promise<T>, mayWait: boolean = false): Promise<CallEnd<T>> {
    const run = this.#run
    const [calledAt, wasServed] = [run.now, this.isServed]
    const pending = { what, calledAt }
    let end: CallEnd<T>
    if (!mayWait) this.calls.add(pending)
    try {
      end = { type: 'returned', value: await send() }
      run.detail?.(`${this.name} ${what}: ${JSON.stringify(end.value)}`)
    } catch (error) {
      const has = (code: `ERR_${string}`): boolean => MosaikError.is(error, code)
      end = { type: REFUSALS.some(has) ? 'refused' : 'unknown' }
      run.detail?.(`${this.name} ${what}: ${String(error)}`)
      const isExplained = REFUSALS.some(has) || UNKNOWN_OUTCOMES.some(has) || (has('ERR_TIMEOUT') && this.awakeSince > calledAt)
      if (this.state !== 'killed' && !isExplained) run.surprise(error)
      if (wasServed && this.isRunning && run.interruptions.isSteadySince(calledAt) && !has('ERR_FULL'))
        run.violate('calls-succeed', `${what} on ${this.name} failed in a steady group: ${String(error)}`)
      if (end.type === 'unknown') run.count('calls with an unknown outcome')
    }
    this.calls.delete(pending)
    return this.state === 'killed' ? new Promise(() => {}) : end
  }
}
