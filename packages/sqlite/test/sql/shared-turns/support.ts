import { vi } from 'vitest'
import type { SqlClient } from '../../../src/index.ts'
import { column } from '../pods.ts'

export const SHARING = { shareCommits: true }
export const COUNTER = 'CREATE TABLE t (v); INSERT INTO t VALUES (0)'
export const INCREMENT = 'UPDATE t SET v = v + 1'

export const valueOf = async (on: Pick<SqlClient, 'execute'>) => (await column(on, 'SELECT v FROM t'))[0]

/** Commits these statements in one transaction, and returns the first column of the last. */
export async function commit(sql: SqlClient, ...statements: string[]) {
  await using tx = await sql.transaction()
  let values: unknown[] = []
  for (const statement of statements) values = await column(tx, statement)
  await tx.commit()
  return values
}

/** Returns a function that lists the commands since its last call: a `commits` as the number of its transactions, and others by their type. */
export function watchCommands(sql: SqlClient) {
  const spy = vi.spyOn(sql.group, 'execute')
  const calls = spy.mock.calls as unknown as [[type: string, writer: unknown, transactions: unknown[]]][]
  return () => calls.splice(0).map(([[type, , transactions]]) => (type === 'commits' ? transactions.length : type))
}
