/**
 * Jobs of `toAdd` and `add`, some of which are removed, through faults and the restore of a whole backup that was taken under load. The
 * expected effects follow only from the outcomes of the calls, their times, and the program's own tables.
 */
import { defineWorkQueue } from '@mosaik/node'
import type { Pod } from '../../../sqlite/test/sql/pods.ts'
import { backUp, restore } from './backups.ts'
import { cause, randomOf } from './faults.ts'
import { column, dbOf, effectsIn, inShop, type Mail, outboxOf, type Shop, statesIn } from './shop.ts'

/** Delay of the jobs that may be removed, ms. */
const DELAY_MS = 20_000

export interface Call {
  readonly n: number
  readonly way: 'toAdd' | 'add'
  readonly sentAt: number
  acknowledgedAt?: number
  isCancelled?: true
  /** When the removal of the job was acknowledged. No handler had started it by then. */
  removedAt?: number
}

export interface Record {
  readonly calls: readonly Call[]
  readonly orders: ReadonlySet<unknown>
  readonly effects: readonly unknown[]
  readonly backupBeganAt: number
  readonly restoreEndedAt: number
}

export async function playRestore(seed: number): Promise<Record> {
  let record: Record | undefined
  const story = async (shop: Shop): Promise<void> => {
    record = await play(shop, seed)
  }
  await inShop(story, { replicas: 3, seed })
  return record as Record
}

async function play(shop: Shop, seed: number): Promise<Record> {
  const { wait, world } = shop
  const random = randomOf(seed)
  const limits = seed % 3 === 0 ? { retention: { entries: 0 } } : {}
  const Jobs = defineWorkQueue<Mail, unknown>('mails', {}, { attempts: 1_000, backoff: { max: '1s' }, ...limits })
  const calls: Call[] = []
  const started = new Set<number>()
  let isOrdering = true

  async function serve(pod: Pod): Promise<void> {
    const { sql, network } = pod
    const queue = dbOf(pod).writer(Jobs, { copy: false })
    if (shop.replicas.includes(pod)) return
    let opened: Awaited<ReturnType<typeof outboxOf>> | undefined
    while (opened === undefined && pod.network === network)
      opened = await outboxOf(pod, Jobs).catch(() => wait(1_000).then(() => undefined))
    if (opened === undefined) return
    const outbox = opened
    outbox.work(
      async (job) => {
        started.add(job.data.n)
        await wait(random(2_000))
        await sql.batch([['INSERT INTO effects VALUES (?)', [job.data.n]], outbox.toComplete(job)])
      },
      { concurrency: 4 },
    )
    const add = async ({ n, way }: Call, options: { delay?: number }): Promise<string> => {
      if (way === 'add') return (await queue.add({ n }, options)).id
      const id = "SELECT 'sql:' || seq || ':' || token FROM mosaik_jobs WHERE seq = last_insert_rowid()"
      const results = await sql.batch([['INSERT INTO orders VALUES (?)', [n]], outbox.toAdd({ n }, options), id])
      return results[2]?.rows[0]?.[0] as string
    }
    const order = async (call: Call): Promise<void> => {
      const id = await add(call, call.isCancelled ? { delay: DELAY_MS } : {})
      call.acknowledgedAt = world.now
      if (!call.isCancelled) return
      await wait(300)
      const { result: isRemoved } = await queue.remove(id)
      if (isRemoved && !started.has(call.n)) call.removedAt = world.now
    }
    for (; isOrdering && pod.network === network; await wait(random(1_000))) {
      const call: Call = { n: calls.length, way: random(2) === 0 ? 'add' : 'toAdd', sentAt: world.now }
      if (random(4) === 0) call.isCancelled = true
      calls.push(call)
      await order(call).catch(() => {})
    }
  }

  const pods = [...shop.replicas, shop.pod, shop.other]
  const fault = async (kind: number): Promise<void> => {
    await wait(1_000 + random(4_000))
    for (const pod of await cause(shop, kind % 4, pods, random)) void serve(pod)
    await Promise.all(pods.map(({ network }) => network.ready()))
    await wait(5_000 + random(5_000))
  }
  for (const pod of pods) void serve(pod)
  await fault(seed)
  const backupBeganAt = world.now
  const backup = await backUp(shop, () => wait(seed % 2 === 0 ? random(100) : random(20_000)))
  await fault(seed + 1)
  await restore(shop, backup, { between: () => wait(seed % 4 < 2 ? 0 : random(15_000)) })
  const restoreEndedAt = world.now
  await fault(seed + 2)
  isOrdering = false

  const { sql } = shop.pod
  await wait(2 * DELAY_MS)
  const isSettled = async (): Promise<boolean> => (await statesIn(sql)).every((state) => state === 'done' || state === 'dropped')
  for (let i = 0; i < 60 && !(await isSettled()); i++) await wait(5_000)
  const orders = new Set(await column(sql, 'SELECT n FROM orders'))
  return { calls, orders, effects: await effectsIn(sql), backupBeganAt, restoreEndedAt }
}
