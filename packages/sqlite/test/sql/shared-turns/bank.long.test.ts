import { fileLog } from '@mosaik/node'
import { expect, it, vi } from 'vitest'
import { sized } from '../../../../../tools/test/time.ts'
import { PendingCommits } from '../../../src/sql/driver/pending-commits.ts'
import { codeOf, column, withPods } from '../pods.ts'
import { audit } from './audit.ts'

const SCHEMA = `CREATE TABLE accounts (id INTEGER PRIMARY KEY, cents); INSERT INTO accounts VALUES (0, 0), (1, 0), (2, 0);
  CREATE TABLE moves (id)`
const STATE = 'SELECT cents, coalesce((SELECT id FROM moves ORDER BY rowid DESC LIMIT 1), 0) AS last FROM accounts ORDER BY id'
const OUTCOMES = {
  ...{ ok: 'ok', ERR_UNKNOWN: 'unknown', ERR_CLOSED: 'unknown' },
  ...{ SQLITE_BUSY: 'refused', SQLITE_FULL: 'refused', ERR_OFFLINE: 'refused' },
}
const STYLES = ['move', 'move', 'move', 'move by the outer handle', 'slow move', 'read', 'read', 'rollback', 'dispose']
const GIB = 2 ** 30

/** If a statement fails and `await using` then fails too, the caller gets both errors in one. */
function throwLatest(error) {
  throw error instanceof SuppressedError ? error.error : error
}

/** One transaction. It writes balances that it has computed from its read, so a stale read loses money. */
async function transact({ wait, pick, onStep }, pod, sql, visit) {
  const style = pick(STYLES)
  await using tx = await sql.transaction()
  const { rows } = await (style === 'move by the outer handle' ? sql : tx).execute(STATE)
  const balances = rows.map(({ cents }) => cents)
  visit.saw = { last: rows[0].last, balances }
  if (style === 'read') return await tx.commit()
  if (style === 'dispose') return
  if (style === 'slow move') await wait(pick([3, 30]))
  const { id } = visit
  const move = { id, from: id % 3, to: (id + 1) % 3, cents: 1 + (id % 17) }
  await tx.execute('UPDATE accounts SET cents = ? WHERE id = ?', [balances[move.from] - move.cents, move.from])
  await tx.execute('UPDATE accounts SET cents = ? WHERE id = ?', [balances[move.to] + move.cents, move.to])
  await tx.execute('INSERT INTO moves VALUES (?)', [id])
  if (style === 'rollback') return await tx.rollback()
  onStep(pod)
  visit.move = move
  await tx.commit()
}

/** Each fault begins just before a commit of its victim, so that it meets an open turn, and returns its repair. */
const FAULTS = {
  kill({ kill, restart }, pod) {
    kill(pod)
    return () => restart(pod)
  },
  pause({ world }, pod) {
    world.pause(pod.network)
    return () => world.resume(pod.network)
  },
  partition({ world }, pod) {
    world.partition(pod.network)
    return () => world.heal()
  },
  full({ volume }) {
    volume.free = 0
    return () => (volume.free = GIB)
  },
}

/** The first two seeds have all kinds between them. Full volumes take the most time, because they bring many checkpoints. */
function faultsOf(seed) {
  if (seed % 2 === 1) return ['partition', 'kill']
  return ['pause', seed % 8 === 2 ? 'full' : 'partition']
}

async function playFaults(bank) {
  const { world, wait, pick, members } = bank
  for (const name of faultsOf(Number(world.seed))) {
    const victim = pick(members)
    const struck = Promise.withResolvers()
    bank.strike = (pod) => {
      if (pod !== victim) return
      bank.strike = undefined
      struck.resolve(FAULTS[name](bank, pod))
    }
    const repair = await struck.promise
    await wait(name === 'full' ? 12_000 : pick([300, 3_000, 9_000, 9_000, 9_000, 17_000]))
    await repair()
    await victim.network.ready()
    await wait(1_000)
  }
}

async function playBank(cluster) {
  const { world, wait, add } = cluster
  const volume = { free: GIB }
  const members = []
  for (const name of 'abc') {
    const space = () => Promise.resolve({ device: name, size: 2 * GIB, free: volume.free })
    const storage = (id) => fileLog(`/data/${id}`, { disk: { ...world.disk(name).mount(), space } })
    members.push(await add(name, { replicas: 3, groups: { storage } }))
  }
  const pods = [...members, await add('x')]
  for (const { network } of pods) await network.ready()
  await pods[0].sql.executeMultiple(SCHEMA)
  await pods[0].sql.group.members.until((all) => all.filter(({ standing }) => standing === 'voter').length === 3)

  const pick = (list) => list[world.prng.uint32() % list.length]
  const bank = { ...cluster, members, volume, pick, onStep: (pod) => bank.strike?.(pod) }
  const visits = []
  const codes = new Set()
  let events = 0
  let isOver = false
  async function call(pod, sql, delayMs) {
    await wait(delayMs)
    const visit = { id: visits.length + 1, calledAt: ++events }
    visits.push(visit)
    const code = await codeOf(transact(bank, pod, sql, visit).catch(throwLatest))
    codes.add(code)
    Object.assign(visit, { endedAt: ++events, outcome: OUTCOMES[code] })
  }
  // A burst does not wait for the one before it, so calls also arrive while their node is cut off.
  const calls = []
  async function serve(pod) {
    for (; !isOver; await wait(1_000 + world.prng.float() * 2_000))
      for (let i = 0; i < (pod.name === 'x' ? 1 : 6); i++)
        calls.push({ pod, sql: pod.sql, ended: call(pod, pod.sql, pick([0, 0, 1, 4, 25])) })
  }
  const serving = pods.map(serve)
  await playFaults(bank)
  isOver = true
  await Promise.all(serving)
  // The calls of a killed process never end.
  await Promise.all(calls.filter(({ pod, sql }) => pod.sql === sql).map(({ ended }) => ended))

  if (faultsOf(Number(world.seed)).includes('full')) expect(codes).toContain('SQLITE_FULL')
  expect([...codes].filter((code) => !(code in OUTCOMES))).toEqual([])
  for (const { sql } of members) {
    const stored = await column(sql, 'SELECT id FROM moves ORDER BY rowid')
    expect(audit(visits, stored, await column(sql, 'SELECT cents FROM accounts ORDER BY id'))).toEqual([])
    expect(stored.length).toBeGreaterThan(5)
  }
}

/** The pods that have the option, by the remainder of the seed. */
const SHARING = ['', 'abcx', 'ab', 'abcx', 'abcx']

it.each(Array.from({ length: sized(2, 100) }, (_, i) => i + 1))('no transaction succeeds on rows that are lost, seed %d', async (seed) => {
  const sharing = SHARING[seed % 5]
  using stores = vi.spyOn(PendingCommits.prototype, 'store')
  await withPods(playBank, (name) => ({ shareCommits: sharing.includes(name) }), seed)
  expect(stores.mock.contexts.some(({ transactions }) => transactions.length > 1)).toBe(sharing !== '')
})
