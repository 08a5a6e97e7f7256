/** Finds the `SELECT` or `VALUES` that gives an insert its rows. */
import { isNamed } from './parameters.ts'
import { outerText, parameterSlots } from './sql-text.ts'
import { WORD } from './statement-targets.ts'

/** The part of an insert between its `WITH` and its source. */
const TARGET = new RegExp(
  String.raw`\b(?:INSERT(?:\s+OR\s+\w+)?|REPLACE)\s+INTO\s*(?:${WORD}\s*\.\s*)?${WORD}\s*(?:AS\s*${WORD}\s*)?(?:\( *\)\s*)?`,
  'i',
)
const UPSERT = /\bON\s+CONFLICT\s*(?:\(|DO\b)|$/i
const ONE_ROW = /^(?:DEFAULT\s+VALUES|VALUES\s*\( *\))\s*$/i

/** Returns the source as a query, unless the statement is not an insert, has a single row, or has `RETURNING`. */
export function sourceOfInsert(statement: string): string | undefined {
  const outer = outerText(statement)
  const target = TARGET.exec(outer)
  if (target === null || /\bRETURNING\b/i.test(outer)) return undefined
  const start = target.index + target[0].length
  const end = start + outer.slice(start).search(UPSERT)
  if (ONE_ROW.test(outer.slice(start, end))) return undefined
  const [before, source] = [statement.slice(0, target.index), statement.slice(start, end)]
  return before !== '' && /^WITH/i.test(source) ? `${before} SELECT * FROM (${source})` : before + source
}

/** Returns the arguments of an insert without those that only its upsert takes. */
export function argumentsOfSource(source: string, given: readonly unknown[]): unknown[] {
  const slots = parameterSlots(source, Infinity)
  const names = new Set(slots.flatMap((name) => (name === null ? [] : [name, name.slice(1)])))
  const named = given.filter(isNamed).map((one) => Object.fromEntries(Object.entries(one).filter(([name]) => names.has(name))))
  const unnamed = slots.filter((name) => name === null || name.startsWith('?'))
  return [...named, ...given.filter((one) => !isNamed(one)).slice(0, unnamed.length)]
}
