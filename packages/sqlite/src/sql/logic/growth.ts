/** Bounds the growth of the file by its size, for the writes that only copy or index what it holds. */
import { unquotedName } from '../../logic/statement-targets.ts'
import type { Statement } from '../wire/messages.ts'
import { needsRehearsal } from './runaways.ts'

const NAME = String.raw`(?:\w+|"[^"]*"|\x60[^\x60]*\x60|\[[^\]]*\])`
const NAMES = String.raw`${NAME}(?:\s+(?:ASC|DESC))?(?:\s*,\s*${NAME}(?:\s+(?:ASC|DESC))?)*`
const TARGET = String.raw`INSERT\s+INTO\s+(?<target>${NAME})\s*(?:\(\s*${NAMES}\s*\)\s*)?|CREATE\s+TABLE\s+${NAME}\s+AS\s+`
const COPY = new RegExp(
  String.raw`^(?:${TARGET})SELECT\s+(?<columns>\*|${NAMES})\s+FROM\s+(?<source>${NAME})(?:$|\s+WHERE\b(?![^]*SELECT))`,
  'i',
)
const INDEX = new RegExp(
  String.raw`^CREATE\s+(?:UNIQUE\s+)?INDEX\s+(?:IF\s+NOT\s+EXISTS\s+)?${NAME}\s+ON\s+(?<source>${NAME})\s*\(\s*(?<columns>${NAMES})\s*\)`,
  'i',
)
const DROP_COLUMN = new RegExp(String.raw`^ALTER\s+TABLE\s+(?<source>${NAME})\s+DROP\b`, 'i')
const LISTED_NAME = new RegExp(String.raw`(?:^|,)\s*(${NAME})`, 'g')
/** Statements that change neither the rows nor the columns of an existing table. */
const NEUTRAL = /^(?:PRAGMA|BEGIN|COMMIT|END|SAVEPOINT|RELEASE|DROP\s+INDEX|CREATE\s+TABLE)\b/i

/** A copy may take twice its source. An index may take five times its table, because an entry of 1 KiB has a page of its own. */
const INDEX_WEIGHT = 2.5
/** The length of a default's text up to which it counts as part of a row's overhead. */
const SHORT_DEFAULT = 20

export interface Column {
  /** In lower case. */
  readonly name: string
  readonly isGenerated: boolean
  /** The text of its default, or an empty one. */
  readonly fallback: string
}

export interface Table {
  readonly columns: readonly Column[]
  /** Whether it has an index or a trigger. */
  readonly hasDependents: boolean
}

/** Finds an ordinary table by its name in lower case. */
type FindTable = (name: string) => Table | undefined

/**
 * Returns how many copies of the file take as much room as the statements can, beside the rows that triggers count. That is infinite
 * unless they only copy or index stored columns of tables.
 */
export function addedFiles(statements: readonly Statement[], findTable: FindTable): number {
  let copies = 0
  let indexes = 0
  for (const statement of statements.slice(0, statements.findLastIndex(needsRehearsal) + 1)) {
    const { sql } = statement
    if (!needsRehearsal(statement) && NEUTRAL.test(sql)) continue
    const copy = COPY.exec(sql)?.groups
    const parts = copy ?? (INDEX.exec(sql) ?? DROP_COLUMN.exec(sql))?.groups
    if (/\bMATCH\b/i.test(sql) || !(/^REINDEX\b/i.test(sql) || readsStored(findTable, parts?.['source'], parts?.['columns'])))
      return Infinity
    const target = copy?.['target']
    // An earlier statement may have given the target an index.
    if (target !== undefined && (indexes > 0 || !addsOnlyRows(findTable(unquotedName(target))))) return Infinity
    if (copy === undefined) indexes++
    else copies++
  }
  return 2 ** copies * (1 + INDEX_WEIGHT * indexes) - 1
}

/** The rows that are older than a column take no room for its default. */
const isStored = ({ isGenerated, fallback }: Column): boolean => !isGenerated && fallback.length <= SHORT_DEFAULT

/** Whether a list names only columns whose values are in the file, and each of them once. */
function readsStored(findTable: FindTable, source: string | undefined, list = '*'): boolean {
  const table = source === undefined ? undefined : findTable(unquotedName(source))
  if (table === undefined) return false
  if (list === '*') return table.columns.every(isStored)
  const unread = new Set(table.columns.filter(isStored).map(({ name }) => name))
  return list.matchAll(LISTED_NAME).every(([, name]) => unread.delete(unquotedName(name as string)))
}

/** Whether an insert stores little more than the values that it is given. */
function addsOnlyRows(table: Table | undefined): boolean {
  return table?.hasDependents === false && table.columns.every((column) => isStored(column) && !column.fallback.includes('('))
}
