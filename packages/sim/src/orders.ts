import type { Definition } from '@mosaik/collections'
import { type Clock, mapWatch, MosaikError, sleep } from '@mosaik/core'
import { type Database, defineMap, defineWorkQueue, type MapReader, type ReaderOf, type Version } from '@mosaik/node'
import type { Draw } from './draw.ts'

export const ORDER_RULES = {
  'all-or-nothing': 'every state has all insertions of a transaction or none (Database.transaction)',
  'exactly-once': 'the writes of a transaction that completes a job happen once in a lineage (Transaction.complete)',
  'drops-last': 'an entry that a drop has removed never comes back (Database.drop)',
} as const

const [Placed, Effects, Tenant] = [
  defineMap<string, number>('placed'),
  defineMap<string, number>('effects'),
  defineMap<string, number>('tenant'),
]
const Mails = defineWorkQueue<number>('mails', {}, { attempts: 1_000, backoff: { initial: 100, max: 100 } })
export const ORDER_COLLECTIONS: readonly Definition<unknown, unknown>[] = [Placed, Effects, Tenant, Mails]
/** Number of recent orders that each step checks. */
const RECENT = 24
const EXPECTED = [
  'ERR_OFFLINE',
  'ERR_UNKNOWN',
  'ERR_SUPERSEDED',
  'ERR_CLOSED',
  'ERR_LEASE_LOST',
  'ERR_STORAGE',
  'ERR_GROUP_FAILED',
] as const

interface OrderingMember {
  readonly name: string
  readonly clock: Clock
  readonly mayWrite: boolean
  isRunning(): boolean
  /** Called when a handler begins and ends. */
  handles?(isHandling: boolean): void
}

type Violate = (rule: keyof typeof ORDER_RULES, what: string) => void

/** Transactions, jobs and drops that share a database with a world's own collection, and their oracle. */
export class OrderLoad {
  readonly counts = { orders: 0, completions: 0, drops: 0 }
  readonly #draw: Draw
  readonly #pauseMs: number
  readonly #violate: Violate
  /** The lineage in which each order has been seen, or `several`. Each of several may have run its job. */
  readonly #seenIn = new Map<string, string | undefined>()
  readonly #droppedAt = new Map<string, Version>()
  #ids = 0
  #isStopped = false

  constructor(draw: Draw, pauseMs: number, violate: Violate) {
    this.#draw = draw
    this.#pauseMs = pauseMs
    this.#violate = violate
  }

  join(db: Database, member: OrderingMember): void {
    const [placed, effects, tenant, mails] = [db.reader(Placed), db.reader(Effects), db.reader(Tenant), db.reader(Mails)]
    mapWatch(db.group.position, ({ index }) => {
      if (!member.isRunning()) return
      const { lineage } = db.group
      const violate: Violate = (rule, what) => this.#violate(rule, `on ${member.name} at index ${index}, ${what}`)
      for (let id = Math.max(1, this.#ids - RECENT); id <= this.#ids; id++)
        this.#check(`${id}`, lineage, { placed, effects, mails }, violate)
      for (const id of tenant.keys()) {
        const at = this.#droppedAt.get(id)
        if (at !== undefined && at.lineage === lineage && at.index <= index) violate('drops-last', `order ${id} is back`)
      }
    })
    if (member.mayWrite) void this.#order(db, member).catch(expected)
  }

  stop(): void {
    this.#isStopped = true
  }

  async #order(db: Database, member: OrderingMember): Promise<void> {
    const [placed, effects, tenant, mails] = [db.writer(Placed), db.writer(Effects), db.writer(Tenant), db.writer(Mails)]
    const worker = mails.work(async (job) => {
      member.handles?.(true)
      using _ = { [Symbol.dispose]: () => member.handles?.(false) }
      await sleep(member.clock, this.#draw.pick([0, 100]))
      await db.transaction((tx) => {
        tx.in(effects).increment(job.id)
        tx.complete(job)
      })
      this.counts.completions++
    })
    const place = async (id: string): Promise<void> => {
      await db.transaction((tx) => {
        for (const map of [placed, tenant]) tx.in(map).insert(id, 1)
        tx.in(mails).add(1, { id })
      })
      this.counts.orders++
    }
    const drop = async (): Promise<void> => {
      const [ids, { lineage }] = [db.isOnline ? [...tenant.keys()] : [], db.version]
      const { version } = await db.drop(Tenant)
      if (version.lineage === lineage) for (const id of ids) this.#droppedAt.set(id, version)
      this.counts.drops++
    }
    while (!this.#isStopped && member.isRunning()) {
      await (this.#draw.chance(0.2) ? drop() : place(`${++this.#ids}`)).catch(expected)
      await sleep(member.clock, this.#draw.float(0, 2 * this.#pauseMs))
    }
    await worker.close()
  }

  #check(
    id: string,
    lineage: string | undefined,
    { placed, effects, mails }: Record<'placed' | 'effects', MapReader<string, number>> & { mails: ReaderOf<typeof Mails> },
    violate: Violate,
  ): void {
    const [state, count] = [mails.get(id)?.state, effects.get(id) ?? 0]
    if (placed.has(id) !== (state !== undefined)) violate('all-or-nothing', `only one of order ${id} and its job (${state}) exists`)
    if (state === undefined) return
    const isForked = (this.#seenIn.get(id) ?? lineage) !== lineage
    this.#seenIn.set(id, isForked ? 'several' : lineage)
    const due = Number(state === 'completed')
    if (isForked ? count < due : count !== due) violate('exactly-once', `job ${id} is ${state}, and has had ${count} effects`)
  }
}

function expected(error: unknown): void {
  if (!EXPECTED.some((code) => MosaikError.is(error, code))) throw error
}
