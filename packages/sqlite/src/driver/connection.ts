import type { DatabaseSync, StatementSync } from 'node:sqlite'
import { MosaikError } from '@mosaik/core'
import { splitStatements, statementKind, type StatementKind, withoutDeferredKeys, withoutRollbacks } from '../logic/sql-text.ts'
import { ChangeDigest } from './change-digest.ts'
import { actionRefusal, checkDrop, guardFunctions, refused, writeInQuery } from './refusals.ts'
import { localFailure, sqlite } from './runtime.ts'

const MAX_CACHED_STATEMENTS = 256
const MAX_CACHED_LENGTH = 16_384

interface CompiledStatement {
  readonly statement: StatementSync
  readonly kind: StatementKind
  readonly writesVirtualTable: boolean
}

/** Frees a statement before the garbage collector does, which does not know its size. Early versions of Node 24 cannot. */
const finalize = ({ statement }: CompiledStatement): void => (statement as Partial<Disposable>)[Symbol.dispose]?.()

/** Runs the user's statements within a database's open transaction, which they can neither end nor leave. */
export class GuardedConnection {
  readonly changes: ChangeDigest
  /** See `DiskStateMachine.queryFailure`. */
  queryFailure: Error | undefined
  readonly #db: DatabaseSync
  readonly #path: string
  readonly #begin: StatementSync[]
  readonly #release: StatementSync
  /** Idle statements, least recently used first. The authorizer runs only when one is compiled, so each mode has its own. */
  readonly #caches = { apply: new Map<string, CompiledStatement>(), query: new Map<string, CompiledStatement>() }
  readonly #iterators = new Set<Generator>()
  #mode: 'apply' | 'query' = 'apply'
  #isGuarding = false
  #hasChangedSchema = false
  #writesVirtualTable = false
  /** The tables that the statement being compiled would drop. */
  #dropped: string[] = []
  #refusal: Error | undefined
  #failure: Error | undefined

  constructor(db: DatabaseSync, path: string) {
    this.#db = db
    this.#path = path
    this.changes = new ChangeDigest(db)
    guardFunctions(db, () => this.#mode === 'query')
    const { SQLITE_OK, SQLITE_DENY, SQLITE_INSERT, SQLITE_UPDATE, SQLITE_DELETE, SQLITE_DROP_TABLE } = sqlite.constants
    db.setAuthorizer((action, ...names) => {
      if (!this.#isGuarding || names[3]?.startsWith('_mosaik ') === true) return SQLITE_OK
      const isDirectWrite = [SQLITE_INSERT, SQLITE_UPDATE, SQLITE_DELETE].includes(action) && names[3] === null
      this.#writesVirtualTable ||= isDirectWrite && this.changes.virtualTables.has(`${names[0]}`)
      if (action === SQLITE_DROP_TABLE) this.#dropped.push(`${names[0]}`)
      const refusal = actionRefusal(action, names, this.#mode === 'query')
      this.#refusal ??= refusal
      return refusal === undefined ? SQLITE_OK : SQLITE_DENY
    })
    // Each command starts with `last_insert_rowid()` and `changes()` at 0, as it would after a restart.
    db.exec('CREATE TEMP TABLE _mosaik_reset (id INTEGER PRIMARY KEY)')
    const begin = ['REPLACE INTO _mosaik_reset VALUES (0)', 'DELETE FROM _mosaik_reset WHERE 0', 'SAVEPOINT _mosaik']
    this.#begin = begin.map((sql) => db.prepare(sql))
    this.#release = db.prepare('RELEASE _mosaik')
  }

  /** Throws if this member has failed, even if the user's code has caught that error. */
  throwIfFailed(): void {
    if (this.#failure !== undefined) throw this.#failure
    if (!this.#db.isTransaction)
      throw new MosaikError('ERR_STORAGE', `SQLite has ended the transaction of ${this.#path}; restart this member`)
  }

  /** Runs `work` atomically. If it throws, its changes are undone and the error is returned. */
  write<Reply>(work: () => Reply): Reply | Error {
    this.throwIfFailed()
    this.changes.watch()
    const { sum } = this.changes
    for (const statement of this.#begin) statement.run()
    this.#hasChangedSchema = false
    let reply: Reply | Error
    try {
      reply = this.#call('apply', work)
    } catch (cause) {
      reply = Error.isError(cause) ? cause : new Error(String(cause), { cause })
    }
    this.throwIfFailed()
    if (Error.isError(reply)) {
      this.#db.exec('ROLLBACK TO _mosaik')
      this.changes.sum = sum
      if (this.#hasChangedSchema) this.#forgetSchema()
    }
    this.#release.run()
    this.changes.addRecorded()
    return reply
  }

  read<Result>(work: () => Result): Result {
    this.throwIfFailed()
    return this.#call('query', work)
  }

  #call<Result>(mode: 'apply' | 'query', work: () => Result): Result {
    this.#mode = mode
    try {
      return work()
    } finally {
      for (const iterator of this.#iterators) iterator.return(undefined)
      this.#iterators.clear()
    }
  }

  /** Passes the compiled form of `sql` to `use`, which runs it to its end with `parameters`. */
  execute<Result>(sql: string, parameters: unknown[], use: (statement: StatementSync) => Result): Result {
    return this.#attempt(() => {
      const compiled = this.#take(sql)
      try {
        const result = this.#guarded(() => use(compiled.statement))
        if (compiled.writesVirtualTable) this.changes.addParameters(parameters)
        if (compiled.kind === 'savepoint' && this.#hasChangedSchema && /ROLLBACK/i.test(sql)) this.#forgetSchema()
        return result
      } finally {
        this.#putBack(sql, compiled)
      }
    })
  }

  /** Like `execute`, but reads rows on demand until the call ends. A write runs at once, because it would block savepoints. */
  iterate(sql: string, parameters: unknown[], use: (statement: StatementSync) => IterableIterator<unknown>): Iterator<unknown> {
    if (statementKind(splitStatements(sql)[0] ?? '') !== 'read') return this.execute(sql, parameters, (one) => [...use(one)]).values()
    const rows: Generator = this.#rows(sql, use, () => this.#iterators.delete(rows))
    this.#iterators.add(rows)
    return rows
  }

  *#rows(sql: string, use: (statement: StatementSync) => Iterator<unknown>, onEnd: () => void): Generator {
    const compiled = this.#attempt(() => this.#take(sql))
    let rows: Iterator<unknown> | undefined
    const next = (): IteratorResult<unknown> => this.#attempt(() => this.#guarded(() => (rows ??= use(compiled.statement)).next()))
    try {
      for (let row = next(); row.done !== true; row = next()) yield row.value
    } finally {
      onEnd()
      rows?.return?.()
      this.#putBack(sql, compiled)
    }
  }

  #take(sql: string): CompiledStatement {
    const cache = this.#caches[this.#mode]
    const cached = cache.get(sql)
    cache.delete(sql)
    if (cached !== undefined) return cached
    const [text, ...others] = splitStatements(withoutRollbacks(sql))
    if (text === undefined || others.length > 0)
      throw refused(`prepare(${JSON.stringify(sql)})`, 'it takes exactly one statement; use exec')
    if (withoutDeferredKeys(text) !== text) throw refused('INITIALLY DEFERRED', 'one transaction spans many commands; remove the clause')
    const kind = statementKind(text)
    if (this.#mode === 'query' && kind !== 'read' && kind !== 'pragma') throw writeInQuery()
    if (kind === 'schema') this.#forgetSchema()
    else if (this.#mode === 'apply') this.changes.watch()
    this.#writesVirtualTable = false
    this.#dropped = []
    const statement = this.#guarded(() => this.#db.prepare(text))
    for (const table of this.#dropped) checkDrop(this.#db, table)
    return { statement, kind, writesVirtualTable: kind === 'write' && this.#writesVirtualTable }
  }

  #putBack(sql: string, compiled: CompiledStatement): void {
    if (compiled.kind === 'schema' || compiled.kind === 'pragma' || sql.length > MAX_CACHED_LENGTH) return finalize(compiled)
    this.#shrink(this.#caches[this.#mode].set(sql, compiled), MAX_CACHED_STATEMENTS)
  }

  #shrink(cache: Map<string, CompiledStatement>, size: number): void {
    if (cache.size <= size) return
    for (const [sql, compiled] of cache.entries().take(cache.size - size)) {
      cache.delete(sql)
      finalize(compiled)
    }
  }

  #forgetSchema(): void {
    this.#hasChangedSchema = true
    for (const cache of Object.values(this.#caches)) this.#shrink(cache, 0)
    this.changes.unwatch()
  }

  #guarded<Result>(work: () => Result): Result {
    this.#isGuarding = true
    try {
      return work()
    } finally {
      this.#isGuarding = false
    }
  }

  #attempt<Result>(work: () => Result): Result {
    this.throwIfFailed()
    this.#refusal = undefined
    try {
      return work()
    } catch (error) {
      const failure = localFailure(error, this.#path)
      if (this.#mode === 'apply' || !this.#db.isTransaction) this.#failure = failure
      if (this.#mode === 'query' && MosaikError.is(failure)) this.queryFailure = failure
      throw failure ?? this.#refusal ?? error
    }
  }
}
