import type { Statement } from '../wire/messages.ts'

const JOURNAL_INSERT = /^(insert into "[^]+" \("hash", "created_at", "name", "applied_at"\) values ?\(\?, \?, \?, )\?\)$/
const ISO_TIME = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z$/

/**
 * Drizzle 1.0 binds the current time in the row of its journal, so the migrations of two pods would never be identical. This makes
 * that value the statement's own time, which stores the same text and is not part of the fingerprint.
 */
export function withoutJournalTime(statement: Statement): Statement {
  const { sql, args, seed } = statement
  const start = JOURNAL_INSERT.exec(sql)?.[1]
  if (start === undefined || !Array.isArray(args) || args.length !== 4 || !ISO_TIME.test(String(args[3]))) return statement
  // oxlint-disable-next-line no-restricted-globals -- parsing reads no clock
  const time = Date.parse(String(args[3]))
  if (Number.isNaN(time)) return statement
  return { sql: `${start}strftime('%Y-%m-%dT%H:%M:%fZ', 'now'))`, args: args.slice(0, 3), now: time, seed }
}
