import { Argument, Option, type ProgramCommand, type Run } from '@mosaik/cli'
import { readText } from '@mosaik/cli/files'
import { encodingFlag } from '@mosaik/cli/internal'
import { abortable } from '@mosaik/core/internal'
import { groupKey, MosaikError } from '@mosaik/node'
import type { SqlClient, SqlError, SqlResultSet } from '@mosaik/sqlite'
import { messageFor, QUERY, scriptStepOf, statementKind } from '@mosaik/sqlite/internal'
import { connectToNetwork } from '../connect.ts'
import { declare } from '../data/audit.ts'
import { withTicketAdvice } from '../data/collections/tickets.ts'
import { safeJson } from '../data/files/cells.ts'
import { type Format, FORMATS, writeLines } from '../data/files/export.ts'
import { type InputFlags, readFailure, rulesOf } from '../data/files/input.ts'
import { openRunningSql } from '../data/sql/open.ts'
import { csvRows, jsonRows, tableRows } from '../data/sql/rows.ts'
import { MAX_SCRIPT, parseScript, scriptError, type ScriptStatement, scriptTooLarge } from '../data/sql/script.ts'
import { invalidOption } from '../errors.ts'
import { createScreen, outputDrained } from '../terminal/screen.ts'
import { sanitize } from '../terminal/text.ts'
import { plural } from '../terminal/units.ts'

interface SqlFlags extends InputFlags {
  readonly statement?: string
  readonly groupSecret?: string
  readonly write?: boolean
  readonly format?: Format
}

export const sql: ProgramCommand<SqlFlags> = {
  name: 'sql',
  description: 'Runs a statement or a script on a database of openSql, atomically. It only reads, unless you pass --write.',
  json: 'values',
  operands: [new Argument('[statement]', 'the SQL; default or -: the standard input')],
  flags: [
    new Option('--group-secret <text>', 'the text that its members pass to groupKey()'),
    new Option('--write', 'allow statements that change the database'),
    new Option('--format <format>', 'print the rows in this format, instead of a table').choices(FORMATS),
    encodingFlag('the standard input'),
  ],
  hasResult: () => true,
  async main(run) {
    const { options, output, signal } = run
    if (output.isJson && options.format === 'csv') throw invalidOption('--json cannot be used with --format csv; leave out one of them')
    const statements = parseScript(await scriptOf(run))
    using client = await connectToNetwork(run, 'acting')
    await using database = await openRunningSql(client, options.groupSecret, run)
    if (options.write === true && options.groupSecret !== undefined)
      await declare(client, { group: database.group.id, key: groupKey(options.groupSecret) }, 'sql write', signal)
    const results = await abortable(execute(run, database, statements), signal).catch((cause: unknown) => {
      throw explainFailure(run, statements, cause)
    })
    const tables = results?.filter(({ columns }) => columns.length > 0) ?? []
    await printRows(run, tables)
    if (options.write !== true) return
    const changes = results?.reduce((sum, { rowsAffected }) => sum + rowsAffected, 0)
    if (tables.length === 0) output.value({ statements: statements.length, changes })
    const changed = changes === undefined ? '' : `, ${plural(changes, 'row')} changed`
    createScreen(output, options).note(`${plural(statements.length, 'statement')} run${changed}`)
  },
}

async function scriptOf(run: Run<SqlFlags>): Promise<string> {
  const { statement = process.stdin.isTTY ? '' : '-' } = run.options
  if (/^\S+\.sql$/i.test(statement)) throw invalidOption(`the argument is SQL, not a file; run: mosaik sql < ${statement}`)
  if (statement !== '-') return statement
  return await readText('-', { ...rulesOf(run), maxLine: MAX_SCRIPT }, scriptTooLarge).catch((cause: unknown) => {
    throw readFailure('-', cause, run.signal)
  })
}

/** Returns undefined for a script that controls transactions or foreign keys, because such a call has no results. */
async function execute(
  { options, logger }: Run<SqlFlags>,
  database: SqlClient,
  statements: readonly ScriptStatement[],
): Promise<SqlResultSet[] | undefined> {
  const texts = statements.map((statement) => statement.sql)
  const ignored = statements.find(
    (one) => scriptStepOf(one.sql) === 'tuning' && !/(?:journal_mode|synchronous|auto_vacuum)$/i.test(one.sql),
  )
  if (ignored !== undefined) logger.warn('line %d is ignored, because Mosaik manages the file: %s', ignored.line, sanitize(ignored.sql))
  // Reads see one state anyway. An empty text keeps the positions by which errors name their statements.
  if (options.write !== true)
    return await database.batch(
      texts.map((text) => (isControl(text) ? '' : text)),
      'read',
    )
  if (!texts.some(isControl)) return await database.batch(texts)
  await database.executeMultiple(texts.join(';\n'))
  if (texts.some((text) => /\bRETURNING\b|^PRAGMA\s+\w+_check/i.test(text) || (!isControl(text) && statementKind(text, QUERY) === 'read')))
    logger.warn('the script has run, but one that controls transactions or foreign keys prints no rows; read them with another command')
  return undefined
}

const isControl = (text: string): boolean => ['begin', 'commit', 'rollback', 'keys off'].includes(scriptStepOf(text) ?? '')

function explainFailure({ options, signal }: Run<SqlFlags>, statements: readonly ScriptStatement[], cause: unknown): unknown {
  if (signal.aborted && options.write === true)
    return new MosaikError('ERR_INTERRUPTED', 'interrupted: the script is applied whole or not at all; check which before you repeat it')
  const { name, code, message, statementIndex = -1 } = cause as SqlError
  if (name !== 'SqlError') return withTicketAdvice(cause)
  const lacksFlag = code === 'SQLITE_READONLY' && options.write !== true
  const failed = statements[statementIndex]
  if (lacksFlag) return scriptError(failed, 'the statement would change the database; allow that with --write')
  const advised = statements.length > 1 ? messageFor('cli', cause) : undefined
  return scriptError(failed, advised === undefined ? message : `${code}: ${advised}`)
}

async function printRows({ options, output, signal }: Run<SqlFlags>, tables: readonly SqlResultSet[]): Promise<void> {
  if (output.isJson) {
    for (const row of tables.flatMap(jsonRows)) {
      output.value(row)
      await outputDrained(signal)
    }
    return
  }
  const { paint } = createScreen(output, options)
  const lines = tables.flatMap((table, i) => {
    if (options.format === 'jsonl') return jsonRows(table).map((row) => safeJson(JSON.stringify(row)))
    return [...(i > 0 ? [''] : []), ...(options.format === 'csv' ? csvRows(table) : tableRows(table, paint))]
  })
  await writeLines(
    lines.map((line) => `${line}\n`),
    undefined,
    signal,
  )
}
