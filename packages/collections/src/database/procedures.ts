import { type CanonicalValue, MosaikError } from '@mosaik/core'
import { check, closedError, deadline, renderError, withoutContext } from '@mosaik/core/internal'
import type { CallOptions, LineageId } from '@mosaik/raft'
import { type ProcedureHandler, type ProcedureRouter, readOnlyError } from '@mosaik/raft/internal'
import { retryTransient } from '../host/log.ts'
import type { Database } from '../types/database.ts'
import type { DatabaseRuntime } from './runtime.ts'

type Starter = Parameters<typeof defineProcedure<CanonicalValue, CanonicalValue | undefined>>[1]
/** A reply, with the version that the state of its node had. */
type VersionedReply = readonly [lineage: LineageId | null, index: number, reply?: CanonicalValue]
type ProcedureOptions = CallOptions & { readonly isAhead?: boolean }

/** The procedures whose code this process has loaded. */
const DEFINED = new Map<string, Starter>()
const NO_TIMER = { after: () => () => {} }
const RUNS_HERE =
  'no replica of the database %s has the procedure %s, so this client runs it on copies of its own, which is slower; ' +
  'upgrade the replicas, or load the same library in their program'

/**
 * Defines a *procedure*: code of a library that runs where the data is. Every replica in this process then serves it. Put a version
 * into `name`, and raise it when requests or replies change. `start` runs at a node's first call, and returns the handler.
 *
 * The result takes a database, and returns the function that calls the procedure: at the leader, or at another replica if the leader
 * lacks it. If no replica has it, a client runs it itself. A call runs at most once. It rejects with `ERR_OFFLINE` if it was not sent,
 * and with `ERR_UNKNOWN` if its reply is missing. When it resolves, this node's copies include all that the handler has seen.
 * The `timeout` of a call may be `Infinity`.
 */
export function defineProcedure<Request extends CanonicalValue, Reply extends CanonicalValue | void>(
  name: string,
  start: (
    db: Database,
    node: {
      /** Aborts when this node stops running the procedure. Close its handles then. */
      readonly signal: AbortSignal
      /** Returns the bytes that this node's collections take, and their limit. */
      readonly memory: () => { readonly used: number; readonly limit: number }
    },
  ) => (request: Request, signal: AbortSignal) => Reply | Promise<Reply>,
): (db: Database) => (request: Request, options?: CallOptions) => Promise<Reply> {
  check.callback('start', start ?? null)
  DEFINED.set(check.text('name', name, { min: 1, max: 256 }), start as unknown as Starter)
  return (db) => {
    const procedures = (db as unknown as { readonly procedures?: DatabaseProcedures } | undefined)?.procedures
    if (procedures === undefined) throw new MosaikError('ERR_INVALID_OPTION', `the procedure ${name} needs network.database(name)`)
    procedures.bound.set(name, (node) => start(db, node) as unknown as ReturnType<Starter>)
    return async (request, options) => (await procedures.call(name, request, check.options('options', options))) as Reply
  }
}

/** Calls and runs the procedures of one database on this node. */
export class DatabaseProcedures {
  /** The procedures that were given this database. They may come from another copy of this package, and have a wrapper of the database. */
  readonly bound: Map<string, (node: Parameters<Starter>[1]) => ReturnType<Starter>> = new Map()
  readonly #db: Database
  readonly #host: DatabaseRuntime
  readonly #routes = new Map<string, ReturnType<ProcedureRouter>>()
  /** On a replica, the handlers that all callers share. */
  readonly #served = new Map<string, ProcedureHandler>()
  readonly #warned = new Set<string>()
  /** The version of the last reply that has not waited for the copies. */
  #ahead: readonly [lineage: LineageId | null, index: number] | undefined

  constructor(db: Database, host: DatabaseRuntime) {
    const { group } = host.log
    this.#db = db
    this.#host = host
    if (group !== undefined)
      group.leadership.procedureNamed = (name) => (this.bound.has(name) || DEFINED.has(name) ? this.#serve(name) : undefined)
  }

  aheadOfCopies(timeout: number): ProcedureOptions {
    return { timeout, isAhead: true }
  }

  async arrival(given: AbortSignal, ms?: number): Promise<boolean> {
    const [{ endpoint, log, root, signal: ended }, ahead] = [this.#host, this.#ahead]
    const hasArrived = log.client?.arrival()
    const lacksCopy = (): boolean => log.client?.lacksCopy === true
    const isDecided = (): boolean => (lacksCopy() ? ms !== undefined : this.#db.isOnline && hasArrived?.() !== false)
    if (isDecided() && (ahead === undefined || this.#includes(...ahead))) return !lacksCopy()
    const wait = async (signal: AbortSignal): Promise<boolean> => {
      if (ahead !== undefined) await retryTransient(endpoint.clock, async () => await this.#catchUp(...ahead, signal), signal, ended)
      await root.until(isDecided, { signal })
      return !lacksCopy()
    }
    const [clock, late] = [ms === undefined ? NO_TIMER : endpoint.clock, (): Error => new Error('the copies are late')]
    try {
      return await deadline(clock, Math.ceil(ms ?? Infinity), wait, late, { signal: given })
    } catch {
      return false
    }
  }

  call(name: string, request: CanonicalValue, options: ProcedureOptions): Promise<CanonicalValue | undefined> {
    const { endpoint, log } = this.#host
    const timeout = options.timeout === Infinity ? Infinity : check.duration('timeout', options.timeout, { default: 15_000 })
    this.#host.signal.throwIfAborted()
    if (log.client?.isReader === true)
      throw readOnlyError(`it cannot call the procedure ${name}, which may write; use the database's secret`)
    const route = this.#routes.get(name) ?? withoutContext(() => this.#route(name))
    let isSent = false
    const late = (): Error =>
      isSent
        ? new MosaikError('ERR_UNKNOWN', `the procedure ${name} may or may not have run: ${log.missing ?? `no reply within ${timeout} ms`}`)
        : new MosaikError('ERR_OFFLINE', `the procedure ${name} has not run: ${log.missing ?? 'no replica has accepted the call'}`)
    const send = async (signal: AbortSignal): Promise<CanonicalValue | undefined> => {
      while (route.value === undefined) await route.until((callee) => callee !== undefined, { signal })
      signal.throwIfAborted()
      isSent = true
      const [lineage, index, reply] = (await route.value.call(request, signal)) as VersionedReply
      if (options.isAhead === true) this.#ahead = [lineage, index]
      else await this.#catchUp(lineage, index, signal)?.catch(() => Promise.reject(late()))
      return reply
    }
    return deadline(timeout === Infinity ? NO_TIMER : endpoint.clock, timeout, send, late, options)
  }

  #includes(lineage: LineageId | null, index: number): boolean {
    const { log } = this.#host
    return log.client?.hasCopies === false || (lineage === log.lineage && index <= log.applied && !log.isEarly)
  }

  #catchUp(lineage: LineageId | null, index: number, signal: AbortSignal): Promise<unknown> | undefined {
    const { log, root } = this.#host
    if (this.#includes(lineage, index)) return undefined
    // A client gets a frame at once only if it asks for one.
    if (log.client !== undefined || lineage !== log.lineage || log.isEarly) return log.read({ signal })
    return root.until(() => lineage !== log.lineage || index <= log.applied, { signal })
  }

  #route(name: string): ReturnType<ProcedureRouter> {
    const { log, root } = this.#host
    const route = log.route(name, (ended) => {
      if (log.client === undefined) return this.#serve(name)
      if (!this.#warned.has(name)) root.logger.warn(RUNS_HERE, root.publicName, name)
      this.#warned.add(name)
      return this.#start(name, ended)
    })
    this.#routes.set(name, route)
    return route
  }

  #serve(name: string): ProcedureHandler {
    if (!this.#served.has(name)) this.#served.set(name, this.#start(name, this.#host.signal))
    return this.#served.get(name) as ProcedureHandler
  }

  #start(name: string, ended: AbortSignal): ProcedureHandler {
    const { log, memory, root } = this.#host
    const node = { signal: ended, memory: () => memory.usage ?? { used: root.machine.bytes, limit: Infinity } }
    let handler: ReturnType<Starter> | undefined
    const run = async (request: CanonicalValue, signal: AbortSignal): Promise<CanonicalValue> => {
      try {
        if (root.isEarly) await root.untilLoaded({ signal })
        if (ended.aborted) throw closedError('the database')
        handler ??= this.bound.get(name)?.(node) ?? (DEFINED.get(name) as Starter)(this.#db, node)
        const reply = await handler(request, signal)
        return [log.lineage ?? null, log.applied, ...(reply === undefined ? [] : [reply])]
      } catch (error) {
        if (MosaikError.is(error) || signal.aborted) throw error
        root.logger.error('the procedure %s has failed: %o', name, error)
        throw new MosaikError('ERR_HANDLER_FAILED', `the procedure ${name} has failed: ${renderError(error).message}`)
      }
    }
    return (request, signal) => withoutContext(run, request, signal)
  }
}
