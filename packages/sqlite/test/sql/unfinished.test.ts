/** A transaction that SQLite would not commit is not committed. */
import { DatabaseSync } from 'node:sqlite'
import { describe, expect, it } from 'vitest'
import { sqlHandler } from '../../src/http/index.ts'
import { openTestSql } from '../../src/testing/index.ts'
import { post, token } from '../http/support.ts'
import { opened, temporary } from '../support.ts'
import { codeOf, column, withPods } from './pods.ts'

describe('a script', () => {
  const DUMP = `PRAGMA foreign_keys=OFF;
BEGIN TRANSACTION;
CREATE TABLE t (v);
INSERT INTO t VALUES('a; COMMIT;');
CREATE TRIGGER r AFTER INSERT ON t BEGIN SELECT 1; END;
COMMIT`

  it('stores nothing of a dump that is cut off anywhere', async () => {
    await using sql = openTestSql()
    for (let length = DUMP.indexOf('CREATE'); length < DUMP.length; length++) {
      expect(await codeOf(sql.executeMultiple(DUMP.slice(0, length)))).toBe('SQLITE_ERROR')
      expect(await codeOf(sql.migrate([DUMP.slice(0, length)]))).toBe('SQLITE_ERROR')
    }
    expect(await column(sql, 'SELECT name FROM sqlite_schema')).toEqual([])
    await sql.executeMultiple(DUMP)
    await expect(sql.executeMultiple('BEGIN; DELETE FROM t')).rejects.toThrow('BEGIN without COMMIT')
    await sql.executeMultiple("SAVEPOINT open; INSERT INTO t VALUES ('b')")
    expect(await column(sql, 'SELECT v FROM t')).toEqual(['a; COMMIT;', 'b'])
  })

  it('without its COMMIT is still committed at level 5', () => {
    const machine = opened()
    expect(machine.apply('BEGIN; INSERT INTO t VALUES (1)', { level: 5 })).toBeUndefined()
    expect(machine.apply('BEGIN; INSERT INTO t VALUES (2)', { level: 6 })).toMatchObject({ code: 'ERR_UNSUPPORTED' })
    expect(machine.query('SELECT v FROM t')).toEqual([1])
  })
})

describe('a clause that says ROLLBACK', () => {
  const SCHEMA = `
    CREATE TABLE earlier (v);
    CREATE TABLE plain (id INTEGER PRIMARY KEY, v CHECK (v != 0), parent REFERENCES plain, note DEFAULT 'OR /*ROLLBACK as*/ABORT');
    CREATE TABLE strict (v UNIQUE ON CONFLICT ROLLBACK CHECK (v != 0));
    CREATE TABLE added (v);
    ALTER TABLE added ADD w DEFAULT 1 NOT NULL ON CONFLICT ROLLBACK;
    CREATE TABLE moves (cents UNIQUE);
    CREATE TRIGGER limited BEFORE INSERT ON moves BEGIN
      SELECT RAISE(ROLLBACK, 'it''s too much') WHERE new.cents > 500;
      SELECT RAISE(ABORT, 'too little') WHERE new.cents < 0;
    END;
    CREATE TRIGGER computed BEFORE UPDATE ON moves BEGIN SELECT raise ( rollback , 'not ' || new.cents); END;
    CREATE TABLE outer (v);
    CREATE TRIGGER nested AFTER INSERT ON outer BEGIN INSERT INTO moves VALUES (new.v); END;
    CREATE TRIGGER copied AFTER UPDATE ON outer BEGIN INSERT OR ROLLBACK INTO plain (id) VALUES (new.v); END;
    CREATE TRIGGER both AFTER DELETE ON outer BEGIN INSERT INTO strict VALUES (7); INSERT INTO plain (id) VALUES (1); END;
    CREATE TABLE parent (id PRIMARY KEY);
    CREATE TABLE child (id REFERENCES parent ON DELETE CASCADE);
    CREATE TRIGGER orphaned BEFORE DELETE ON child BEGIN INSERT OR ROLLBACK INTO plain (id) VALUES (old.id); END;
    CREATE TABLE queue (v);
    CREATE TRIGGER drained AFTER UPDATE ON queue BEGIN DELETE FROM queue; END;
    CREATE TRIGGER taken AFTER DELETE ON queue BEGIN INSERT INTO strict VALUES (old.v); END;
    INSERT INTO parent VALUES (1); INSERT INTO child VALUES (1); INSERT INTO queue VALUES (1);
    INSERT INTO plain (id) VALUES (1); INSERT INTO strict VALUES (1); INSERT INTO outer VALUES (1)`
  const EARLIER = 'INSERT INTO earlier VALUES (1)'

  it.each([
    ['INSERT OR ROLLBACK INTO plain (id) VALUES (1)', true],
    ['UPDATE OR ROLLBACK plain SET v = 0', true],
    ['INSERT INTO strict VALUES (1)', true],
    ['INSERT INTO added VALUES (1, NULL)', true],
    ['INSERT INTO moves VALUES (900)', true],
    ['INSERT OR IGNORE INTO moves VALUES (900)', true],
    ['UPDATE moves SET cents = 2', true],
    ['INSERT INTO outer VALUES (900)', true],
    ['UPDATE outer SET v = 1', true],
    ['REPLACE INTO parent VALUES (1)', true],
    ['UPDATE OR IGNORE queue SET v = 1', true],
    ['UPDATE OR ABORT outer SET v = 1', false],
    ['INSERT INTO plain (id) VALUES (1)', false],
    ['INSERT OR ROLLBACK INTO plain (parent) VALUES (9)', false],
    ["INSERT OR ROLLBACK INTO plain (v) VALUES (json('{'))", false],
    ['INSERT OR ABORT INTO strict VALUES (1)', false],
    ['INSERT INTO strict VALUES (0)', false],
    ['INSERT INTO moves VALUES (-1)', false],
    ['INSERT INTO moves VALUES (1)', false],
    ['DELETE FROM outer', false],
  ])('ends the transaction at %s: %s', async (statement, ends) => {
    using plain = new DatabaseSync(':memory:')
    plain.exec(`${SCHEMA}; BEGIN; ${EARLIER}`)
    const { message } = await Promise.try(() => plain.exec(statement)).catch((error) => error)
    expect(plain.isTransaction).toBe(!ends)

    await using sql = openTestSql()
    await sql.executeMultiple(SCHEMA)
    await expect(sql.batch([EARLIER, statement])).rejects.toMatchObject({ statementIndex: 1 })
    using tx = await sql.transaction()
    await tx.execute(EARLIER)
    await expect(tx.execute(statement)).rejects.toThrow(message)
    const later = [await codeOf(tx.execute('SELECT 1')), await codeOf(tx.commit())]
    expect(later).toEqual(ends ? ['TRANSACTION_CLOSED', 'TRANSACTION_CLOSED'] : ['ok', 'ok'])
    await sql.execute('INSERT INTO earlier VALUES (2)')
    expect(await column(sql, 'SELECT v FROM earlier')).toEqual(ends ? [2] : [1, 2])
  })

  it.each([
    [5, undefined, [1]],
    [6, "it's too much", []],
  ])('in a command that catches the error, at level %d', (level, message, stored) => {
    const machine = opened('')
    machine.apply(SCHEMA, { level })
    const reply = machine.apply(
      (db) => {
        db.exec(EARLIER)
        expect(() => db.exec('INSERT INTO moves VALUES (900)')).toThrow('too much')
      },
      { level },
    )
    expect([reply?.message, machine.query('SELECT v FROM earlier')]).toEqual([message, stored])
    expect(machine.query("SELECT count(*) > 0 FROM sqlite_schema WHERE name = 'strict' AND sql LIKE '%ROLLBACK%'")).toEqual([level - 5])
  })

  it('works in an imported file, on a node without a copy, and over HTTP', () => {
    const from = `${temporary()}/app.db`
    using plain = new DatabaseSync(from)
    plain.exec(SCHEMA)
    const work = async ({ start }) => {
      const [, { sql }] = await start(1)
      const texts = ['BEGIN', EARLIER, 'INSERT INTO moves VALUES (900)', EARLIER, 'COMMIT']
      const requests = texts.map((text) => ({ type: 'execute', stmt: { sql: text } }))
      const { results } = await post(sqlHandler(sql, { token }), { requests: [...requests, { type: 'close' }] })
      const codes = results.slice(2, 5).map(({ error }) => error.code)
      expect(codes).toEqual(['SQLITE_CONSTRAINT', 'TRANSACTION_CLOSED', 'TRANSACTION_CLOSED'])
      expect(await column(sql, 'SELECT v FROM earlier')).toEqual([])
    }
    return withPods(work, { restore: { from } })
  })
})
