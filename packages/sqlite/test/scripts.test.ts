/** Compares commands with plain SQLite, and with a twin that restarts. */
import { copyFileSync } from 'node:fs'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { sized } from '../../../tools/test/time.ts'
import { opened, temporary } from './support.ts'

const SCHEMA = `CREATE TABLE parent (id INTEGER PRIMARY KEY, v);
  CREATE TABLE child (id INTEGER PRIMARY KEY, up CONSTRAINT "a key" REFERENCES "parent"(id) /* ! */ ON DELETE CASCADE ON UPDATE SET NULL, note DEFAULT 'references x');
  CREATE TABLE owner (id INTEGER PRIMARY KEY);
  CREATE TABLE late (up, FOREIGN KEY (up) REFERENCES owner DEFERRABLE INITIALLY DEFERRED);
  CREATE VIRTUAL TABLE search USING fts5 (v);
  INSERT INTO parent VALUES (1, 1), (2, 2); INSERT INTO child (up) VALUES (1), (2)`
const REBUILD = [
  'CREATE TABLE fresh (id INTEGER PRIMARY KEY, v)',
  'INSERT INTO fresh SELECT id, v FROM parent',
  'DROP TABLE parent',
  'ALTER TABLE fresh RENAME TO parent',
]

const numbered = (make) => fc.integer({ min: 1, max: 4 }).chain((n) => fc.constantFrom(...make(n)).map((sql) => [sql].flat()))
const common = numbered((n) => [
  `INSERT INTO parent (id, v) VALUES (${n}, 0)`,
  `INSERT INTO child (up) VALUES (${n})`,
  `DELETE FROM parent WHERE id = ${n}`,
  `UPDATE parent SET id = ${n} + 1 WHERE id = ${n}`,
  `INSERT INTO search VALUES ('word ${n}')`,
  `CREATE TABLE more${n} (up REFERENCES parent ON DELETE CASCADE)`,
  `INSERT INTO more${n} VALUES (1)`,
  `DROP TABLE more${n}`,
  `ALTER TABLE child ADD c${n} REFERENCES parent DEFAULT 1`,
  'CREATE TABLE wrong (up, FOREIGN KEY (missing) REFERENCES parent)',
  ['CREATE TEMP TABLE kept AS SELECT id FROM parent', 'INSERT INTO child (up) SELECT id FROM kept'],
  'CREATE TEMP TRIGGER echo AFTER INSERT ON child BEGIN UPDATE child SET note = 1; END',
  'SELECT * FROM kept',
  'SELECT * FROM pragma_foreign_key_check ORDER BY 1, 2, 4',
  'PRAGMA foreign_keys',
])
const deferred = numbered((n) => [`INSERT INTO late VALUES (${n})`, `INSERT INTO owner VALUES (${n})`, `DELETE FROM owner WHERE id = ${n}`])
const several = (step) => fc.array(step, { maxLength: 4 }).map((steps) => steps.flat())
const within = (step, ...forms) =>
  fc.tuple(several(step), fc.constantFrom(...forms)).map(([steps, [first, ...last]]) => [first, ...steps, ...last])
const nested = (step) => fc.oneof(step, step, within(step, ['SAVEPOINT s', 'RELEASE s'], ['SAVEPOINT s', 'ROLLBACK TO s', 'RELEASE s']))
const scripted = (step) => fc.oneof(nested(step), within(nested(step), ['BEGIN', 'COMMIT'], ['BEGIN', 'ROLLBACK']))
const keysOff = within(scripted(fc.oneof(common, common, fc.constant(REBUILD))), ['PRAGMA foreign_keys=OFF', 'PRAGMA foreign_keys=ON'])

const command = fc.oneof(
  fc.record({ statements: several(fc.oneof(scripted(common), keysOff)), throws: fc.constantFrom(false, false, true) }),
  fc.record({ statements: several(nested(fc.oneof(common, deferred))), isTransaction: fc.constant(true) }),
)

/** Returns the rows or the error of each statement. */
function play(db, { statements, throws }) {
  const results = statements.map((sql) => {
    try {
      return db.prepare(sql).all()
    } catch (error) {
      return error.message
    }
  })
  if (throws) throw new Error('thrown')
  return results
}

/** In plain SQLite, a command is one connection to a copy, which replaces the file unless the command fails. */
function playPlainly(path, given) {
  copyFileSync(path, `${path}.next`)
  using db = new DatabaseSync(`${path}.next`)
  try {
    db.exec(`PRAGMA synchronous = OFF; ${given.isTransaction ? 'BEGIN' : ''}`)
    const results = play(db, given)
    if (given.isTransaction) db.exec('COMMIT')
    copyFileSync(`${path}.next`, path)
    return results
  } catch (error) {
    return error.message
  }
}

function dump(db) {
  const tables = db.prepare("SELECT name, sql FROM sqlite_schema WHERE name != '_mosaik' AND name NOT GLOB 'search_*' ORDER BY name").all()
  return [
    tables.map(({ name, sql }) => [sql, db.prepare(`SELECT * FROM ${name}`).all()]),
    db.prepare("SELECT rowid FROM search('word')").all(),
  ]
}

it('commands give the results and rows of plain SQLite, whenever their member restarts', { tags: ['slow'] }, async () => {
  const check = (commands) => {
    const path = join(temporary(), 'plain.db')
    new DatabaseSync(path).close()
    playPlainly(path, { statements: SCHEMA.split(';') })
    const twins = [opened(SCHEMA), opened(SCHEMA)]
    for (const [given, isMarked] of commands) {
      const expected = playPlainly(path, given)
      using plain = new DatabaseSync(path)
      for (const twin of twins) {
        const reply = twin.run((db) => play(db, given))
        expect(reply.message ?? reply).toEqual(expected)
        expect(twin.query(dump)).toEqual(dump(plain))
      }
      // Only one twin thus has all its triggers before each command.
      const digest = twins[1].digest()
      if (!isMarked) continue
      expect(twins[0].digest()).toEqual(digest)
      for (const twin of twins) twin.save()
      twins[1].restart()
    }
    for (const twin of twins) void twin.close()
  }
  await fc.assert(fc.property(fc.array(fc.tuple(command, fc.boolean()), { minLength: 3, maxLength: 8 }), check), {
    numRuns: sized(15, 400),
  })
})
