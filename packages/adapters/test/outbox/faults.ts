/** Orders and their jobs under random faults. The count uses only the callers' outcomes and the program's own tables. */
import { defineWorkQueue } from '@mosaik/node'
import type { Pod } from '../../../sqlite/test/sql/pods.ts'
import { column, dbOf, effectsIn, inShop, type Mail, outboxOf, type Shop, statesIn } from './shop.ts'

const FAULTS = 5
const ORDER_GAP_MS = 700

export interface Tally {
  readonly orders: readonly unknown[]
  readonly effects: readonly unknown[]
  /** The orders whose commit has resolved. */
  readonly acknowledged: readonly number[]
  /** The orders whose handler has started. */
  readonly started: ReadonlySet<number>
  readonly rows: number
}

/** A generator of its own, so that the faults do not depend on what the nodes draw. */
export function randomOf(seed: number): (below: number) => number {
  let state = seed * 7_919
  return (below) => Math.floor(((state = (state * 48_271) % 2_147_483_647) / 2_147_483_647) * below)
}

export async function playSeed(seed: number): Promise<Tally> {
  let tally: Tally | undefined
  await inShop(async (shop) => void (tally = await play(shop, seed)), { replicas: 3, seed })
  return tally as Tally
}

async function play(shop: Shop, seed: number): Promise<Tally> {
  const { wait } = shop
  const random = randomOf(seed)
  const limits = seed % 3 === 0 ? { retention: { entries: 0 }, capacity: 4 } : {}
  const Jobs = defineWorkQueue<Mail, unknown>('mails', {}, { attempts: 1_000, backoff: { max: '1s' }, ...limits })
  const acknowledged: number[] = []
  const started = new Set<number>()
  let orders = 0
  let isOrdering = true

  async function serve(pod: Pod): Promise<void> {
    const { sql, network } = pod
    dbOf(pod)
    if (shop.replicas.includes(pod) && seed % 2 === 0) return
    let mails: Awaited<ReturnType<typeof outboxOf>> | undefined
    while (mails === undefined && pod.network === network) mails = await outboxOf(pod, Jobs).catch(() => wait(1_000).then(() => undefined))
    if (mails === undefined) return
    const outbox = mails
    const write = async (statements: Parameters<typeof sql.batch>[0], way: number): Promise<boolean> => {
      if (way > 1) return await sql.batch(statements).then(() => true)
      using transaction = await sql.transaction()
      await transaction.batch(statements)
      if (way === 1) await transaction.commit()
      return way === 1
    }
    outbox.work(
      async (job) => {
        started.add(job.data.n)
        await wait(random(10) === 0 ? 4_000 : random(200)) // some attempts outlast the timeout
        if (!(await write([['INSERT INTO effects VALUES (?)', [job.data.n]], outbox.toComplete(job)], random(6)))) throw new Error('undone')
        await wait(random(300))
      },
      { concurrency: 4, timeout: '3s' },
    )
    for (; isOrdering && pod.network === network; await wait(random(2 * ORDER_GAP_MS))) {
      const n = ++orders
      if (await write([['INSERT INTO orders VALUES (?)', [n]], outbox.toAdd({ n })], random(6)).catch(() => false)) acknowledged.push(n)
    }
  }

  const pods = [...shop.replicas, shop.pod, shop.other]
  for (const pod of pods) void serve(pod)
  for (let i = 0; i < FAULTS; i++) {
    await wait(1_000 + random(4_000))
    for (const pod of await cause(shop, (seed + i) % 4, pods, random)) void serve(pod)
  }
  await wait(3_000)
  isOrdering = false
  const { sql } = shop.pod
  const isSettled = async (): Promise<boolean> => (await statesIn(sql)).join() === 'done'
  for (let i = 0; i < 60 && (i < 8 || !(await isSettled())); i++) await wait(5_000)
  const stored = await column(sql, 'SELECT n FROM orders ORDER BY n')
  return { orders: stored, effects: await effectsIn(sql), acknowledged, started, rows: (await statesIn(sql)).length }
}

/** Causes a pause, a partition, a kill or a total outage, and ends it. Returns the pods that have restarted. */
export async function cause(shop: Shop, kind: number, pods: readonly Pod[], random: (below: number) => number): Promise<readonly Pod[]> {
  const { world, wait } = shop
  const victim = pods[random(pods.length)] as Pod
  const ms = 500 + random(15_000)
  if (kind === 0) {
    world.pause(victim.network)
    await wait(ms)
    world.resume(victim.network)
    return []
  }
  if (kind === 1) {
    world.partition([...new Set([victim.network, (pods[random(pods.length)] as Pod).network])])
    await wait(ms)
    world.heal()
    return []
  }
  const victims = kind === 2 ? [victim] : pods
  for (const pod of victims) shop.kill(pod)
  await wait(ms)
  for (const pod of victims) await shop.restart(pod)
  return victims
}
