import { logOnly } from '@mosaik/core/internal'
import { type EntryName, formatEntryName } from '../../logic/entry-name.ts'
import type { DriverContext } from '../context.ts'
import type { FailedPlace } from '../machine/failed-entry.ts'
import type { ApplyTrace } from './apply-trace.ts'

const WAY_OUT =
  '%s has failed again: %s. First free up space on the volume or repair the disk. Only if that cannot help, stop all members, and start each with MOSAIK_REJECT_ENTRY=%s. That entry may have been acknowledged, and its changes are then lost'
/** Growth of the state that counts like a millisecond of work, in bytes. */
const BYTES_PER_MS = 65_536

/** Notices that a member fails at the same place in each replay, and names the entry that an operator can reject. */
export class RecurringFailures {
  readonly #context: DriverContext
  readonly #grownBytes: () => number
  #trace: ApplyTrace | undefined
  /** The entry at which this member last failed, in this process or an earlier one. */
  #last: EntryName | undefined
  /** The entry that has cost most since the last checkpoint. Entries are weighed only in the replay after a failure. */
  #heaviest: { readonly name: EntryName; readonly cost: number } | undefined

  constructor(context: DriverContext, grownBytes: () => number) {
    this.#context = context
    this.#grownBytes = grownBytes
  }

  open(trace: ApplyTrace): void {
    this.#trace = trace
    this.#last ??= trace.read('failed')
    this.#heaviest = undefined
  }

  /** Records a failure, and returns the name of its entry if the last failure was there too. */
  recur({ index }: FailedPlace): EntryName | undefined {
    const { state, view } = this.#context
    const name = { lineage: view.lineage ?? '', term: state?.log.termAt(index) ?? 0, index }
    const isRepeated = this.#last !== undefined && formatEntryName(this.#last) === formatEntryName(name)
    this.#last = name
    this.#trace?.onFailed(name)
    return isRepeated ? name : undefined
  }

  /** Logs the way out of a failure that has recurred at the entry `name`. */
  advise(name: EntryName, { isCheckpoint }: FailedPlace, error: Error): void {
    const culprit = isCheckpoint ? this.#heaviest?.name : name
    if (culprit === undefined) return
    const what = isCheckpoint
      ? `the checkpoint at index ${name.index}, whose largest entry is at index ${culprit.index},`
      : `the entry at index ${name.index}`
    this.#context.env.logger.error(WAY_OUT, what, logOnly(error), formatEntryName(culprit))
  }

  /** Runs the work of an entry. */
  weigh<Result>(name: EntryName, work: () => Result): Result {
    if (this.#last === undefined || name.index > this.#last.index) return work()
    const { clock } = this.#context.env
    const costSoFar = (): number => clock.monotonic() + this.#grownBytes() / BYTES_PER_MS
    const before = costSoFar()
    const result = work()
    const cost = costSoFar() - before
    if (cost >= (this.#heaviest?.cost ?? -Infinity)) this.#heaviest = { name, cost }
    return result
  }

  onCheckpoint(): void {
    this.#heaviest = undefined
  }

  /** Called when the state has been replaced, so that its failures are no longer this member's. */
  forget(): void {
    if (this.#last !== undefined) this.#trace?.onFailed(undefined)
    this.#last = undefined
  }
}
