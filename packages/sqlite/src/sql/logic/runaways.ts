/** Recognizes the statements that can run without end, or collect more rows than a volume holds. A wrong match costs only a rehearsal. */
import { masked, withoutParameters } from '../../logic/sql-text.ts'
import type { Statement } from '../wire/messages.ts'

const TOKEN = /[(),]|[\w$\x80-\uffff]+/g
/** The reserved words after which a comma no longer separates tables. */
const ENDS_TABLES = new Set(['SELECT', 'VALUES', 'WHERE', 'GROUP', 'HAVING', 'ORDER', 'LIMIT', 'SET', 'RETURNING'])

/** Whether a statement has a `WITH` and a `UNION`, or stores the rows of a query that reads several tables. */
export function canRunAway([sql]: Statement): boolean {
  // These tests spare most writes the scan.
  if (!/SELECT/i.test(sql) || !/UNION|INTO|^CREATE/i.test(sql)) return false
  const tokens: string[] = masked(withoutParameters(sql)).toUpperCase().match(TOKEN) ?? []
  if (tokens.includes('WITH') && tokens.includes('UNION')) return true
  const addsRows = tokens[0] === 'CREATE' ? tokens.slice(1, 3).includes('TABLE') : tokens.includes('INTO')
  return addsRows && selectsFromSeveral(tokens)
}

/** The subqueries of `INSERT … VALUES` give one value each, so only a statement with a `SELECT` outside parentheses counts. */
function selectsFromSeveral(tokens: readonly string[]): boolean {
  /** For each open parenthesis, whether it stands in a list of tables. */
  const outer: boolean[] = []
  let isInTables = false
  let hasSelect = false
  let tables = 0
  for (const [i, token] of tokens.entries()) {
    hasSelect ||= token === 'SELECT' && outer.length === 0
    if (token === '(') outer.push(isInTables)
    else if (token === ')') isInTables = outer.pop() === true
    else if (ENDS_TABLES.has(token)) isInTables = false
    else if (token === 'JOIN' || (token === 'FROM' && tokens[i - 1] !== 'DISTINCT') || (token === ',' && isInTables)) {
      isInTables = true
      tables++
    }
  }
  return hasSelect && tables > 1
}
