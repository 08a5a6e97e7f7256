import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import * as fc from 'fast-check'
import { expect, it, onTestFinished, vi } from 'vitest'
import { sized } from '../../../../tools/test/time.ts'
import { DatabaseFile } from '../../src/driver/database-file.ts'
import { OpenTransaction } from '../../src/sql/driver/transaction.ts'
import { temporary } from '../support.ts'
import { codeOf, column, withPods } from './pods.ts'

const SCHEMA = `CREATE TABLE accounts (id INTEGER PRIMARY KEY, cents); INSERT INTO accounts VALUES (0, 0), (1, 0), (2, 0);
  CREATE TABLE moves (id, a, b, cents, isDraft, token DEFAULT (hex(randomblob(8)) || unixepoch('subsec')))`
/** Counts the uncommitted rows, and the balances that the moves do not explain. */
const WRONG = `SELECT (SELECT count(*) FROM moves WHERE isDraft) + count(*) AS n FROM accounts AS k
  WHERE cents != (SELECT total(cents * ((b = k.id) - (a = k.id))) FROM moves)`
const MAX_PAUSE_MS = 10_000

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

/** Faults of one pod. A member is chosen more often if it leads. */
async function strike({ world, wait, kill, members, pods, pick, revive, paused }, fault) {
  const pod = pick([...(fault === 'wipe' ? members : pods.slice(0, 4)), ...members.filter(({ sql }) => sql.group.isLeader)])
  const isKilled = fault === 'kill' || fault === 'wipe'
  const disk = world.disk(pod.name)
  if (isKilled) kill(pod)
  else world[fault](pod.network)
  if (fault === 'pause') paused.add(pod)
  await wait(500 + world.prng.float() * 10_000)
  if (fault === 'wipe') for (const path of disk.paths()) disk.put(path, undefined)
  if (fault === 'pause') world.resume(pod.network)
  paused.clear()
  world.heal()
  if (isKilled) await revive([pod])
  await wait(1_000)
  await pod.network.ready()
}

/** Kills the pods at once, when each has a place in the queue. */
async function killWaiting({ wait, kill, order }, victims) {
  for (const { sql } of victims) order(sql)
  await wait(20)
  victims.forEach(kill)
}

const FAULTS = {
  kill: strike,
  pause: strike,
  partition: strike,
  wipe: strike,
  /** All members fail, and so do some clients. The others' calls may time out meanwhile. */
  async outage(bank) {
    const { world, wait, members, pods, revive } = bank
    const victims = pods.filter((pod) => members.includes(pod) || world.prng.float() < 0.5)
    await killWaiting(bank, victims)
    await wait(1_000 + world.prng.float() * 45_000)
    await revive(victims)
  },
  async deadPods(bank) {
    const victims = bank.pods.slice(3)
    await killWaiting(bank, victims)
    await bank.progress()
    await bank.revive(victims)
  },
  async forgotten({ wait, pods, pick, order, progress, pauses }) {
    const { sql } = pick(pods)
    await Promise.resolve().then(async () => (await sql.transaction()).execute('UPDATE accounts SET cents = 1'))
    const from = pauses.length
    await wait(6_000)
    for (let i = 0; i < 20; i++) await wait(50).then(() => void order(sql))
    await progress()
    expect(pauses.slice(from).filter((ms) => ms > 2_000)).toHaveLength(1)
  },
  /** Four times the capacity, for longer than a writer waits. */
  async spike({ wait, pods, pick, order, pauses }) {
    const from = pauses.length
    const orders = []
    for (let i = 0; i < 800; i++) await wait(50).then(() => orders.push(order(pick(pods).sql)))
    await Promise.all(orders)
    expect(Math.max(...pauses.slice(from))).toBeLessThan(2_000)
  },
}

/** Notes the time between two commits, without the time before the current leader. `watched` rejects if one is too long. */
function watchPauses({ world, wait, members, dead, paused, pauses }, run) {
  const steps = vi.spyOn(OpenTransaction.prototype, 'run')
  onTestFinished(() => steps.mockRestore())
  // A statement at a paused member looks like a slow one, so its transaction keeps the queue.
  const isWorking = () => members.some((pod) => paused.has(pod)) && steps.mock.settledResults.at(-1)?.type === 'incomplete'
  const last = { at: world.now, term: 0 }
  const watch = async () => {
    for (; !run.isOver; await wait(100)) {
      const leaders = members.filter((pod) => !dead.has(pod) && pod.sql.group.isLeader)
      const term = Math.max(0, ...leaders.map(({ sql }) => sql.group.term))
      if (term === 0 || term !== last.term || isWorking()) Object.assign(last, { at: world.now, term })
      if (world.now - last.at > MAX_PAUSE_MS) throw new Error(`no commit for ${MAX_PAUSE_MS} ms under one leader, during ${run.fault}`)
    }
  }
  const onCommit = () => {
    pauses.push(world.now - last.at)
    last.at = world.now
  }
  return { watched: watch(), onCommit }
}

async function playBank(cluster, podCount, wrong) {
  const { world, wait } = cluster
  const pods = await cluster.start()
  while (pods.length < podCount) pods.push(await cluster.add(`x${pods.length}`))
  const members = pods.slice(0, 3)
  await pods[0].sql.executeMultiple(SCHEMA)
  /** The token of each acknowledged transfer, and undefined for one that must not be stored. */
  const known = new Map()
  const run = { next: 0, isOver: false, fault: '' }
  const dead = new Set()
  const paused = new Set()
  const pauses = []
  const { watched, onCommit } = watchPauses({ world, wait, members, dead, paused, pauses }, run)
  const order = async (sql) => {
    const id = run.next++
    const code = await codeOf(transfer(sql, id, wait).then((token) => known.set(id, token)))
    if (known.get(id) !== undefined) onCommit()
    if (code === 'SQLITE_BUSY') known.set(id, undefined)
    else if (!/^(?:ok|ERR_(?:CLOSED|OFFLINE|UNKNOWN))$/.test(code)) wrong.push(code)
  }
  const work = async (pod, sql) => {
    for (; !run.isOver && pod.sql === sql; await wait(100 + world.prng.float() * 300)) {
      await Promise.resolve(sql).then(order)
      await wait(50)
      await codeOf(column(sql, WRONG).then(([n]) => n === 0 || wrong.push('a read')))
    }
  }
  const workers = new Map(pods.map((pod) => [pod, work(pod, pod.sql)]))
  const bank = {
    ...cluster,
    pods,
    members,
    paused,
    pauses,
    order: (sql) => Promise.resolve(sql).then(order),
    pick: (list) => list[world.prng.uint32() % list.length],
    kill(pod) {
      cluster.kill(pod)
      dead.add(pod)
    },
    async revive(victims) {
      for (const pod of victims) {
        await cluster.restart(pod)
        dead.delete(pod)
        workers.set(pod, work(pod, pod.sql))
      }
    },
    /** Resolves when every place of now has reached the head. */
    async progress() {
      for (const from = pauses.length; pauses.length < from + 20 + podCount;) await wait(100)
    },
  }
  await Promise.race([watched, playFaults(bank, run, wrong)])
  run.isOver = true
  await Promise.all(workers.values())
  await checkBooks(members, known)
}

async function playFaults(bank, run, wrong) {
  const { world, wait, members, pick } = bank
  // Two consecutive seeds share all faults between them.
  const pair = Math.ceil(world.seed / 2)
  const [names] = await fc.sample(fc.shuffledSubarray(Object.keys(FAULTS), { minLength: 8 }), { seed: pair, numRuns: 1 })
  for (const fault of names.filter((_, i) => i % 2 === world.seed % 2)) {
    await wait(1_000 + world.prng.float() * 1_000)
    const to = join(temporary(), 'backup.db')
    await pick(members).sql.group.backup({ to })
    if (wrongIn(to) > 0) wrong.push('a backup')
    run.fault = fault
    await FAULTS[fault](bank, fault)
    await bank.progress()
  }
}

async function checkBooks(members, known) {
  for (const { sql } of members) {
    const { rows } = await sql.execute('SELECT id, token FROM moves')
    const stored = new Map(rows.map(({ id, token }) => [id, token]))
    expect(rows.length).toBeGreaterThan(15)
    expect(stored.size).toBe(rows.length)
    expect([...known].filter(([id, token]) => stored.get(id) !== token)).toEqual([])
    expect(await column(sql, WRONG)).toEqual([0])
  }
}

it.each(Array.from({ length: sized(2, 50) }, (_, i) => i + 1))('a bank keeps its books through faults, seed %d', async (seed) => {
  const wrong = []
  const commit = Reflect.get(DatabaseFile.prototype, 'commit')
  const spy = vi.spyOn(DatabaseFile.prototype, 'commit').mockImplementation(function (...args) {
    commit.apply(this, args)
    if (wrongIn(this.path) > 0) wrong.push('a checkpoint')
  })
  onTestFinished(() => spy.mockRestore())
  await withPods((cluster) => playBank(cluster, seed % 10 === 0 ? 50 : 6, wrong), { retention: { entries: 32 } }, seed)
  expect(wrong).toEqual([])
  expect(spy.mock.calls.length).toBeGreaterThan(12)
})
