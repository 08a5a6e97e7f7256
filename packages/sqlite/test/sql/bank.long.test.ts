import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { expect, it, onTestFinished, vi } from 'vitest'
import { sized } from '../../../../tools/test/time.ts'
import { DatabaseFile } from '../../src/driver/database-file.ts'
import { temporary } from '../support.ts'
import { codeOf, column, withPods } from './pods.ts'

const SCHEMA = `CREATE TABLE accounts (id INTEGER PRIMARY KEY, cents); INSERT INTO accounts VALUES (0, 0), (1, 0), (2, 0);
  CREATE TABLE moves (id, a, b, cents, isDraft, token DEFAULT (hex(randomblob(8)) || unixepoch('subsec')))`
/** Counts the uncommitted rows, and the balances that the moves do not explain. */
const WRONG = `SELECT (SELECT count(*) FROM moves WHERE isDraft) + count(*) AS n FROM accounts AS k
  WHERE cents != (SELECT total(cents * ((b = k.id) - (a = k.id))) FROM moves)`
const FAULTS = ['kill', 'pause', 'partition', 'wipe']

function wrongIn(path) {
  using db = new DatabaseSync(path, { readOnly: true })
  return db.prepare('PRAGMA table_info(moves)').all().length === 0 ? 0 : db.prepare(WRONG).get().n
}

/** Returns the token that the caller has seen, unless it has rolled back. */
async function transfer(sql, id, wait) {
  const [a, b, cents] = [id % 3, (id + 1) % 3, 1 + (id % 17)]
  const note = (isDraft) => [
    'INSERT INTO moves (id, a, b, cents, isDraft) VALUES (?, ?, ?, ?, ?) RETURNING token',
    [id, a, b, cents, isDraft],
  ]
  if (id % 5 === 0)
    return (await sql.batch([note(false), ['UPDATE accounts SET cents = cents + ? * ((id = ?) - (id = ?))', [cents, b, a]]]))[0].rows[0]
      .token
  using tx = await sql.transaction()
  const { rows } = await tx.execute(note(true))
  for (const account of [a, b]) {
    const [before] = await column(tx, `SELECT cents FROM accounts WHERE id = ${account}`)
    await wait(120)
    await tx.execute('UPDATE accounts SET cents = ? WHERE id = ?', [before + (account === a ? -cents : cents), account])
  }
  if (id % 7 === 0) return undefined
  await tx.execute('UPDATE moves SET isDraft = 0 WHERE id = ?', [id])
  await tx.commit()
  return rows[0].token
}

async function strike({ world, wait, open }, fault, pod) {
  const isKilled = fault === 'kill' || fault === 'wipe'
  const disk = world.disk(pod.name)
  if (isKilled) {
    world.crash(pod.network)
    disk.cutPower()
  } else world[fault](pod.network)
  await wait(500 + world.prng.float() * 10_000)
  if (fault === 'wipe') for (const path of disk.paths()) disk.put(path, undefined)
  if (fault === 'pause') world.resume(pod.network)
  world.heal()
  if (!isKilled) return
  pod.network = await world.restart(pod.network)
  pod.sql = open(pod.network)
}

async function bank(cluster, wrong) {
  const { world, wait } = cluster
  const pods = await cluster.start()
  const members = pods.slice(0, 3)
  const pick = (list) => list[world.prng.uint32() % list.length]
  await pods[0].sql.executeMultiple(SCHEMA)
  /** The token of each acknowledged transfer, and undefined for one that must not be stored. */
  const known = new Map()
  const run = { next: 0, isOver: false }
  const work = async (pod, sql) => {
    for (; !run.isOver && pod.sql === sql; await wait(100 + world.prng.float() * 300)) {
      const id = run.next++
      const code = await codeOf(transfer(sql, id, wait).then((token) => known.set(id, token)))
      if (code === 'SQLITE_BUSY') known.set(id, undefined)
      else if (!/^(?:ok|ERR_(?:CLOSED|OFFLINE|UNKNOWN))$/.test(code)) wrong.push(code)
      await wait(50)
      await codeOf(column(sql, WRONG).then(([n]) => n === 0 || wrong.push('a read')))
    }
  }
  const workers = new Map(pods.map((pod) => [pod, work(pod, pod.sql)]))
  for (const fault of FAULTS.map((_, i) => FAULTS[(i + world.seed) % FAULTS.length])) {
    await wait(1_000 + world.prng.float() * 1_000)
    const to = join(temporary(), 'backup.db')
    await pick(members).sql.group.backup({ to })
    if (wrongIn(to) > 0) wrong.push('a backup')
    const victim = pick([...(fault === 'wipe' ? members : pods), ...members.filter(({ sql }) => sql.group.isLeader)])
    const { sql } = victim
    await strike(cluster, fault, victim)
    await wait(1_000)
    await victim.network.ready()
    if (victim.sql !== sql) workers.set(victim, work(victim, victim.sql))
  }
  run.isOver = true
  await Promise.all(workers.values())
  for (const { sql } of members) {
    const { rows } = await sql.execute('SELECT id, token FROM moves')
    const stored = new Map(rows.map(({ id, token }) => [id, token]))
    expect(rows.length).toBeGreaterThan(15)
    expect(stored.size).toBe(rows.length)
    expect([...known].filter(([id, token]) => stored.get(id) !== token)).toEqual([])
    expect(await column(sql, WRONG)).toEqual([0])
  }
}

it.each(Array.from({ length: sized(3, 50) }, (_, i) => i + 1))('a bank keeps its books through faults, seed %d', async (seed) => {
  const wrong = []
  const commit = Reflect.get(DatabaseFile.prototype, 'commit')
  const spy = vi.spyOn(DatabaseFile.prototype, 'commit').mockImplementation(function (...args) {
    commit.apply(this, args)
    if (wrongIn(this.path) > 0) wrong.push('a checkpoint')
  })
  onTestFinished(() => spy.mockRestore())
  await withPods((cluster) => bank(cluster, wrong), { retention: { entries: 32 } }, seed)
  expect(wrong).toEqual([])
  expect(spy.mock.calls.length).toBeGreaterThan(12)
})
