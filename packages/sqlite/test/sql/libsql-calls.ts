/** Plays calls on any client with libSQL's methods, and has the differences between libSQL and `openSql`. */
import { type Client, type InStatement, LibsqlError, type ResultSet } from '@libsql/client'

type Ending = 'commit' | 'rollback'
type Call = readonly [type: 'execute' | 'batch' | 'script' | 'migrate' | 'transaction', input: InStatement | InStatement[], end?: Ending]
type Difference = readonly [program: (client: Client) => Promise<unknown>, ofMosaik: unknown, ofLibsql: unknown]

export const [ON, OFF] = ['PRAGMA foreign_keys = ON', 'PRAGMA foreign_keys = OFF']
const ORPHANS = 'SELECT user, count(*) FROM orders WHERE user NOT IN (SELECT id FROM users) GROUP BY 1'

const first = async (client: Client, sql: string, args: number[] = []) => (await client.execute(sql, args)).rows[0]?.[0]
const keysOf = (client: Client) => first(client, 'PRAGMA foreign_keys')
const after = (calls: Call[], sql: string) => async (client: Client) => {
  for (const call of calls) await play(client, call)
  return await first(client, sql)
}

/** For each item of the manual's list: its words, a program that shows it, and the outcomes on `openSql` and on libSQL. */
export const DIFFERENCES: Record<string, Difference> = {
  'Errors are `SqlError`s': [(client) => client.execute('wrong').catch((error) => error instanceof LibsqlError), false, true],
  'Surplus arguments': [(client) => first(client, 'SELECT ?', [1, 2]), 'SQLITE_RANGE', 1],
  'extensions of libSQL': [(client) => first(client, "SELECT 'a' REGEXP 'a'"), 'SQLITE_ERROR', 1],
  'in single quotes': [
    after(
      [['execute', 'CREATE TRIGGER r INSERT ON p BEGIN SELECT RAISE(FAIL, "no"); END']],
      "SELECT substr(sql, -10, 4) FROM sqlite_schema WHERE name = 'r'",
    ),
    "'no'",
    '"no"',
  ],
  'A script is atomic': [after([['script', ['INSERT INTO p VALUES (1)', 'wrong']]], 'SELECT count(*) FROM p'), 0, 1],
  'ends with that script': [after([['script', [OFF, 'DELETE FROM p']]], 'PRAGMA foreign_keys'), 1, 0],
  'libSQL always switches them on': [
    after(
      [
        ['execute', OFF],
        ['migrate', ['DELETE FROM p']],
      ],
      'PRAGMA foreign_keys',
    ),
    0,
    1,
  ],
  'new violations': [after([['migrate', ['INSERT INTO c VALUES (1)']]], 'SELECT count(*) FROM c'), 0, 1],
  'skipped, or fail with `SQLITE_BUSY`': [
    after([['execute', 'SELECT 1'], ...[1, 2].map((): Call => ['migrate', ['INSERT INTO p VALUES (NULL)']])], 'SELECT count(*) FROM p'),
    1,
    2,
  ],
  '`lastInsertRowid` is 0': [
    (client) => client.execute('INSERT INTO p VALUES (5)').then(async () => (await client.execute('DELETE FROM p')).lastInsertRowid),
    0n,
    5n,
  ],
  'with `RETURNING`': [async (client) => (await client.execute('INSERT INTO p VALUES (5) RETURNING id')).rowsAffected, 1, 0],
  'A read does not wait': [
    async (client) =>
      (
        await Promise.all([client.execute('INSERT INTO p SELECT 1 FROM (SELECT 1), (SELECT 1)'), first(client, 'SELECT count(*) FROM p')])
      )[1],
    0,
    1,
  ],
  'limits of its own': [(client) => first(client, 'SELECT total_changes()'), 'SQLITE_ERROR', 0],
}

async function transact(client: Client, statements: InStatement[], end: Ending) {
  const transaction = await client.transaction('write')
  const outcomes = []
  for (const one of statements) outcomes.push(await transaction.execute(one).then(resultOf(one), (error) => error))
  await transaction[end]()
  return outcomes
}

/** Leaves out the counters that differ. */
const resultOf = (statement: InStatement) => (result: ResultSet) => {
  const { rowsAffected, lastInsertRowid, ...table } = result.toJSON()
  const text = typeof statement === 'string' ? statement : statement.sql
  if (!/^(?:INSERT|UPDATE|DELETE|WITH)/.test(text) || text.includes('RETURNING')) return table
  return { ...table, rowsAffected, lastInsertRowid: text.includes('INSERT') && rowsAffected > 0 ? lastInsertRowid : undefined }
}

/** Makes a call, and returns its results or its error. */
export function play(client: Client, [type, input, end = 'commit']: Call): Promise<unknown> {
  const list = [input].flat()
  const each = (results: ResultSet[]) => results.map((result, i) => resultOf(list[i] as InStatement)(result))
  const calls = {
    execute: () => client.execute(input as InStatement).then(resultOf(input as InStatement)),
    batch: () => client.batch(list, 'write').then(each),
    script: () => client.executeMultiple((list as string[]).join(';\n')).then(() => 'done'),
    migrate: () => client.migrate(list).then(each),
    transaction: () => transact(client, list, end),
  }
  return calls[type]().catch((error) => error)
}

/** Reduces an error to its code and SQLite's own words. */
export function outcomeOf(outcome: unknown): unknown {
  if (Array.isArray(outcome)) return outcome.map(outcomeOf)
  if (!Error.isError(outcome)) return outcome
  const words = outcome.message.replace(/^(?:SQLITE_\w+: )+| \(statement [^]*|: the migration would leave[^]*|\. If the script [^]*/g, '')
  return { code: (outcome as LibsqlError).code, words }
}

/** Plays a call on libSQL, and applies the differences of scripts and migrations. */
export async function expectedOf(libsql: Client, call: Call): Promise<unknown> {
  const [type] = call
  const input = call[1] as string[]
  if (type !== 'script' && type !== 'migrate') return await play(libsql, call)
  const areKeysOn = (await keysOf(libsql)) === 1 || input.includes(ON)
  const atomic = type === 'migrate' || input.includes('BEGIN') ? input : ['BEGIN', ...input, 'COMMIT']
  const refusal = type === 'migrate' ? await newViolation(libsql, input) : undefined
  const outcome = refusal ?? (await play(libsql, [type, atomic]))
  await libsql.execute(areKeysOn ? ON : OFF)
  return outcome
}

async function newViolation(libsql: Client, statements: string[]) {
  await libsql.execute(OFF)
  const before = new Map((await libsql.execute(ORPHANS)).rows.map((row) => [row[0], row[1]]))
  const trial = await libsql.transaction('write')
  const results = await trial.batch([...statements, ORPHANS]).catch(() => undefined)
  await trial.rollback()
  if (!results?.at(-1)?.rows.some((row) => Number(row[1]) > Number(before.get(row[0]) ?? 0))) return undefined
  return Object.assign(new Error('FOREIGN KEY constraint failed'), { code: 'SQLITE_CONSTRAINT' })
}
