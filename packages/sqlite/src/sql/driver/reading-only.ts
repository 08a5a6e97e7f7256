/** What a read key, or an HTTP token that only reads, allows. No parser decides that: SQLite itself refuses a write in these queries. */
import { readOnlyError } from '@mosaik/raft/internal'
import { typeOfTuple } from '../wire/tuples.ts'
import type { SqlGroup } from './calls.ts'

/** The other queries belong to writers. With `places` and `try`, for example, a caller could write into an open transaction. */
const READER_QUERIES: ReadonlySet<unknown> = new Set(['read', 'compile'])

export function onlyReads(query: unknown): boolean {
  return READER_QUERIES.has(typeOfTuple(query))
}

export function writeRefusal(): Error {
  return readOnlyError('the statement has not run; use the full key or token to write')
}

/** Returns a view of `group` that refuses every command, and each query that a replica refuses to a read key. */
export function readingOnly(group: SqlGroup): SqlGroup {
  return {
    isReader: true,
    execute: () => Promise.reject(writeRefusal()),
    query: (query, options) => (onlyReads(query) ? group.query(query, options) : Promise.reject(writeRefusal())),
    close: () => group.close(),
  }
}
