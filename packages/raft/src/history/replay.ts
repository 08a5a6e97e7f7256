/** Applies archived entries to a base without a group, with the code that members use. */
import { type Clock, type GroupId, MosaikError, type NetworkId } from '@mosaik/core'
import { finished, Unfinished } from '@mosaik/core/internal'
import { Applier, QUIET, type RulesTrial } from '../driver/apply/applier.ts'
import { type AnyMachine, GuardedMachine } from '../driver/machine/guarded-machine.ts'
import { type Entry, isLongWork, type VerdictData } from '../logic/entry.ts'
import { hashAfter } from '../logic/snapshot/log-hash.ts'
import type { Cursor, Index } from '../logic/types.ts'
import { type BaseHead, decodeEntries, type LogPosition } from '../wire/history.ts'
import { type FinalState, ReplayedDisk, ReplayedMemory, type ReplayedState, type ReplayFiles } from './replayed-state.ts'

export interface ReplayStart extends BaseHead {
  readonly groupId: GroupId
  readonly networkId: NetworkId
}

export interface ReplayResult {
  /** Index of the last applied entry. */
  readonly index: Index
  readonly rulesVersion: number
  /** The last index at which the state had the root that the voters have agreed on. */
  readonly verifiedAt: Index | undefined
  /** It can be read until the replay is closed. */
  readonly state: FinalState
}

export class Replay implements AsyncDisposable {
  readonly #machine: GuardedMachine
  readonly #applier: Applier
  readonly #start: ReplayStart
  #state!: ReplayedState
  /** The last entry that `add` has got. */
  #received: LogPosition
  #applied: (LogPosition & Cursor) | undefined
  /** A `rules` entry whose verdict is still to come, and the entries after it. Members apply none of them before that verdict either. */
  #undecided: { readonly trial: RulesTrial; readonly waiting: [Entry, hash: number][] } | undefined

  /** `base` has the bytes of `read-base`, or for a machine on disk says where they go. */
  static async open(machine: object, start: ReplayStart, base: Uint8Array | ReplayFiles, clock: Clock): Promise<Replay> {
    const replay = new Replay(machine, start)
    replay.#state =
      base instanceof Uint8Array
        ? new ReplayedMemory(replay.#machine, replay.#applier, start, base, clock)
        : await ReplayedDisk.open(replay.#machine, replay.#applier, base)
    replay.#state.disk?.useClock(clock)
    return replay
  }

  private constructor(machine: object, start: ReplayStart) {
    this.#machine = new GuardedMachine(machine as AnyMachine)
    this.#start = start
    this.#received = start
    this.#applier = new Applier(
      { machine: this.#machine, groupId: start.groupId, networkId: start.networkId },
      {
        ...QUIET,
        changesRules: (from, to, timeOf) => this.#state.disk?.changeRules(from, to, timeOf),
        triesRules: (trial) => {
          this.#undecided = { trial, waiting: [] }
          return undefined
        },
      },
    )
  }

  /** Applies the entries of `read-log` that lead from the index `after` to `end`. It skips those that the base has. */
  add(entries: Uint8Array, after: Index, end: LogPosition): void {
    if (end.index < this.#start.index) return
    for (const entry of decodeEntries(entries, after)) {
      if (entry.index <= this.#start.index) continue
      if (entry.index !== this.#received.index + 1) throw misfit(`the entry ${entry.index} follows the entry ${this.#received.index}`)
      this.#received = { index: entry.index, hash: hashAfter(this.#received.hash, entry) }
      this.#offer(entry, this.#received.hash)
    }
    if (end.index !== this.#received.index || end.hash !== this.#received.hash)
      throw misfit(`the entries up to ${end.index} are not those of the group's log`)
  }

  async finish(): Promise<ReplayResult> {
    const state = await this.#state.finish(this.#applied, this.#start.groupId)
    const { index } = this.#applied ?? this.#start
    return { index, rulesVersion: this.#applier.rulesVersion, verifiedAt: this.#state.verifiedAt, state }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#state.disk?.close()
  }

  #offer(entry: Entry, hash: number): void {
    const undecided = this.#undecided
    if (undecided === undefined) return this.#apply(entry, hash)
    undecided.waiting.push([entry, hash])
    if (entry.data.kind !== 'verdict' || entry.data.of !== undecided.trial.index) return
    this.#undecided = undefined
    this.#follow(undecided.trial, entry.data)
    for (const each of undecided.waiting) this.#offer(...each)
  }

  #apply(entry: Entry, hash: number): void {
    const { index, term, data } = entry
    const steps = isLongWork(data) ? this.#applier.applyLong(entry) : this.#applier.apply(entry)?.steps
    if (steps !== undefined) finished(new Unfinished(steps))
    if (this.#undecided === undefined) this.#applied = { index, term, hash }
    if (data.kind === 'snapshot-mark') this.#state.onMark(index)
    // An empty root says that the voters had no majority for any.
    else if (data.kind === 'snapshot-root' && data.root !== '') this.#state.onRoot(data.mark, data.root)
  }

  #follow({ from, to, time, settle }: RulesTrial, { failure }: VerdictData): void {
    if (failure === undefined) {
      this.#machine.checkRules(to)
      const cause = this.#machine.withHooks(`changing to rulesVersion ${to}`, (hooks) => hooks.migrate(from, to, time))
      if (cause !== undefined) {
        const message = `the migrations to rulesVersion ${to} have worked on the replicas, but fail in the replay: ${cause.message}`
        throw new MosaikError('ERR_GROUP_FAILED', message, { cause })
      }
    }
    settle(failure === undefined)
  }
}

function misfit(why: string): MosaikError {
  return new MosaikError('ERR_INVALID_DATUM', `the archived entries do not continue their base: ${why}`)
}
