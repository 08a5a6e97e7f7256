/** Random histories on three members with restarts. After each, every member must have what plain SQLite has. */
import { DatabaseSync } from 'node:sqlite'
import { expect, it } from 'vitest'
import { sized } from '../../../../tools/test/time.ts'
import { withPods } from './pods.ts'

const SEEDS = Array.from({ length: sized(1, 200) }, (_, i) => i + 1)
const STEPS = 40
const WORDS = ['red', 'running', 'runs', 'hat', 'hats']
const INDEXES = ['fts5 (body)', "fts5 (body, tokenize = 'porter')", 'fts4 (body)', 'fts4 (body, tokenize=porter)', 'fts3 (body)']
const DATES = [
  "date('2020-02-28', '+2 days')",
  "datetime('now') > '1900'",
  'length(CURRENT_TIMESTAMP)',
  "unixepoch('2001-01-01')",
  "strftime('%j', '2020-12-31')",
  "julianday('now') > 0",
  "time('12:30', '+1 hour')",
]
const SETUP = ['CREATE TABLE posts (id INTEGER PRIMARY KEY, body TEXT)', 'CREATE TABLE notes (value)']
const READS = [
  "SELECT type, name FROM sqlite_schema WHERE name != '_mosaik' ORDER BY name",
  'SELECT * FROM posts',
  'SELECT * FROM notes',
  ...['search', 'old'].flatMap((table) =>
    WORDS.map((word) => `SELECT rowid, body FROM ${table} WHERE ${table} MATCH '${word}' ORDER BY 1`),
  ),
  "SELECT rowid FROM mirror ('hat') ORDER BY 1",
  'SELECT * FROM map WHERE low < 50 ORDER BY id',
]

function generator(seed) {
  let state = seed * 2_654_435_761
  let lastId = 0
  const below = (count) => (((state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0) / 2 ** 32) * count) | 0
  const pick = (list) => list[below(list.length)]
  const text = () => `'${pick(WORDS)} ${pick(WORDS)}'`
  const newIndex = () => [
    'DROP TABLE IF EXISTS search',
    `CREATE VIRTUAL TABLE search USING ${pick(INDEXES)}`,
    'INSERT INTO search (rowid, body) SELECT * FROM posts',
  ]
  const newMap = () => [
    'DROP TABLE IF EXISTS map',
    'CREATE VIRTUAL TABLE map USING rtree (id, low, high)',
    'INSERT INTO map SELECT id, id, id + 1 FROM posts',
  ]
  const newPost = () => [`INSERT INTO posts VALUES (${++lastId}, ${text()})`]
  const newNote = () => [`INSERT INTO notes VALUES (${pick(DATES)})`]
  const changes = [
    ...[newIndex, newIndex, newMap, newPost, newPost, newPost, newNote, newNote],
    () => [...newPost(), ...newNote()],
    () => [
      "CREATE VIRTUAL TABLE IF NOT EXISTS mirror USING fts5 (body, content = 'posts', content_rowid = 'id')",
      "INSERT INTO mirror (mirror) VALUES ('rebuild')",
    ],
    () => ['DROP TABLE IF EXISTS mirror'],
    () => [
      'DROP TABLE IF EXISTS old',
      'DROP TRIGGER IF EXISTS indexing',
      'ALTER TABLE search RENAME TO old',
      `INSERT INTO old (rowid, body) VALUES (${++lastId}, ${text()})`,
    ],
    () => [
      'CREATE TRIGGER IF NOT EXISTS indexing AFTER INSERT ON posts BEGIN INSERT INTO search (rowid, body) VALUES (new.id, new.body); END',
    ],
    () => ['CREATE TRIGGER IF NOT EXISTS mapping AFTER INSERT ON posts BEGIN INSERT INTO map VALUES (new.id, new.id, new.id + 2); END'],
    () => [`DROP TRIGGER IF EXISTS ${pick(['indexing', 'mapping'])}`],
    () => [`INSERT INTO search (rowid, body) VALUES (${++lastId}, ${text()})`],
    () => [`UPDATE search SET body = ${text()} WHERE rowid % 3 = ${below(3)}`],
    () => [`DELETE FROM ${pick(['search', 'map', 'posts'])} WHERE rowid % 4 = ${below(4)}`],
    () => ["INSERT INTO search (search) VALUES ('optimize')"],
    () => [`INSERT INTO map VALUES (${++lastId}, ${below(40)}, 99)`, ...newNote()],
  ]
  const some = () => Array.from({ length: 1 + below(3) }, () => pick(changes)()).flat()
  return { below, pick, some, start: [...SETUP, ...newIndex(), ...newMap()] }
}

/** Runs statements in plain SQLite as one transaction, which it commits if they work and `isKept`. Returns whether they have worked. */
function atomically(db, statements, isKept = true) {
  db.exec('BEGIN')
  const hasWorked = statements.every((text) => attempt(() => db.exec(text)) !== 'failed')
  db.exec(hasWorked && isKept ? 'COMMIT' : 'ROLLBACK')
  return hasWorked
}

function attempt(work) {
  try {
    return work()
  } catch {
    return 'failed'
  }
}

/** Returns whether a call has worked. A failure of anything but a statement fails the test. */
const works = (call) =>
  call.then(
    () => true,
    (error) => (/^SQLITE_(?:ERROR|CONSTRAINT)$/.test(error.code) ? false : Promise.reject(error)),
  )

it.each(SEEDS)('three members have what plain SQLite has after the history %d', { tags: ['slow'] }, (seed) =>
  withPods(
    async ({ start, kill, restart, wait, logged }) => {
      using plain = new DatabaseSync(':memory:')
      const { below, pick, some, start: first } = generator(seed)
      const pods = await start()
      const members = pods.slice(0, 3)
      const migrate = async (statements) =>
        expect(await works(pods[3].sql.migrate(statements)), `${statements}`).toBe(atomically(plain, statements))
      const steps = [
        (step) => migrate([...some(), `SELECT ${step}`]),
        () => migrate([...some(), 'ALTER TABLE posts ADD body']),
        async () => {
          const statements = [...some(), ...(below(4) === 0 ? ['DELETE FROM absent'] : [])]
          expect(await works(pick(pods).sql.batch(statements)), `${statements}`).toBe(atomically(plain, statements))
        },
        async () => {
          const [before, undone, after] = [some(), some(), some()]
          const statements = [...before, 'SAVEPOINT s', ...undone, 'ROLLBACK TO s', 'RELEASE s', ...after]
          // Plain SQLite has the same fault with savepoints and new virtual tables, so it leaves the undone statements out.
          const expected = atomically(plain, [...before, ...undone], false) && atomically(plain, [...before, ...after])
          expect(await works(pick(pods).sql.batch(statements)), `${statements}`).toBe(expected)
        },
        async () => {
          const transaction = await pick(pods).sql.transaction()
          plain.exec('BEGIN')
          for (const text of some()) expect(await works(transaction.execute(text)), text).toBe(attempt(() => plain.exec(text)) !== 'failed')
          const end = pick(['commit', 'rollback'])
          plain.exec(end)
          await transaction[end]()
        },
      ]
      async function compare() {
        for (const { sql, name } of members) {
          for (const text of READS) {
            const expected = attempt(() => plain.prepare(text).all().map(Object.values))
            const rows = await sql.execute(text).then(
              ({ rows }) => rows.map((row) => Array.from(row)),
              (error) => (error.code === 'SQLITE_ERROR' ? 'failed' : error),
            )
            expect(rows, `${name}: ${text}`).toEqual(expected)
          }
        }
      }
      await migrate(first)
      for (let step = 1; step <= STEPS; step++) {
        await pick(steps)(step)
        if (below(8) === 0) await wait(5_000)
        if (below(12) === 0) {
          const victim = pick(members)
          kill(victim)
          await restart(victim)
          await victim.network.ready()
        }
        if (step % 20 === 0) await compare()
      }
      await wait(10_000)
      await compare()
      expect(logged.filter((line) => /failed|damaged/.test(line))).toEqual([])
    },
    {},
    seed,
  ),
)
