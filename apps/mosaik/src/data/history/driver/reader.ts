/** Reads the rounds of a history, with what can be restored at each. It needs no network. */
import { MosaikError } from '@mosaik/node'
import type { CollectionFilter } from '../../backup/selection.ts'
import { type BaseOrProblem, Continuity, selectedIn, type Verdict } from '../logic/moments.ts'
import type { Base } from '../wire/base.ts'
import { epochIn, logAt, logsAmong, stampOf, timeIn } from '../wire/names.ts'
import type { DecodedRound, GroupRound } from '../wire/rounds.ts'
import { readBaseBytes, readDescription } from './base-files.ts'
import type { Place } from './files.ts'
import { readLogFile } from './log-files.ts'

export type OnCheckingBase = (name: string, bytes: number, total: number) => void

export interface ReaderOptions extends Place, CollectionFilter {
  readonly signal: AbortSignal
  /** Called before a log is read, with its time. */
  readonly onLog?: (time: number) => void
  /** Called for a finished log that is damaged or cut short. Its earlier rounds still count. */
  readonly onDamaged?: (log: string) => void
  /** If set, each base is read to find damage, and this is called with the progress. Otherwise only `checkBases` and a replay find damage within a base. */
  readonly onCheckingBase?: OnCheckingBase | undefined
}

export interface StoredRound extends DecodedRound {
  readonly epoch: number
  readonly stamp: string
  /** The position of its log in `History.logs`. */
  readonly log: number
}

export interface JudgedRound extends StoredRound, Verdict {
  /** The groups that the filter selects. */
  readonly selected: readonly GroupRound[]
}

export class History {
  readonly options: ReaderOptions
  /** Oldest first. */
  readonly logs: readonly string[]

  /** Rejects with `ERR_NOT_FOUND` if the directory has no history. */
  static async open(options: ReaderOptions): Promise<History> {
    const { disk, directory } = options
    const advice = 'pass the directory that "mosaik backup DIR --follow" has written'
    const files = await disk.list(directory).catch((cause: unknown) => {
      throw new MosaikError('ERR_NOT_FOUND', `${directory} cannot be read (${(cause as Error).message}); ${advice}`, { cause })
    })
    const logs = logsAmong(files)
    if (logs.length === 0) throw new MosaikError('ERR_NOT_FOUND', `${directory} has no history; ${advice}`)
    return new History(options, logs)
  }

  private constructor(options: ReaderOptions, logs: readonly string[]) {
    this.options = options
    this.logs = logs
  }

  /** Yields the rounds of the logs from the position `first` to `last`. It has one log in memory at a time. */
  async *rounds(first: number, last: number, onDamaged?: (log: string) => void): AsyncGenerator<StoredRound> {
    for (let log = first; log <= last; log++) {
      const name = this.logs[log] as string
      const epoch = epochIn(name)
      this.options.signal.throwIfAborted()
      this.options.onLog?.(timeIn(name))
      const { rounds, isCutShort, isOpen } = await readLogFile(this.options, name)
      for (const round of rounds) yield { ...round, epoch, stamp: stampOf(epoch, round.from), log }
      if (!isCutShort || isOpen) continue
      this.options.onDamaged?.(name)
      onDamaged?.(name)
    }
  }

  /** Like `rounds`, with the verdict on each. That is right for the rounds whose bases begin in the log `first` or later. See `startFor`. */
  async *judged(first: number, last: number, onDamaged?: (log: string) => void): AsyncGenerator<JudgedRound> {
    const continuity = new Continuity()
    const onDamagedLog = (log: string): void => {
      continuity.onDamaged(log)
      onDamaged?.(log)
    }
    let bases = new Map<string, BaseOrProblem>()
    for await (const round of this.rounds(first, last, onDamagedLog)) {
      const selected = selectedIn(round, this.options)
      const known = bases
      bases = new Map()
      for (const { base } of selected.flatMap(({ parts }) => parts)) bases.set(base, known.get(base) ?? (await this.base(base)))
      yield { ...round, selected, ...continuity.pass(selected, this.logs[round.log] as string, bases) }
    }
  }

  /** Returns the position of the log from which `judged` must read, for the rounds of the log at `position` and later. */
  async startFor(position: number): Promise<number> {
    for (let log = position; log >= 0; log--) {
      const [round] = (await readLogFile(this.options, this.logs[log] as string)).rounds
      if (round === undefined) continue
      const parts = selectedIn(round, this.options).flatMap((group) => group.parts)
      return Math.min(log, ...parts.filter(({ isConfirmed, ended }) => isConfirmed || !ended).map(({ base }) => logAt(this.logs, base)))
    }
    return 0
  }

  /** Yields the judged rounds that end between two times. */
  async *between(since: number, until: number, onDamaged?: (log: string) => void): AsyncGenerator<JudgedRound> {
    for await (const round of this.around(since, until, onDamaged)) if (since <= round.to && round.to <= until) yield round
  }

  /** Like `between`, but also yields the other rounds that it has to read. */
  async *around(since: number, until: number, onDamaged?: (log: string) => void): AsyncGenerator<JudgedRound> {
    const { logs } = this
    // A log ends before the next one of its epoch begins.
    const mayReach = (log: string, next: string | undefined): boolean =>
      next === undefined || epochIn(next) !== epochIn(log) || timeIn(next) > since
    const first = logs.findIndex((log, at) => mayReach(log, logs[at + 1]))
    const last = logs.findLastIndex((log) => timeIn(log) <= until)
    if (first <= last) yield* this.judged(await this.startFor(first), last, onDamaged)
  }

  /** Reads the bases that a moment needs. Rejects with `ERR_INVALID_DATUM` if one is damaged. */
  async checkBases(moment: Verdict, onProgress: OnCheckingBase): Promise<void> {
    for (const { base } of moment.restorable) await this.#check(base, onProgress)
  }

  /** Returns a base's description, or why the base cannot be used. */
  async base(name: string): Promise<BaseOrProblem> {
    const { onCheckingBase } = this.options
    const base = await readDescription(this.options, name)
    if ('problem' in base || onCheckingBase === undefined) return base
    try {
      await this.#check(base, onCheckingBase)
      return base
    } catch (error) {
      if (!MosaikError.is(error, 'ERR_INVALID_DATUM')) throw error
      return { problem: `the file ${name}.gz is damaged`, isAbsent: false }
    }
  }

  async #check(base: Base, onProgress: OnCheckingBase): Promise<void> {
    let done = 0
    for await (const { length } of readBaseBytes(this.options, base)) {
      this.options.signal.throwIfAborted()
      done += length
      onProgress(base.name, done, base.bytes)
    }
  }
}
