import { globSync, readFileSync, writeFileSync } from 'node:fs'
import { DatabaseSync } from 'node:sqlite'
import { cbor } from '@mosaik/core'
import { simWorld } from '@mosaik/node/testing'
import { expect, it, onTestFinished } from 'vitest'
import { statementMachine } from '../../src/sql/driver/machine.ts'
import { contents, manyRows, saved, temporary } from '../support.ts'

const A = ['a', 1]
const B = ['b', 1]
const statements = (script) => script.split('; ').map((sql) => [sql, [], 1_000, sql.slice(0, 99)])

function member(schema, clock = { monotonic: () => 0 }) {
  const machine = statementMachine(clock)
  const directory = temporary()
  let index = 0
  const apply = (command, context = {}) => machine.apply(command, { index: ++index, ...context })
  machine.recover(directory)
  onTestFinished(() => machine.close())
  if (schema !== undefined) expect(apply(['script', A, statements(schema)])).toEqual({ results: [] })
  const save = () => {
    machine.checkpoint(Uint8Array.of(1))
    return saved(machine.source())
  }
  save()
  return { machine, directory, apply, save, attempt: (script) => machine.query(['try', A, statements(script), '', []]) }
}

it('applies the commands of docs/protocol/sql.md, and stores what that page says', () => {
  const page = readFileSync(new URL('../../../../docs/protocol/sql.md', import.meta.url), 'utf8')
  const examples = [...page.matchAll(/^(\[.*) → (.*)\n {2}(\w+)$/gm)]
  const { apply, save } = member()
  expect(new Set(examples.map(([, command]) => JSON.parse(command)[0])).size).toBe(8)
  for (const [, command, reply, hex] of examples) {
    expect(Buffer.from(cbor().encode(JSON.parse(command))).toString('hex')).toBe(hex)
    expect(JSON.stringify(apply(cbor().decode(Buffer.from(hex, 'hex'))))).toBe(reply)
  }
  using db = new DatabaseSync(save())
  expect(page).toContain(`\n${db.prepare('SELECT writers FROM _mosaik').get().writers}\n`)
})

it('refuses malformed commands and queries, and commands below level 3', () => {
  const { machine, apply } = member('CREATE TABLE t (v)')
  const before = machine.digest()
  const bad = [
    null,
    ['x'],
    [1, [], 0, ''],
    ['\0', [], 0, ''],
    ['x', [{}], 0, ''],
    ['x', [2n ** 63n], 0, ''],
    ['x', [], NaN, ''],
    ['x', [], 0, 0],
  ]
  for (const value of [
    null,
    'begin',
    [],
    ['constructor'],
    ['begin'],
    ['begin', ['a', 1n]],
    ['evict', A],
    ['wait', 1],
    ...bad.map((one) => ['write', A, [one]]),
  ]) {
    expect(apply(value)).toMatchObject({ code: 'ERR_INVALID_DATUM' })
    expect(() => machine.query(value)).toThrow('malformed')
  }
  expect(machine.query(['read', statements('INSERT INTO t VALUES (1)')]).failure[1]).toMatch('refused')
  expect(apply(['begin', A], { isBelowLevel: true })).toBe('early')
  expect(machine.digest()).toEqual(before)
})

const TRIALS = [
  'INSERT INTO t VALUES (random()); SAVEPOINT open',
  'PRAGMA defer_foreign_keys = ON; INSERT INTO child VALUES (99)',
  'PRAGMA defer_foreign_keys = ON nonsense',
  'EXPLAIN PRAGMA defer_foreign_keys = ON',
  'PRAGMA foreign_keys = OFF; INSERT INTO child VALUES (99)',
  'CREATE TEMP TABLE t (v); INSERT INTO t VALUES (random())',
  'ALTER TABLE t ADD w; CREATE TABLE u (v); INSERT INTO u VALUES (1); SELECT * FROM t',
  'DROP TABLE child; PRAGMA user_version = 3; ANALYZE',
  "INSERT INTO words VALUES ('tried'); SELECT * FROM words('tried')",
  'INSERT OR FAIL INTO t VALUES (5), (5)',
  'CREATE TABLE late (v REFERENCES t (v) DEFERRABLE INITIALLY DEFERRED); INSERT INTO late VALUES (99)',
]
const PROBES = [
  'INSERT INTO child VALUES (99)',
  'RELEASE open',
  "SELECT last_insert_rowid(), changes(); INSERT INTO t VALUES (random()); INSERT INTO words VALUES (datetime()); SELECT * FROM t; SELECT * FROM words('tried')",
]

it.each(['command', 'read', 'digest', 'checkpoint'])('a member whose trials end at a %s equals a twin that has run none', (ending) => {
  const [tried, twin] = [TRIALS, TRIALS.map(() => undefined)].map((trials) => {
    const { machine, apply, attempt, save } = member(
      'CREATE TABLE t (v UNIQUE); CREATE TABLE child (v REFERENCES t (v)); CREATE VIRTUAL TABLE words USING fts5 (v)',
    )
    const end = {
      command() {},
      read: () => machine.query(['read', statements('SELECT * FROM t')]),
      digest: () => machine.digest(),
      checkpoint: () => contents(save()),
    }
    const seen = trials.map((trial) => {
      apply(['begin', A])
      if (trial !== undefined) expect(attempt(trial)).toHaveProperty('results')
      return [
        end[ending](),
        apply(['commit', A, statements('DELETE FROM t')]),
        PROBES.map((probe) => apply(['write', B, statements(probe)])),
        machine.digest(),
      ]
    })
    return [seen, contents(save())]
  })
  expect(tried).toEqual(twin)
})

it('continues a trial only after the write that the caller names', () => {
  const { machine, apply, attempt } = member('CREATE TABLE t (v UNIQUE)')
  const insert = 'INSERT INTO t VALUES (1)'
  const next = (script, after) => machine.query(['try', A, statements(script), after, null])
  expect(attempt(insert)).toBe('lost')
  apply(['begin', A])
  expect(attempt(insert)).toEqual(attempt(insert))
  apply(['begin', B])
  expect(next('SELECT v FROM t', insert).results[0][2]).toEqual([[1]])
  expect(next('SELECT v FROM t', 'another')).toBe('resend')
  expect(next(insert, insert).failure[0]).toBe(2067)
  expect(next('SELECT v FROM t', insert)).toBe('resend')
})

const LONG_TRIAL = Array.from({ length: 40 }, (_, i) => `INSERT INTO t VALUES (${i})`).join('; ')
const COUNT = ['read', statements('SELECT count(*) FROM t')]

it.each([[['leave', A]], [['evict', A, 0]]])('lets no read wait for a trial after %j', (command) => {
  const { machine, apply, attempt } = member('CREATE TABLE t (v)')
  apply(['begin', A])
  attempt(LONG_TRIAL)
  apply(command)
  expect(machine.query(COUNT)).toMatchObject({ results: [[['count(*)'], [''], [[0]], 0, null]] })
})

it('sends back a waiting read if the file is replaced meanwhile', async () => {
  await using world = simWorld({ seed: 1 })
  const { machine, apply, attempt } = member('CREATE TABLE t (v)', world.clock)
  apply(['begin', A])
  attempt(LONG_TRIAL)
  const read = machine.query(COUNT)
  machine.receiver().commit()
  expect(await world.run(() => read)).toBe('resend')
})

it('keeps the queue through a restart, limits it, and evicts only a writer that has not moved', async () => {
  const { machine, directory, apply, save } = member()
  const empty = machine.digest()
  apply(['begin', A])
  expect(machine.digest()).not.toEqual(empty)
  apply(['beat', A, true])
  save()
  await machine.close()
  machine.recover(directory)
  apply(['evict', A, 0])
  expect(new Set(Array.from({ length: 16_383 }, (_, i) => apply(['begin', ['a', i + 2]])))).toEqual(new Set(['queued']))
  expect(apply(['begin', B])).toBe('crowded')
  apply(['evict', A, 1])
  expect([apply(['begin', B]), apply(['commit', A, []])]).toEqual(['done', 'lost'])
})

it('lets a transaction delete rows from full volumes, and refuses growth with SQLITE_FULL', () => {
  const { apply, attempt } = member('CREATE TABLE t (v); INSERT INTO t VALUES (1)')
  const full = { shortage: { isFull: true, maxBytes: 10_000 } }
  expect(apply(['write', B, statements('INSERT INTO t VALUES (2)')], full).failure[0]).toBe(13)
  expect([apply(['begin', A], full), apply(['begin', B], full)]).toEqual(['done', 'queued'])
  expect(attempt(manyRows(20)).failure[0]).toBe(13)
  expect(attempt('DELETE FROM t').failure).toBeUndefined()
  expect(apply(['commit', A, statements('DELETE FROM t')], full)).toEqual({ results: [] })
})

it('reports damage that a trial meets, as for a query', async () => {
  const { machine, directory, apply, attempt } = member(`CREATE TABLE t (v); ${manyRows(100)}`)
  await machine.close()
  const [path] = globSync(`${directory}/*.db`)
  writeFileSync(path, readFileSync(path).fill(7, 10 * 4_096, 12 * 4_096))
  machine.recover(directory)
  apply(['begin', A])
  expect(attempt('DELETE FROM t').failure[0]).toBe(11)
  expect(machine.queryFailure.cause.code).toBe('EBADMSG')
  expect(machine.query(['read', statements('SELECT 1')]).failure).toBeUndefined()
})
