/** Finds the places at which a query names a table. */
import { withoutParameters } from '../../logic/sql-text.ts'
import { unquotedName } from '../../logic/statement-targets.ts'

const TOKEN = /(--[^\n]*|\/\*[^]*?(?:\*\/|$))|(?:'[^']*')+|(?:"[^"]*")+|(?:`[^`]*`)+|\[[^\]]*\]|\?+\d*|[\w$\x80-\uffff]+|\S/g
/** The words after which a comma or a parenthesis no longer begins a table. */
const ENDS_TABLES = /^(?:SELECT|VALUES|WITH|WHERE|GROUP|HAVING|ORDER|LIMIT)$/i
/** The tokens that may follow a table and its alias. The empty one is the end of the query. */
const FOLLOWS_TABLE =
  /^(?:[),]?|ON|USING|JOIN|NATURAL|LEFT|RIGHT|FULL|INNER|CROSS|OUTER|WHERE|GROUP|HAVING|WINDOW|ORDER|LIMIT|UNION|INTERSECT|EXCEPT)$/i

export interface Token {
  readonly text: string
  /** The text in lower case, and without quotes. */
  readonly name: string
  readonly start: number
  readonly end: number
}

export interface TableReference {
  readonly schema: Token | undefined
  readonly table: Token
  readonly alias: Token | undefined
  /** Position after the table's name, or after its arguments. */
  readonly tableEnd: number
  /** Position after the alias and `NOT INDEXED` too. */
  readonly end: number
  /** Whether it follows `FROM` directly. */
  readonly isFirst: boolean
}

/** Leaves out the comments. A named parameter becomes a run of `?`. */
export function tokensOf(sql: string): Token[] {
  return withoutParameters(sql)
    .matchAll(TOKEN)
    .filter(([, comment]) => comment === undefined)
    .map(({ 0: text, index }) => ({ text, name: unquotedName(text), start: index, end: index + text.length }))
    .toArray()
}

const isAt = (tokens: readonly Token[], i: number, word: string): boolean => tokens[i]?.text.toUpperCase() === word

/**
 * Returns the references to the tables that `isWanted` accepts. It leaves out those to the query's own `WITH` tables, those with a
 * syntax error, and table-valued functions with other arguments than one string or parameter, which may depend on another table.
 */
export function tableReferences(tokens: readonly Token[], isWanted: (name: string) => boolean): TableReference[] {
  const references: TableReference[] = []
  const defined = new Set<string>()
  /** For each open parenthesis, whether it stands in a list of tables. */
  const outer: boolean[] = []
  let isInTables = false
  let isAtTable = false
  for (const [i, { text, name }] of tokens.entries()) {
    if (isAtTable) {
      const reference = referenceAt(tokens, i)
      if (reference !== undefined && isWanted(reference.table.name)) references.push(reference)
    } else if (isDefinition(tokens, i)) defined.add(name)
    if (text === '(') {
      outer.push(isInTables)
      isInTables = isAtTable
    } else if (text === ')') isInTables = outer.pop() === true
    else if (ENDS_TABLES.test(text)) isInTables = false
    const beginsTable = isAt(tokens, i, 'JOIN') || (isAt(tokens, i, 'FROM') && !isAt(tokens, i - 1, 'DISTINCT'))
    isInTables ||= beginsTable
    isAtTable = beginsTable || (isInTables && (text === ',' || text === '('))
  }
  return references.filter(({ schema, table }) => schema !== undefined || !defined.has(table.name))
}

/** Whether a token that does not stand for a table is the name of a table of `WITH`. */
function isDefinition(tokens: readonly Token[], i: number): boolean {
  if (!/^(?:WITH|RECURSIVE|,)$/i.test(tokens[i - 1]?.text ?? '')) return false
  return isAt(tokens, i + 1, '(') || (isAt(tokens, i + 1, 'AS') && /^(?:\(|NOT|MATERIALIZED)$/i.test(tokens[i + 2]?.text ?? ''))
}

/** https://sqlite.org/syntax/table-or-subquery.html */
function referenceAt(tokens: readonly Token[], first: number): TableReference | undefined {
  const textAt = (i: number): string => tokens[i]?.text ?? ''
  const schema = textAt(first + 1) === '.' ? tokens[first] : undefined
  let next = schema === undefined ? first : first + 2
  const table = tokens[next++]
  if (table === undefined) return undefined
  if (textAt(next) === '(') {
    next += /^['?]/.test(textAt(next + 1)) ? 2 : 1
    if (textAt(next++) !== ')') return undefined
  }
  const tableEnd = (tokens[next - 1] as Token).end
  const hasAlias = !FOLLOWS_TABLE.test(textAt(next)) && !isAt(tokens, next, 'NOT')
  if (isAt(tokens, next, 'AS')) next++
  const alias = hasAlias ? tokens[next++] : undefined
  if (isAt(tokens, next, 'NOT') && isAt(tokens, next + 1, 'INDEXED')) next += 2
  const end = tokens[next - 1]?.end
  if (end === undefined || !FOLLOWS_TABLE.test(textAt(next))) return undefined
  return { schema, table, alias, tableEnd, end, isFirst: isAt(tokens, first - 1, 'FROM') }
}
