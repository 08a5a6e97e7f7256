import type { Write } from '@mosaik/collections'
import type { Version } from '@mosaik/node'
import type { MapFeature, MapMember, MapRun, ShownMap, MapStep } from './rules.ts'

const TTLS_MS = [1, 300, 2_000, 2_000, 8_000, 8_000, 20_000, 50_000] as const
/** The first value of every key, and the amount that a later `increment` adds. */
const [FIRST, ADDED] = [1, 10]

/** The limits within which an entry may expire. */
interface ExpectedLifetime {
  /** Virtual time before which the entry must not expire. */
  earliest: number
  /** The longest `ttl` that the entry may have. */
  ttlMs: number
  /** Virtual time by which that `ttl` had begun to run. Undefined until a watch shows the entry. */
  runsSince: number | undefined
  /** A later call of `expire` that has succeeded. Other lineages may not have it. */
  renewal?: { readonly version: Version; readonly earliest: number }
}

interface ExpiringKey {
  /** The lifetime that belongs to each value that the key can have. */
  readonly lifetimes: Map<number | undefined, ExpectedLifetime>
  /** The time of the last call, and the time until which it keeps the entry. Undefined if its outcome is open. */
  promise: { readonly at: number; readonly until: number } | undefined
}

/** Entries with a `ttl`. One client creates each key, and may change the entry once. */
export class ExpiryFeature implements MapFeature {
  readonly #run: MapRun
  readonly #keys = new Map<string, ExpiringKey>()
  /** The entries that each member stores. Its reads would hide an entry that the leader removes too late. */
  readonly #stored = new WeakMap<MapMember, ShownMap>()

  constructor(run: MapRun) {
    this.#run = run
  }

  start(member: MapMember): void {
    member.repeat(2_000, async () => {
      const key = `ttl/${this.#keys.size}`
      const record: ExpiringKey = { lifetimes: new Map(), promise: undefined }
      this.#keys.set(key, record)
      if (!(await this.#create(member, key, record)) || member.draw.chance(0.5)) return
      await member.sleep(member.draw.around(1_000))
      if (member.isRunning) await this.#change(member, key, record)
    })
  }

  /** Whether a local read may hide an entry that its member still stores. */
  mayHide(key: string, value: number): boolean {
    const { now, interruptions } = this.#run
    const lifetime = this.#keys.get(key)?.lifetimes.get(value)
    return lifetime !== undefined && now + interruptions.clockErrorSince(lifetime.runsSince ?? now) >= lifetime.earliest
  }

  onStep({ type, entries, version, isNews, member, after }: MapStep): void {
    const run = this.#run
    this.#stored.set(member, after)
    for (const { key, value, previous } of entries) {
      const lifetimes = this.#keys.get(key)?.lifetimes
      const [shown, ended] = [lifetimes?.get(value), lifetimes?.get(previous)]
      if (shown !== undefined) shown.runsSince ??= run.now
      if (type !== 'expire' || ended === undefined || !isNews) continue
      const { renewal } = ended
      const { earliest } = renewal?.version.lineage === version.lineage && renewal.version.index < version.index ? renewal : ended
      run.count('expired entries')
      if (!run.interruptions.isSteadySince(ended.runsSince ?? 0)) run.count('entries that expired after an interruption')
      if (run.now + run.interruptions.clockErrorSince(ended.runsSince ?? run.now) < earliest)
        run.violate('never-early', `${key} has expired ${Math.round(earliest - run.now)} ms early`)
    }
  }

  check(members: readonly MapMember[]): void {
    const run = this.#run
    const reader = members.find(({ isServed }) => isServed)
    for (const [key, value] of (reader && this.#stored.get(reader)) ?? []) {
      const { ttlMs = Infinity, runsSince } = this.#keys.get(key)?.lifetimes.get(value) ?? {}
      if (runsSince !== undefined && run.interruptions.isOverdue(runsSince, ttlMs))
        run.violate('at-most-1s-late', `${key} has a ttl of ${ttlMs} ms, and is still there after ${Math.round(run.now - runsSince)} ms`)
    }
  }

  conclude(state: ShownMap): void {
    const run = this.#run
    for (const [key, { promise }] of this.#keys) {
      if (promise === undefined || state.has(key) || run.interruptions.mayHaveLost(promise.at)) continue
      if (run.now + run.interruptions.clockErrorSince(promise.at) < promise.until)
        run.violate('never-early', `${key} is gone, but must stay for ${Math.round(promise.until - run.now)} ms more`)
    }
  }

  #lifetime(ttlMs: number): ExpectedLifetime {
    return { earliest: this.#run.interruptions.earliest(this.#run.now, ttlMs), ttlMs, runsSince: undefined }
  }

  async #create(member: MapMember, key: string, record: ExpiringKey): Promise<boolean> {
    const { handle, draw } = member
    const ttl = draw.pick(TTLS_MS)
    const lifetime = this.#lifetime(ttl)
    const ways: Record<string, () => Write<unknown>> = {
      set: () => handle.set(key, FIRST, { ttl }),
      insert: () => handle.insert(key, FIRST, { ttl }),
      extend: () => handle.extend([[key, FIRST]], { ttl }),
      compareExchange: () => handle.compareExchange(key, undefined, FIRST, { ttl }),
      increment: () => handle.increment(key, FIRST, { ttl }),
      update: () => handle.update(key, () => FIRST, { ttl }),
      transaction: () => handle.transaction((tx) => tx.insert(key, FIRST, { ttl })),
    }
    const [way, send] = draw.pick(Object.entries(ways))
    record.lifetimes.set(FIRST, lifetime)
    if ((await member.call(`${way} of ${key} for ${ttl} ms`, send)).type !== 'returned') return false
    record.promise = { at: this.#run.now, until: lifetime.earliest }
    return true
  }

  /** Overwrites the entry, or gives it another lifetime. */
  async #change(member: MapMember, key: string, record: ExpiringKey): Promise<void> {
    const { handle, draw } = member
    const [{ lifetimes }, ttl] = [record, draw.pick([...TTLS_MS, Infinity, Infinity, Infinity])]
    const [first, next] = [lifetimes.get(FIRST) as ExpectedLifetime, this.#lifetime(ttl)]
    const options = ttl === Infinity ? {} : { ttl }
    const way = draw.pick(['insert', 'expire', 'expire', 'update', 'increment'] as const)
    const what = `${way} of ${key} for ${ttl} ms`
    if (way === 'update' || way === 'increment') {
      // Both keep the lifetime of an entry that is there. Only an `increment` that creates the entry sets a new one.
      lifetimes.set(FIRST + ADDED, first).set(ADDED, next)
      await member.call(what, () =>
        way === 'update' ? handle.update(key, (value) => value && value + ADDED) : handle.increment(key, ADDED, options),
      )
      return
    }
    record.promise = undefined
    if (way === 'insert') lifetimes.set(ADDED, next)
    const longest = Math.max(first.ttlMs, ttl)
    if (way === 'expire') Object.assign(first, { earliest: Math.min(first.earliest, next.earliest), ttlMs: Infinity })
    const { lineage } = member
    const end = await member.call<Awaited<Write<unknown>>>(what, () =>
      way === 'insert' ? handle.insert(key, ADDED, options) : handle.expire(key, ttl === Infinity ? 'never' : ttl),
    )
    if (end.type !== 'returned' || end.value.result === false) return
    this.#run.count('changed lifetimes')
    record.promise = { at: this.#run.now, until: next.earliest }
    if (way === 'insert') return
    Object.assign(first, { ttlMs: longest, runsSince: this.#run.now })
    if (member.lineage === lineage) first.renewal = { version: end.value.version, earliest: next.earliest }
  }
}
