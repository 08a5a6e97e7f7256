import { type TracingChannel, tracingChannel } from 'node:diagnostics_channel'
import type { SqlMode, SqlStatementTrace, SqlTransactionTrace } from '../types.ts'
import type { Statement } from '../wire/messages.ts'

const statementChannel: TracingChannel<SqlStatementTrace, SqlStatementTrace> = tracingChannel('mosaik.sql.statement')
const transactionChannel: TracingChannel<SqlTransactionTrace, SqlTransactionTrace> = tracingChannel('mosaik.sql.transaction')

/** Runs one call with its statements. Subscribers get their texts, but not their arguments. */
export function traceStatements<R>(
  statements: readonly Statement[],
  call: () => Promise<R>,
  transaction?: SqlTransactionTrace,
): Promise<R> {
  if (!statementChannel.hasSubscribers) return call()
  return statementChannel.tracePromise(call, { statements: statements.map(({ sql }) => sql), transaction })
}

/** A transaction that subscribers have seen begin. Only the first call of `end` or `fail` counts. */
export interface TracedTransaction {
  readonly trace: SqlTransactionTrace
  end(outcome: 'commit' | 'rollback'): void
  fail(error: unknown): void
}

/** Announces a transaction that begins to wait for its turn. Returns undefined without a subscriber. */
export function traceTransaction(mode: SqlMode): TracedTransaction | undefined {
  if (!transactionChannel.hasSubscribers) return undefined
  const trace = { mode }
  const { promise, resolve, reject } = Promise.withResolvers<'commit' | 'rollback'>()
  transactionChannel.tracePromise(() => promise, trace).catch(() => {}) // the transaction's caller gets the error
  return { trace, end: resolve, fail: reject }
}
