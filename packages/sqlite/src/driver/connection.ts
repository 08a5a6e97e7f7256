import type { DatabaseSync, StatementSync } from 'node:sqlite'
import { MosaikError } from '@mosaik/core'
import { assert } from '@mosaik/core/internal'
import type { ApplyContext } from '@mosaik/raft'
import { hasDeferredKey, HIDDEN_MARK, keyNeedOf, withHiddenKeys } from '../logic/key-clauses.ts'
import { fillsNewObject, scriptStepOf, splitStatements, statementKind, type StatementKind, withoutRollbacks } from '../logic/sql-text.ts'
import { ChangeDigest, parametersChecksum } from './change-digest.ts'
import { CommandScope, type ScopeHost, sqliteError } from './command-scope.ts'
import { type CompiledStatement, type Footprint, type Mode, StatementCompiler } from './compiler.ts'
import { countsViolations, deferKeys, reloadSchema, takeViolations } from './foreign-keys.ts'
import { ReplacedFunctions, type StatementRun } from './functions.ts'
import { lastIdQueries, lastIdRefusal } from './last-id.ts'
import { addAdvice, checkDrop, checkTemporaryTables, noGrowth, refused, tooManyRows, untilUpgrade, writeInQuery } from './refusals.ts'
import { collectRows, OpenRows } from './rows.ts'
import { finalize, localFailure } from './runtime.ts'

const CONSTRAINT_FOREIGNKEY = 787

/** What the log says about a command. */
export interface CommandTerms {
  readonly now?: number | undefined
  readonly seed?: string | undefined
  readonly isBelowLevel?: boolean | undefined
  readonly shortage?: ApplyContext['shortage']
}

/** Runs the user's statements within a database's open transaction, which they can neither end nor leave. */
export class GuardedConnection {
  readonly changes: ChangeDigest
  /** See `DiskStateMachine.queryFailure`. */
  queryFailure: Error | undefined
  readonly #db: DatabaseSync
  readonly #path: string
  readonly #compiler: StatementCompiler
  readonly #functions: ReplacedFunctions
  readonly #host: ScopeHost
  readonly #begin: StatementSync[]
  readonly #release: StatementSync
  readonly #iterators = new Set<OpenRows>()
  /** Undefined outside a command. */
  #scope: CommandScope | undefined
  #trial: CommandScope | undefined
  /** Whether the schema has had a deferred key since the file was opened. */
  #hasDeferredKeys = false
  #failure: Error | undefined

  constructor(db: DatabaseSync, path: string) {
    this.#db = db
    this.#path = path
    this.#host = { db, forgetSchema: () => this.#forgetSchema(), readAhead: () => this.#readAhead() }
    this.changes = new ChangeDigest(db)
    this.#functions = new ReplacedFunctions(db)
    this.#compiler = new StatementCompiler(db)
    db.function('_mosaik_last_id', (table) => {
      if (this.mode === 'below level') return null
      throw lastIdRefusal(table)
    })
    this.#readSchema()
    // Each command starts with `last_insert_rowid()` and `changes()` at 0, as it would after a restart.
    db.exec('CREATE TEMP TABLE _mosaik_reset (id INTEGER PRIMARY KEY)')
    const begin = ['REPLACE INTO _mosaik_reset VALUES (0)', 'DELETE FROM _mosaik_reset WHERE 0', 'SAVEPOINT _mosaik']
    this.#begin = begin.map((sql) => db.prepare(sql))
    this.#release = db.prepare('RELEASE _mosaik')
  }

  get mode(): Mode {
    return this.#compiler.mode
  }

  /** Throws if this member has failed, even if the user's code has caught that error. */
  throwIfFailed(): void {
    if (this.#failure !== undefined) throw this.#failure
    if (!this.#db.isTransaction)
      throw new MosaikError('ERR_STORAGE', `SQLite has ended the transaction of ${this.#path}; restart this member`)
  }

  /** Gives a restored file its deferred keys back, and all members the same statistics. */
  beginLevel(): void {
    this.endTrial()
    this.#forgetSchema()
    deferKeys(this.#db)
    reloadSchema(this.#db)
    this.#readSchema()
  }

  /** Runs a command atomically. If `work` throws, its changes are undone and the error is returned. */
  write<Reply>(work: () => Reply, terms: CommandTerms): Reply | Error {
    const scope = (this.#scope = this.#open(terms))
    let reply: Reply | Error
    try {
      reply = this.#call(terms.isBelowLevel === true ? 'below level' : 'command', work)
      if (!Error.isError(reply)) this.#attempt(() => this.#finish(scope))
    } catch (cause) {
      reply = Error.isError(cause) ? cause : new Error(String(cause), { cause })
    }
    this.#scope = undefined
    this.throwIfFailed()
    if (Error.isError(reply)) {
      addAdvice(reply)
      this.#undo(scope)
    }
    this.#release.get()
    return scope.doom ?? reply
  }

  #open(terms: CommandTerms): CommandScope {
    const { now, isBelowLevel, shortage } = terms
    this.endTrial()
    for (const statement of this.#begin) statement.get() // `run` takes twice as long, to build its result
    const scope = new CommandScope(this.#host, { now, seed: () => terms.seed, isBelowLevel, streams: 0 }, !this.changes.watchesAll)
    if (shortage?.isFull === true) scope.maxGrowth = this.changes.growth
    this.changes.onCommand(shortage && { bytes: shortage.maxBytes, exceeded: () => (scope.doom ??= tooManyRows(shortage.maxBytes)) })
    return scope
  }

  #undo(scope: CommandScope): void {
    this.#db.exec('ROLLBACK TO _mosaik')
    if (scope.defersKeys) this.#db.exec('PRAGMA defer_foreign_keys = OFF')
    scope.onUndone()
  }

  get hasTrial(): boolean {
    return this.#trial !== undefined
  }

  /** Begins a *trial*: a command on this member alone, which stays open until any other use of the database undoes it. */
  beginTrial(terms: CommandTerms): void {
    this.#trial = this.#orFail(() => this.#open(terms))
  }

  /** Reads or writes within the trial. A failed write ends it, because it may leave rows or another `changes()` behind. */
  inTrial<Result>(mode: 'command' | 'query', work: () => Result): Result {
    assert(this.#trial !== undefined, 'a trial is open')
    if (mode === 'command') this.#scope = this.#trial
    try {
      return this.#call(mode, work)
    } catch (error) {
      if (mode === 'command') this.endTrial()
      throw error
    } finally {
      this.#scope = undefined
    }
  }

  /** Undoes the trial, if one is open. Throws like `throwIfFailed`. */
  endTrial(): void {
    const trial = this.#trial
    this.#trial = undefined
    if (trial === undefined) return this.throwIfFailed()
    this.#orFail(() => {
      this.throwIfFailed()
      this.#undo(trial)
      this.#release.get()
    })
  }

  /** A member that cannot begin or undo a trial must return to its checkpoint. */
  #orFail<Result>(work: () => Result): Result {
    try {
      return work()
    } catch (error) {
      this.#failure ??= localFailure(error, this.#path) ?? (error as Error)
      throw (this.queryFailure = this.#failure)
    }
  }

  digest(): Uint8Array {
    if (this.hasTrial) this.endTrial()
    return this.changes.digest()
  }

  /** Gives the following statements of the running command another time and seed. */
  setTime({ now, seed }: CommandTerms): void {
    if (this.#scope !== undefined) this.#scope.agreed = { now, seed: () => seed, streams: 0 }
  }

  /** Runs several commands, and undoes them all unless `stands` accepts the result. */
  together<Result>(work: () => Result, stands: (result: Result) => boolean): Result {
    this.endTrial()
    this.#db.exec('SAVEPOINT _mosaik_together')
    let isKept = false
    try {
      const result = work()
      isKept = stands(result)
      return result
    } finally {
      this.throwIfFailed()
      if (!isKept) {
        this.#db.exec('ROLLBACK TO _mosaik_together')
        reloadSchema(this.#db)
        this.#forgetSchema()
      }
      this.#db.exec('RELEASE _mosaik_together')
    }
  }

  read<Result>(work: () => Result): Result {
    this.endTrial()
    return this.#call('query', work)
  }

  /** Passes the compiled form of `sql` to `use`, which runs it to its end with `parameters`. */
  execute<Result>(sql: string, parameters: unknown[], use: (statement: StatementSync, kind: StatementKind) => Result): Result {
    return this.#attempt(() => {
      const scope = this.#scope
      const compiled = this.#take(sql)
      const undoes = compiled.kind === 'savepoint' && /ROLLBACK/i.test(sql)
      let hasRun = false
      try {
        if (compiled.grows === true && scope?.maxGrowth !== undefined) throw (scope.doom ??= noGrowth())
        if (undoes || compiled.changesStatistics === true) this.#readAhead()
        const result = this.#step({ agreed: scope?.agreed, pure: compiled.pure }, () => use(compiled.statement, compiled.kind))
        if (scope !== undefined && compiled.writesVirtualTable === true)
          scope.checksum = (scope.checksum + parametersChecksum(parameters)) | 0
        if (undoes) scope?.onUndone()
        hasRun = true
        return result
      } finally {
        // After a failed `iterate()`, Node throws the same error at the statement's next run, on the members that still cache it.
        if (hasRun) this.#compiler.putBack(sql, compiled)
        else finalize(compiled.statement)
        if (scope !== undefined && this.mode === 'command' && this.#db.isTransaction) this.#afterStatement(scope, compiled)
      }
    })
  }

  /** Like `execute`, but reads rows on demand until the call ends. A write runs at once, because it would block savepoints. */
  iterate(sql: string, parameters: unknown[], use: (statement: StatementSync) => IterableIterator<unknown>): Iterator<unknown> {
    if (statementKind(splitStatements(sql)[0] ?? '', this.mode === 'below level') !== 'read')
      return this.execute(sql, parameters, (one) => collectRows(use(one), this.mode)).values()
    const rows: OpenRows = new OpenRows(this.#rows(sql, use, () => rows))
    this.#iterators.add(rows)
    return rows
  }

  *#rows(sql: string, use: (statement: StatementSync) => Iterator<unknown>, self: () => OpenRows): Generator {
    const compiled = this.#attempt(() => {
      if (this.mode !== 'query') this.#functions.replace()
      return this.#take(sql)
    })
    const run = { agreed: this.#scope?.agreed, pure: undefined }
    let rows: Iterator<unknown> | undefined
    const next = (): IteratorResult<unknown> => this.#attempt(() => this.#step(run, () => (rows ??= use(compiled.statement)).next()))
    try {
      // A trigger that is created while this statement runs could affect it, and members need not create theirs at the same time.
      if (this.mode !== 'query') this.#attempt(() => this.changes.watchAll())
      self().hasStarted = true
      for (let row = next(); row.done !== true; row = next()) yield row.value
    } finally {
      this.#iterators.delete(self())
      rows?.return?.()
      this.#compiler.putBack(sql, compiled)
    }
  }

  #call<Result>(mode: Mode, work: () => Result): Result {
    this.#compiler.mode = mode
    try {
      return work()
    } finally {
      for (const iterator of this.#iterators) iterator.return()
      this.#iterators.clear()
    }
  }

  #step<Result>(run: StatementRun, work: () => Result): Result {
    this.#functions.run = run
    this.changes.onStatement()
    return this.#compiler.guarded(work)
  }

  /** Does for a command what a COMMIT and the end of a connection would do. */
  #finish(scope: CommandScope): void {
    scope.end()
    if ((this.#hasDeferredKeys || scope.defersKeys) && takeViolations(this.#db))
      throw sqliteError('FOREIGN KEY constraint failed', CONSTRAINT_FOREIGNKEY)
    this.changes.settle(scope.checksum)
    if (scope.maxGrowth !== undefined && this.changes.growth > scope.maxGrowth) throw noGrowth()
  }

  #afterStatement(scope: CommandScope, { kind, changesStatistics, lastIds }: CompiledStatement): void {
    // SQLite reads the statistics only with the schema, so a member that has restarted would choose other plans.
    if (changesStatistics === true) {
      scope.hasEditedSchema = true
      reloadSchema(this.#db)
    }
    if (kind === 'schema' && scope.usesTemp) scope.orDoom(checkTemporaryTables)
    for (const { table, query } of lastIds ?? []) if (query.get() !== undefined) throw (scope.doom ??= lastIdRefusal(table))
  }

  #take(sql: string): CompiledStatement {
    const scope = this.#scope
    const cached = this.#compiler.take(sql)
    if (cached !== undefined && scope?.prepareKeys(cached.keyNeed ?? 'either') !== true) return cached
    const [text, ...others] = splitStatements(withoutRollbacks(sql))
    if (text === undefined || others.length > 0)
      throw refused(`prepare(${JSON.stringify(sql)})`, 'it takes exactly one statement; use exec')
    const kind = statementKind(text, this.mode === 'below level')
    if (scope === undefined) return this.#compileQuery(text, kind)
    return this.mode === 'command' ? this.#compileCommand(scope, text, kind) : this.#compileBelowLevel(text, kind)
  }

  #compileQuery(text: string, kind: StatementKind): CompiledStatement {
    if (kind !== 'read' && kind !== 'pragma') throw writeInQuery()
    if (!this.#iterators.values().some(({ hasStarted }) => hasStarted)) this.#replacing(() => this.#functions.expectQuery(text))
    return { statement: this.#compiler.compile(text).statement, kind }
  }

  #compileBelowLevel(text: string, kind: StatementKind): CompiledStatement {
    if (hasDeferredKey(text)) throw untilUpgrade(refused('INITIALLY DEFERRED', 'one transaction spans many commands; remove the clause'))
    try {
      return this.#compileWatched(text, kind)
    } catch (error) {
      const { refusal } = this.#compiler
      if (refusal !== undefined && scriptStepOf(text) !== undefined) this.#compiler.refusal = untilUpgrade(refusal)
      throw error
    }
  }

  #compileCommand(scope: CommandScope, given: string, kind: StatementKind): CompiledStatement {
    const step = scriptStepOf(given)
    if (step !== undefined) return { statement: this.#db.prepare(scope.carryOut(step)), kind: 'pragma' }
    if (kind === 'schema' && given.includes(HIDDEN_MARK)) throw refused(HIDDEN_MARK, 'such comments belong to Mosaik; remove it')
    const keyNeed = keyNeedOf(given, kind)
    scope.prepareKeys(keyNeed)
    const text = scope.areKeysOff && keyNeed === 'adds' ? withHiddenKeys(given) : given
    // This pragma takes effect while it is compiled, even under EXPLAIN or before a syntax error.
    const defersKeys = /^(?:EXPLAIN|PRAGMA)\b[^]*defer_foreign_keys/i.test(text)
    scope.defersKeys ||= defersKeys
    // SQLite would not check a hidden key.
    if (text !== given) finalize(this.#compileWatched(given, kind).statement)
    const { statement, writesVirtualTable, written, writtenTemp, virtual } = this.#compileWatched(text, kind)
    this.#hasDeferredKeys ||= kind === 'schema' && hasDeferredKey(given)
    scope.usesTemp ||= writtenTemp.size > 0
    if (defersKeys || this.#hasDeferredKeys) this.#needViolations()
    const unguarded =
      kind === 'write'
        ? [...virtual.map((table) => ['main', table] as const), ...writtenTemp.values().map((table) => ['temp', table] as const)]
        : []
    return {
      statement,
      kind: defersKeys ? 'pragma' : kind,
      keyNeed,
      writesVirtualTable,
      grows: writesVirtualTable ? !/^DELETE|'delete'/i.test(text) : fillsNewObject(text),
      changesStatistics: /^ANALYZE/i.test(text) || written.keys().some((table) => table.startsWith('sqlite_stat')),
      pure: kind === 'write' || kind === 'schema' ? this.#functions.pureCallsOf(text) : undefined,
      lastIds: unguarded.flatMap(([schema, table]) =>
        lastIdQueries(this.#db, schema, table).map((sql) => ({ table, query: this.#db.prepare(sql) })),
      ),
    }
  }

  /** Compiles a statement of a command, and lets the digest watch the tables that it writes. */
  #compileWatched(text: string, kind: StatementKind): CompiledStatement & Footprint & { writesVirtualTable: boolean; virtual: string[] } {
    if (kind === 'schema') this.#forgetSchema()
    this.#replacing(() => this.#functions.expect(text, kind === 'schema'))
    const compiled = this.#compiler.compile(text)
    for (const table of compiled.dropped) checkDrop(this.#db, table, this.mode === 'below level')
    const virtual = kind === 'schema' ? [] : [...compiled.written.keys()].filter((table) => this.changes.watch(table))
    return { ...compiled, kind, virtual, writesVirtualTable: kind === 'write' && virtual.some((table) => compiled.written.get(table)) }
  }

  /** A cached query that calls a newly replaced function must replace its others too. */
  #replacing(work: () => void): void {
    const { replaced } = this.#functions
    work()
    if (this.#functions.replaced > replaced) this.#compiler.clear()
  }

  #readSchema(): void {
    const texts = this.#db.prepare('SELECT sql FROM sqlite_schema WHERE sql IS NOT NULL').all() as { sql: string }[]
    for (const { sql } of texts) this.#functions.expect(sql, true)
    this.#hasDeferredKeys = texts.some(({ sql }) => hasDeferredKey(sql))
    if (this.#hasDeferredKeys) this.#needViolations()
  }

  /** Stops a member that could give a command with deferred keys another outcome than the others. */
  #needViolations(): void {
    if (!countsViolations())
      throw (this.#failure = refused('a deferred foreign key', 'this runtime cannot check it; use Node 24.12 or newer'))
  }

  /** Whether a ROLLBACK TO ends the running statements depends on all that a member has undone since its last checkpoint. */
  #readAhead(): void {
    if (this.mode === 'command') for (const iterator of this.#iterators) this.#scope?.orDoom(() => iterator.readAhead())
  }

  #forgetSchema(): void {
    if (this.#scope !== undefined) this.#scope.hasChangedSchema = true
    this.#compiler.clear()
    this.changes.unwatch()
  }

  #attempt<Result>(work: () => Result): Result {
    this.throwIfFailed()
    this.#compiler.refusal = undefined
    try {
      return work()
    } catch (error) {
      const failure = localFailure(error, this.#path)
      const isLocal = this.mode === 'query' || this.hasTrial
      if (!isLocal || !this.#db.isTransaction) this.#failure ??= failure
      if (isLocal) this.queryFailure = this.#failure ?? (MosaikError.is(failure) ? failure : this.queryFailure)
      throw failure ?? this.#compiler.refusal ?? error
    }
  }
}
