import type { Clock } from '@mosaik/core'
import type { GuardedConnection } from '../../driver/connection.ts'
import type { RowTally } from '../../driver/rows.ts'
import type { CommandTerms } from '../../logic/traits.ts'
import { TrialCost } from '../logic/trial-cost.ts'
import { writerKey } from '../logic/writers.ts'
import type { FollowQuery, SqlAnswers, SqlFailure, Statement, StatementResult, TrialQuery } from '../wire/messages.ts'
import { compileOne, runEach, runOne } from './run.ts'
import { isRead } from './statements.ts'
import { TrialGrowth } from './trial-growth.ts'

/** Pages that a turn's finished transactions may add before they must be stored. The limit on growth judges each transaction alone. */
const MAX_SHARED_PAGES = 256

/** What the connection's trial has, if that is still open. */
interface Tried {
  readonly writer: string
  readonly cost: TrialCost
  /** Seed of the last write of the kept trials. Undefined unless the turn is shared. */
  base: string | undefined
  /** Seed of the last write of the open trial. */
  after: string
  /** Size of the database before a shared turn, in pages. */
  readonly pagesBefore: number
}

/** Runs the steps of the transaction that heads the queue. It keeps their writes between two steps, and repeats them if they were undone. */
export class Trials {
  readonly #clock: Clock
  #tried: Tried = { writer: '', cost: new TrialCost(), base: undefined, after: '', pagesBefore: 0 }
  #growth: TrialGrowth | undefined

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** See `TrialCost.gatherMs`. */
  get gatherMs(): number {
    return this.#tried.cost.gatherMs
  }

  run(connection: GuardedConnection, query: TrialQuery | FollowQuery, terms: CommandTerms, tally: RowTally): SqlAnswers['follow'] {
    const { type, writer, statements, after, earlier } = query
    const base = type === 'follow' ? query.base : undefined
    const tried = this.#tried
    if (connection.statements.trial === undefined || tried.writer !== writerKey(writer) || tried.base !== base || tried.after !== after) {
      if (earlier === null) return 'resend'
      const refusal = type === 'follow' ? this.#beginShared(connection, query, terms) : this.#beginAlone(connection, query, terms)
      if (refusal !== undefined) return refusal
      const failure = this.#repeat(connection, earlier)
      if (failure !== undefined) return { results: [], failure: { ...failure, statement: null } }
    }
    const run = (one: Statement): StatementResult => {
      if (type === 'describe') return connection.inTrial('query', () => compileOne(connection, one))
      if (isRead(one)) return connection.inTrial('query', () => runOne(connection, one, tally))
      this.#tried.after = one.seed
      const result = this.#write(connection, one, tally)
      // A failure ends the trial, so the transaction continues without this write.
      connection.inTrial('command', () => this.#growth?.check())
      return result
    }
    const { trial } = connection.statements
    const { results, failure } = runEach(statements, run, tally)
    if (failure === undefined) return { results }
    // A failure without a position ends the transaction.
    return { results, failure: trial?.rollback === undefined ? failure : { ...failure, statement: null } }
  }

  #beginAlone(connection: GuardedConnection, { writer, after }: TrialQuery, terms: CommandTerms): undefined {
    connection.beginTrial(terms).undoesFailures = true
    this.#growth = new TrialGrowth(connection, terms)
    this.#tried = { writer: writerKey(writer), cost: new TrialCost(), base: undefined, after, pagesBefore: 0 }
  }

  #beginShared(connection: GuardedConnection, query: FollowQuery, terms: CommandTerms): 'resend' | 'blocked' | undefined {
    const refusal = this.#keepFinished(connection, query, terms)
    if (refusal !== undefined) return refusal
    connection.nextTrial(terms).undoesFailures = true
    this.#tried.after = query.after
    this.#growth = new TrialGrowth(connection, terms)
    if (query.base === '' || this.#growth.pagesBefore - this.#tried.pagesBefore <= MAX_SHARED_PAGES) return undefined
    connection.endTrial() // it lacks the transaction's earlier writes
    return 'blocked'
  }

  /** Makes the kept trials those of the turn's finished transactions. Usually, the last of these is the open trial. */
  #keepFinished(connection: GuardedConnection, query: FollowQuery, terms: CommandTerms): 'resend' | 'blocked' | undefined {
    const { writer, base, before } = query
    const tried = this.#tried
    const isThisTurn = connection.hasTrial && tried.base !== undefined && tried.writer === writerKey(writer)
    if (isThisTurn && tried.base === base) return undefined
    if (isThisTurn && base !== '' && tried.after === base && connection.statements.trial !== undefined)
      return this.#keep(connection, base) ? undefined : 'blocked'
    if (before === null && base !== '') return 'resend'
    const finished = before ?? []
    const keptCount = isThisTurn ? finished.findIndex((writes) => writes.at(-1)?.seed === tried.base) + 1 : 0
    if (keptCount === 0) {
      connection.beginSeries(terms)
      this.#tried = { writer: writerKey(writer), cost: new TrialCost(), base: '', after: '', pagesBefore: connection.pageCount }
    }
    for (const writes of finished.slice(keptCount)) {
      connection.nextTrial(terms)
      if (this.#repeat(connection, writes) !== undefined || !this.#keep(connection, writes.at(-1)?.seed ?? '')) return 'blocked'
    }
    return undefined
  }

  #keep(connection: GuardedConnection, lastSeed: string): boolean {
    const isKept = connection.keepTrial()
    if (isKept) this.#tried.base = lastSeed
    return isKept
  }

  #repeat(connection: GuardedConnection, writes: readonly Statement[]): SqlFailure | undefined {
    return runEach(writes, (one) => this.#write(connection, one)).failure
  }

  #write(connection: GuardedConnection, statement: Statement, tally?: RowTally): StatementResult {
    const began = this.#clock.monotonic()
    const { rowCount } = connection.changes
    const result = connection.inTrial('command', () => runOne(connection, statement, tally))
    this.#growth?.add(statement)
    this.#tried.cost.add(statement, connection.changes.rowCount - rowCount, this.#clock.monotonic() - began)
    return result
  }
}
