/** libSQL, and SQLite before 3.47, read the message of `RAISE(ABORT, "text")` as a string. Newer versions read it as a name. */
import { masked } from '../../logic/sql-text.ts'
import { tokensOf } from './table-references.ts'

const BEFORE_MESSAGE = /^RAISE \( (?:ABORT|FAIL|ROLLBACK) ,$/i

/** Gives single quotes to such messages in a `CREATE TRIGGER`. A message that is a longer expression stays as it is. */
export function withRaisedStrings(sql: string): string {
  if (!/^CREATE\b[^]*RAISE/i.test(sql) || !/^CREATE\s+(?:TEMP\w*\s+)?TRIGGER\b/i.test(masked(sql))) return sql
  const tokens = tokensOf(sql)
  const texts = tokens.map(({ text }) => text)
  return tokens
    .filter(({ text }, i) => /^"[^]*"$/.test(text) && texts[i + 1] === ')' && BEFORE_MESSAGE.test(texts.slice(i - 4, i).join(' ')))
    .reduceRight((whole, { text, start, end }) => {
      const message = text.slice(1, -1).replaceAll('""', '"').replaceAll("'", "''")
      return `${whole.slice(0, start)}'${message}'${whole.slice(end)}`
    }, sql)
}
