import { mapWatch } from '@mosaik/core'
import {
  type Database,
  defineCell,
  defineLocks,
  defineMap,
  definePriorityQueue,
  defineSet,
  defineTopic,
  defineVec,
  defineWorkQueue,
  type HeldLock,
  type MapWriter,
  MosaikError,
  type Transaction,
  type WriterOf,
} from '@mosaik/node'
import { type Opener, unlessEarly } from '../../form.ts'
import type { KindWorkload } from '../harness/cluster.ts'
import type { CallEnd, CoordinationMember } from '../harness/member.ts'
import type { CoordinationWorld } from '../harness/run-seed.ts'
import type { CoordinationRun } from '../harness/run.ts'
import { EARLY_READ_COUNTS, EARLY_READ_RULES, EarlyReads } from './early-reads.ts'

const RULES = {
  'all-or-nothing': 'every state has all writes of a transaction or none, until a merge (Database.transaction)',
  'exactly-once': 'the writes of a transaction that completes a job happen once, until a merge (Transaction.complete)',
  'holders-are-current': 'a holder reads what earlier holders wrote, and a former holder writes nothing (Transaction.holds)',
  'bodies-see-earlier-writes': "a transaction's body never misses a key that its process has written (Database.transaction)",
  'nothing-lost': 'on disks, every acknowledged transaction outlasts faults and merges (docs/consistency.md)',
  'drops-last': 'on disks, an entry that a drop has removed never comes back (Database.drop)',
  ...EARLY_READ_RULES,
} as const
const COUNTS = [
  'transfers',
  'full queues',
  'completions',
  'writes under a lock',
  'stale attempts and holders',
  'drops',
  ...EARLY_READ_COUNTS,
] as const

type Run = CoordinationRun<keyof typeof RULES, (typeof COUNTS)[number]>
type Numbers = MapWriter<string, number>
type Member = CoordinationMember<Numbers>

const numbers = (name: string) => defineMap<string, number>(name)
const Mails = defineWorkQueue<number>('mails', {}, { capacity: 4, attempts: 1_000, backoff: { initial: 100, max: 100 } })
const Ledger = defineTopic<string>('ledger')
const Locks = defineLocks('locks')
/** No client copies these locks, so their grants advance the database's tokens without a client's knowledge. */
const ReplicaLocks = defineLocks('replica locks')
/** Seeds with clients write to these collections too, so that their copies are compared. */
const OTHER_KINDS = {
  vec: defineVec<number>('vec'),
  set: defineSet<number>('set'),
  cell: defineCell<number>('cell'),
  queue: definePriorityQueue<number, number, number>('queue'),
  cache: defineMap<number, number>('cache', {}, { maxEntries: 2 }),
}
const TENANTS = ['tenant a', 'tenant b'].map(numbers)

interface Shop {
  readonly open: Opener
  readonly checking: Numbers
  readonly savings: Numbers
  readonly mails: WriterOf<typeof Mails>
  readonly ledger: WriterOf<typeof Ledger>
}

/**
 * Runs transactions over several collections of one database. A merge may tear them, so each merge begins an *epoch* with
 * keys of its own, and the invariants across collections concern the current one.
 */
class DatabaseWorkload implements KindWorkload<Numbers> {
  readonly #run: Run
  readonly #shops = new WeakMap<Numbers, Shop>()
  readonly #databases = new WeakMap<Numbers, Database>()
  readonly #acknowledged: string[] = []
  readonly #dropped = new Set<string>()
  /** For each process, the epoch and the lineage of its last transfer. */
  readonly #transferred = new WeakMap<Member, string>()
  readonly #earlyReads: EarlyReads
  #ids = 0

  constructor(run: Run) {
    this.#run = run
    this.#earlyReads = new EarlyReads(run)
  }

  get #epoch(): number {
    return this.#run.counts['merges'] as number
  }

  open(open: Opener, copy: boolean): Numbers {
    const [checking, savings] = [open(numbers('checking'), { copy }), open(numbers('savings'), { copy })]
    const shop = { open, checking, savings, mails: open(Mails, { copy }), ledger: open(Ledger, { copy }) }
    if (this.#run.plan.clients.length > 0)
      for (const definition of [Locks, ...TENANTS, ...Object.values(OTHER_KINDS)]) open<unknown>(definition)
    this.#shops.set(shop.checking, shop)
    return shop.checking
  }

  start(member: Member): void {
    const shop = this.#shops.get(member.handle) as Shop
    const db = member.network.database('shop')
    const locks = shop.open(Locks)
    this.#databases.set(member.handle, db)
    for (const tenant of TENANTS) shop.open(tenant) // an open handle keeps its machine across a drop
    if (member.hasCopy) mapWatch(db.group.position, () => member.isRunning && unlessEarly(() => this.#checkState(member, shop)))
    if (!member.isClient) member.spawn(() => this.#earlyReads.follow(member, () => shop.ledger.snapshot()))
    // All transfers rewrite one sum, so those of a burst form a chain.
    member.repeat(2_500, () => Promise.all(Array.from({ length: member.draw.pick([1, 1, 3]) }, () => this.#transfer(member, db, shop))))
    member.repeat(3_000, () => this.#useTenant(member, db, shop))
    if (this.#run.plan.clients.length > 0) member.repeat(2_000, () => this.#useOtherKind(member, db, shop))
    const others = this.#run.plan.clients.length > 0 && !member.isClient ? shop.open(ReplicaLocks) : undefined
    member.repeat(3_000, async () => {
      if (others !== undefined) member.spawn(() => this.#lockBriefly(member, others))
      const lock = await this.#tryLock(member, locks, 'x')
      if (lock.type !== 'returned' || lock.value === undefined) return
      await using held = lock.value
      const epoch = this.#epoch
      const key = `turns ${epoch}`
      const read = member.hasCopy ? { value: shop.checking.get(key) } : await member.call('fetch', () => shop.checking.fetch(key))
      if (!('value' in read)) return
      const turns = read.value ?? 0
      await member.sleep(member.draw.pick([0, 50, 3_000]))
      await this.#guarded(member, db, 'writes under a lock', (tx) => {
        tx.holds(held)
        tx.in(shop.checking).insert(`turns ${epoch}`, turns + 1)
        tx.in(shop.savings).increment(`turns ${epoch}`)
      })
    })
    shop.mails.work(
      async (job) => {
        await member.sleep(member.draw.pick([0, 0, 300, 2_500]))
        const isDone = await this.#guarded(member, db, 'completions', (tx) => {
          tx.in(shop.savings).increment(`sent ${job.data}`)
          tx.complete(job)
        })
        if (!isDone) throw new Error('the transaction has failed')
      },
      { concurrency: 2, timeout: 2_000 },
    )
  }

  #tryLock(member: Member, locks: WriterOf<typeof Locks>, name: string): Promise<CallEnd<HeldLock | undefined>> {
    return member.call('tryAcquire', () => locks.tryAcquire(name).catch(ignore('ERR_TIMEOUT')), true)
  }

  async #lockBriefly(member: Member, locks: WriterOf<typeof Locks>): Promise<void> {
    const lock = await this.#tryLock(member, locks, 'y')
    if (lock.type === 'returned') await lock.value?.release()
  }

  async #transfer(member: Member, db: Database, { open, checking, savings, mails, ledger }: Shop): Promise<void> {
    const [epoch, id, amount] = [this.#epoch, `${++this.#ids}`, member.draw.int(1, 9)]
    await using receipts = open(numbers(`receipts ${member.lineage?.slice(0, 6)}`), { copy: member.hasCopy })
    const body = (tx: Transaction): void => {
      const sum = tx.in(checking).get(`sum ${epoch}`)
      if (sum === undefined && member.isClient && this.#transferred.get(member) === `${epoch} ${member.lineage}`)
        this.#run.violate('bodies-see-earlier-writes', `transfer ${id} on ${member.name} misses the sum of its earlier transfers`)
      tx.in(checking).insert(`sum ${epoch}`, (sum ?? 0) - amount)
      tx.in(savings).increment(`sum ${epoch}`, amount)
      tx.in(savings).increment(`transfers ${epoch}`)
      tx.in(receipts).insert(id, amount)
      tx.in(mails).add(epoch)
      for (const side of ['from', 'to']) tx.in(ledger).append(`${id} ${side}`)
    }
    const end = await member.call(`transfer ${id}`, () =>
      db.transaction(body).catch((error: unknown) => {
        this.#run.count('full queues', Number(MosaikError.is(error, 'ERR_FULL')))
        throw error
      }),
    )
    if (end.type !== 'returned') return
    this.#transferred.set(member, `${epoch} ${end.value.version.lineage}`)
    this.#acknowledged.push(id)
    this.#earlyReads.acknowledge(`${id} to`, end.value.version.lineage)
    this.#run.count('transfers')
  }

  /** Returns whether a transaction that depends on a lease has committed. */
  async #guarded(member: Member, db: Database, what: (typeof COUNTS)[number], body: (tx: Transaction) => void): Promise<boolean> {
    const end = await member.call(what, () => db.transaction(body).catch(ignore('ERR_LEASE_LOST')))
    if (end.type === 'returned') this.#run.count(end.value === undefined ? 'stale attempts and holders' : what)
    return end.type === 'returned' && end.value !== undefined
  }

  async #useTenant(member: Member, db: Database, { open }: Shop): Promise<void> {
    const isLogin = member.draw.chance(0.3)
    const definition = isLogin ? numbers('logins') : member.draw.pick(TENANTS)
    await using map = open(definition)
    if (isLogin || member.draw.chance(0.6))
      return void (await member.call('set', () => map.set(`${++this.#ids}`, 1, isLogin ? { ttl: 3_000 } : {})))
    const keys = unlessEarly(() => [...map.keys()]) ?? []
    const { lineage } = db.version
    const end = await member.call('drop', () => db.drop(definition))
    if (end.type !== 'returned' || end.value.version.lineage !== lineage) return
    for (const key of keys) this.#dropped.add(key)
    this.#run.count('drops')
  }

  async #useOtherKind(member: Member, db: Database, { open }: Shop): Promise<void> {
    const [{ vec, set, cell, queue, cache }, n] = [OTHER_KINDS, member.draw.int(0, 9)]
    const writes: (() => Promise<unknown>)[] = [
      () => open(vec).pushBack(n),
      () => open(vec).popFront(),
      () => open(set).insert(n),
      () => open(set).remove(n),
      () => open(cell).set(n),
      () => open(queue).insert(n % 3, n, n),
      () => overfill(db, open(cache), n),
      () => db.drop(member.draw.pick<Parameters<Database['drop']>[0]>([vec, set, cell, queue])),
    ]
    await member.call('a write to another kind', member.draw.pick(writes))
  }

  #checkState({ name, handle }: Member, { checking, savings, mails }: Shop): void {
    const epoch = this.#epoch
    const of = (map: Numbers, key: string): number => map.get(`${key} ${epoch}`) ?? 0
    const jobs = [...mails.jobs()].filter(({ data }) => data === epoch)
    const agree = (rule: keyof typeof RULES, what: string, a: number, b: number): void => {
      if (a !== b) this.#run.violate(rule, `${what} on ${name} at index ${handle.group.position.value.index} are ${a} and ${b}`)
    }
    agree('all-or-nothing', 'the two sums', -of(checking, 'sum'), of(savings, 'sum'))
    agree('all-or-nothing', 'the transfers and their jobs', of(savings, 'transfers'), jobs.length)
    agree(
      'exactly-once',
      'the effects and the completed jobs',
      of(savings, 'sent'),
      jobs.filter(({ state }) => state === 'completed').length,
    )
    agree('holders-are-current', 'the count under the lock and its writes', of(checking, 'turns'), of(savings, 'turns'))
  }

  unfinished({ handle, isClient }: Member): string | undefined {
    if (isClient) return undefined
    const { completed: _, ...open } = (this.#shops.get(handle) as Shop).mails.counts
    if (Object.values(open).some(Boolean)) return `jobs are left: ${JSON.stringify(open)}`
    const left = this.#databases
      .get(handle)
      ?.list()
      .find(({ name, entries }) => (name === 'logins' || name === 'locks') && entries > 0)
    return left && `${left.name} still has ${left.entries} entries`
  }

  stateOf(handle: Numbers): unknown {
    const { open, savings } = this.#shops.get(handle) as Shop
    // A client lists only its copies.
    const listed = this.#run.plan.clients.length > 0 ? [] : this.#databases.get(handle)?.list()
    const sizes = listed?.map(({ name, entries }) => [name, entries])
    return [sizes, [...handle], [...savings], TENANTS.map((tenant) => [...open(tenant)])]
  }

  conclude({ handle, network }: Member): void {
    if (this.#run.plan.storage !== 'disk') return
    const { open, ledger } = this.#shops.get(handle) as Shop
    const keysIn = (prefix: string): string[] =>
      network
        .database('shop')
        .list()
        .flatMap(({ name }) => (name.startsWith(prefix) ? [...open(numbers(name)).keys()] : []))
    const kept = new Set([...keysIn('receipts'), ...ledger.snapshot()])
    const lost = this.#acknowledged.flatMap((id) => [id, `${id} from`, `${id} to`]).filter((each) => !kept.has(each))
    if (lost.length > 0) this.#run.violate('nothing-lost', `the receipts and the ledger lack ${lost.join(', ')}`)
    const back = keysIn('tenant').filter((key) => this.#dropped.has(key))
    if (back.length > 0) this.#run.violate('drops-last', `the entries ${back.join(', ')} are back`)
  }
}

/** Exceeds a Map's limit of two entries. The Map must evict only after the last of the transaction's commands. */
function overfill(db: Database, map: MapWriter<number, number>, n: number): Promise<unknown> {
  return db.transaction((tx) => [0, 1, 2].forEach((step) => tx.in(map).increment((n + step) % 3)))
}

function ignore(code: `ERR_${string}`): (error: unknown) => undefined {
  return (error) => {
    if (!MosaikError.is(error, code)) throw error
  }
}

export const DATABASE_WORLD: CoordinationWorld<keyof typeof RULES, (typeof COUNTS)[number]> = {
  name: 'database',
  needsDatabase: true,
  rules: RULES,
  counts: COUNTS,
  createWorkload: (run) => new DatabaseWorkload(run),
}
