import { isKeyed } from '../../driver/machine-host.ts'
import type { ApplyContext, SnapshotItem, SnapshotReceiver } from '../../types.ts'
import { viewOf } from '../machine-state.ts'
import type { SimMachine } from '../sim-group/types.ts'
import type { History } from './history.ts'
import { sealed } from './sealed.ts'
import { shown } from './shown.ts'

export const PURE = 'the machine uses no clocks, randomness or timers'
export const AT_ONCE = 'apply and query return synchronously, and never throw'

/** One machine under test. As in a real group, every value that reaches it has been encoded and decoded. */
export class Replica {
  readonly machine: SimMachine
  readonly #history: History

  constructor(history: History) {
    this.#history = history
    this.machine = history.create()
  }

  /** Applies the `i`-th command, and returns the machine's reply without encoding it. */
  apply(i: number, context: Partial<ApplyContext> = {}): unknown {
    const { commands, context: ids } = this.#history
    const command = this.#history.through('command', commands[i], i + 1)
    const all = { index: i + 1, offset: 0, term: 1, ...ids, ...context }
    return this.#answer(i + 1, 'apply', () => this.machine.apply(command, all))
  }

  /** Runs the `i`-th query, and returns the machine's result without encoding it. */
  query(i: number, at: number = i + 1): unknown {
    const query = this.#history.through('query', this.#history.queries[i], at)
    return this.#answer(at, `the query ${shown(query)}`, () => this.machine.query(query))
  }

  /** Captures the current state, and returns a function that reads it later. */
  view(at: number): () => SnapshotItem[] {
    const read = this.do(at, 'taking the snapshot', () => viewOf(this.machine))
    return () => this.do(at, 'reading the snapshot', read)
  }

  state(at: number): SnapshotItem[] {
    return this.view(at)()
  }

  /** Replaces the state. For a keyed machine, `pause` is called just before the commit. */
  install(items: readonly SnapshotItem[], at: number, pause: () => void = () => {}): void {
    const { machine } = this
    const doing = 'installing the snapshot'
    if (isKeyed(machine)) {
      const receiver = this.do(at, doing, () => machine.receiver())
      this.do(at, doing, () => feed(receiver, items))
      pause()
      this.do(at, doing, () => receiver.commit())
    } else {
      const [[, bytes]] = items as readonly [SnapshotItem]
      const state = this.#history.decode('snapshot', bytes, at)
      this.do(at, doing, () => machine.install(state))
    }
  }

  /** Runs `work`, and fails if it throws or uses a clock, randomness or timers. */
  do<T>(at: number, doing: string, work: () => T): T {
    const { touched, value, error } = sealed(work)
    if (touched !== undefined) this.#history.fail(at, `${doing} used ${touched}`, PURE)
    if (error !== undefined) {
      this.#history.fail(at, `${doing} threw ${error instanceof Error ? error.message : String(error)}`, AT_ONCE, error)
    }
    return value as T
  }

  #answer(at: number, doing: string, work: () => unknown): unknown {
    const answer = this.do(at, doing, work)
    if (typeof (answer as PromiseLike<unknown> | undefined)?.then !== 'function') return answer
    void Promise.resolve(answer).catch(() => {}) // the failure is reported on the next line
    return this.#history.fail(at, `${doing} returned a promise`, AT_ONCE)
  }
}

/** Number of items per `add` call when a state is installed. */
const TOGETHER = 7

function feed(receiver: SnapshotReceiver, items: readonly SnapshotItem[]): void {
  for (let i = 0; i < items.length; i += TOGETHER) receiver.add(items.slice(i, i + TOGETHER))
}
