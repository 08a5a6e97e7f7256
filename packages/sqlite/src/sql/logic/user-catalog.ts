/** Rewrites a read so that it sees what a connection to the user's own file would: none of Mosaik's objects, and the client's keys. */
import { scriptStepOf } from '../../logic/sql-text.ts'
import { type TableReference, tableReferences, type Token, tokensOf } from './table-references.ts'

const CATALOG = /^(?:sqlite_(?:temp_)?(?:master|schema)|pragma_table_list)$/
const MENTIONS_CATALOG = /sqlite_(?:temp_)?(?:master|schema)|table_list|foreign_keys/i
/** `PRAGMA table_list`, in its tokens with a space between them. The groups have the schema and the table. */
const TABLE_LIST = /^pragma(?: (main|temp) \.)? table_list(?: = (.+)| \( (.+) \))?$/s
const ROWID = /^(?:rowid|oid|_rowid_)$/
/** `mosaik_jobs` is the table of `openOutbox`, and the names of its indexes continue with a space. */
const IS_USERS = "name NOT GLOB '_mosaik*' AND name != 'mosaik_jobs' AND name NOT GLOB 'mosaik_jobs *'"
const KEYS_ARE_OFF = 'SELECT 0 AS foreign_keys'

interface Edit {
  readonly start: number
  readonly end: number
  readonly text: string
}

export interface RewrittenRead {
  readonly sql: string
  /** Returns the name that a column has in the given text. SQLite names an expression, such as a subquery, by its text. */
  readonly givenName: (column: string) => string
}

/** A quick test that rules out ordinary statements. */
export const mayReadCatalog = (sql: string): boolean => MENTIONS_CATALOG.test(sql)

/** Returns undefined for a statement that needs no change. `sql` must be a read, or a pragma. */
export function rewriteRead(sql: string, areKeysOff: boolean): RewrittenRead | undefined {
  const tokens = tokensOf(sql)
  const edits = /^(?:SELECT|WITH|VALUES)\b/i.test(sql) ? queryEdits(sql, tokens, areKeysOff) : pragmaEdits(sql, tokens, areKeysOff)
  if (edits.length === 0) return undefined
  const longestFirst = edits.toSorted((a, b) => b.text.length - a.text.length)
  return {
    sql: edits
      .toSorted((a, b) => b.start - a.start)
      .reduce((whole, { start, end, text }) => whole.slice(0, start) + text + whole.slice(end), sql),
    givenName: (column) => longestFirst.reduce((name, { start, end, text }) => name.replaceAll(text, () => sql.slice(start, end)), column),
  }
}

function pragmaEdits(sql: string, tokens: readonly Token[], areKeysOff: boolean): Edit[] {
  const replacedBy = (text: string): Edit[] => [{ start: 0, end: sql.length, text }]
  if (areKeysOff && scriptStepOf(sql) === 'read keys') return replacedBy(KEYS_ARE_OFF)
  const found = tokens.length > 7 ? null : TABLE_LIST.exec(tokens.map(({ name }) => name).join(' '))
  if (found === null) return []
  const [, schema, assigned, table = assigned] = found
  const argument = table === undefined ? '' : `('${table.replaceAll("'", "''")}')`
  return replacedBy(
    `SELECT * FROM pragma_table_list${argument} WHERE ${IS_USERS}${schema === undefined ? '' : ` AND schema = '${schema}'`}`,
  )
}

function queryEdits(sql: string, tokens: readonly Token[], areKeysOff: boolean): Edit[] {
  const references = tableReferences(tokens, (name) => CATALOG.test(name) || (areKeysOff && name === 'pragma_foreign_keys'))
  const edits = references.flatMap((reference) =>
    reference.isFirst && CATALOG.test(reference.table.name) ? [filteringJoin(sql, reference)] : subqueryEdits(sql, tokens, reference),
  )
  // Two references with one name find the same qualifiers.
  return [...new Map(edits.map((edit) => [edit.start, edit])).values()]
}

/** The table itself stays in the query, and so does its `rowid`. `USING` keeps the filter's columns out of `*`, and `CROSS` keeps the order. */
function filteringJoin(sql: string, { schema, table, end }: TableReference): Edit {
  const key = table.name === 'pragma_table_list' ? 'schema, name' : 'type, name'
  const source = `${schema === undefined ? '' : `${schema.text}.`}${table.name}`
  const start = (schema ?? table).start
  return {
    start,
    end,
    text: `${sql.slice(start, end)} CROSS JOIN (SELECT DISTINCT ${key} FROM ${source} WHERE ${IS_USERS}) USING (${key})`,
  }
}

/** After another table, `USING` could take that table's columns. A subquery has no `rowid`, so it gets one as a column if the query needs it. */
function subqueryEdits(sql: string, tokens: readonly Token[], { schema, table, alias, tableEnd, end }: TableReference): Edit[] {
  const { name, text } = alias ?? table
  const start = (schema ?? table).start
  const qualifiers = tokens.keys().filter((i) => tokens[i]?.name === name && tokens[i + 1]?.text === '.')
  const edits: Edit[] = []
  const columns = new Set(['*'])
  for (const i of qualifiers) {
    const column = tokens[i + 2]?.name ?? ''
    if (ROWID.test(column)) columns.add(`rowid AS ${column}`)
    // A subquery is in no schema, so `main.sqlite_schema.name` loses its first part.
    const outer = tokens[i - 1]?.text === '.' ? tokens[i - 2] : undefined
    if (outer !== undefined && outer.name === (schema?.name ?? outer.name) && /^(?:main|temp)$/.test(outer.name))
      edits.push({ start: outer.start, end: (tokens[i] as Token).start, text: `/*${outer.text}.*/` })
  }
  const rows = CATALOG.test(table.name)
    ? `SELECT ${[...columns].join(', ')} FROM ${sql.slice(start, tableEnd)} WHERE ${IS_USERS}`
    : KEYS_ARE_OFF
  return [...edits, { start, end, text: `(${rows}) AS ${text}` }]
}
