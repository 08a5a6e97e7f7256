import { MosaikError, sleep } from '@mosaik/core'
import { deadline, logOnly } from '@mosaik/core/internal'
import type { LineageId } from '@mosaik/raft'
import type { Steps } from '@mosaik/raft/internal'
import { type BulkRemoval, EntryChange, type HistoryItem, type HistoryListener } from '../logic/history.ts'
import { eachInSteps } from '../../../logic/steps.ts'
import { detached, type Stored, storedSizeOf } from '../../../logic/values/stored.ts'
import type { KeyWrite } from '../machine/arguments.ts'
import type { MapEntries } from '../machine/entries.ts'
import type { Committed, Version } from '../../../types/index.ts'
import type { Lease, LeaseKeeper } from '../../../host/time/lease-keeper.ts'
import { addListener, type LocalCopy, endsLeases } from '../../../host/local-copy.ts'

/** Limits of one `reinsert` command. A single larger entry is sent alone. */
const [BATCH_ENTRIES, BATCH_BYTES] = [1_024, 1024 * 1024]
/** Number of ended leases that a handle remembers. An entry that an older lease still holds is not inserted again. */
const MAX_ENDED = 32

/** What a handle remembers of a leased entry, so that it can insert the entry again. */
interface Owned<V> {
  readonly value: Stored<V>
  /** Id of the lease under which the entry was stored. */
  readonly lease: string
  /** A log position at which the entry has existed. */
  readonly lineage: LineageId | undefined
  readonly index: number
  /** The `serial` of the entry's timer, and the monotonic time at which its `ttl` is over. */
  readonly serial: number | undefined
  readonly endsAt: number
}

/** Keeps track of the entries that one handle of a Map has leased, and inserts them again after a lost lease. */
export class LeasedEntries<K, V> implements HistoryListener<Stored<V>> {
  readonly #replica: LocalCopy<MapEntries<K, V>>
  readonly #entries: MapEntries<K, V>
  readonly #keeper: LeaseKeeper
  readonly #closed: AbortSignal
  /** The entries of the current lease, and those of ended leases that wait to be inserted again, by `keyText`. */
  #held = new Map<string, Owned<V>>()
  #lost = new Map<string, Owned<V>>()
  /** Number of pending writes under each lease. */
  readonly #writing = new Map<string, number>()
  /** The pending removals. Each has a promise that never rejects, and a function that builds the test for its keys. */
  readonly #pendingRemovals = new Map<Promise<unknown>, () => (text: string) => boolean>()
  /** Undefined after the lease has ended, until the next one is taken. */
  #lease: Lease | undefined
  /** Ids of the latest leases that this handle has given up. The group may still list them, with their entries. */
  #endedLeases: readonly string[] = []
  /** Number of times that the replica's state was replaced. */
  #replacements = 0
  #reinserting: Promise<void> | undefined

  constructor(replica: LocalCopy<MapEntries<K, V>>, keeper: LeaseKeeper, closed: AbortSignal) {
    this.#replica = replica
    this.#entries = replica.machine.state
    this.#keeper = keeper
    this.#closed = closed
    addListener(this.#entries.history.listeners, this, closed)
    replica.onReplaced((cause) => !endsLeases(cause) && this.#reread(), closed)
  }

  /** Whether the handle has entries or pending writes under the lease `id`. */
  needs(id: string): boolean {
    return this.#writing.has(id) || (id === this.#lease?.id && this.#held.size + this.#lost.size > 0)
  }

  /** Sends a write under the handle's lease. If the lease ends meanwhile, also waits for the entries to be inserted again. */
  async write<R>(send: (lease: string) => Promise<R>, signal: AbortSignal | undefined): Promise<R> {
    signal?.throwIfAborted()
    const [lease, replacements] = [this.#takeLease(), this.#replacements]
    const result = await this.#sendUnder(lease, send)
    if (!lease.signal.aborted || MosaikError.is(lease.signal.reason, 'ERR_CLOSED')) return result
    // If the write has reached this replica inside a snapshot, the handle has never seen the entries and cannot insert them again.
    if (!MosaikError.is(lease.signal.reason, 'ERR_LEASE_LOST') || replacements !== this.#replacements) throw lease.signal.reason
    // The write has succeeded in any case, so the end of this wait is not an error.
    const [reinserted, late] = [async (): Promise<void> => this.#reinserting, (): Error => lease.signal.reason as Error]
    await deadline(this.#replica.clock, this.#keeper.timeout, reinserted, late, signal && { signal }).catch(() => {})
    return result
  }

  /**
   * Keeps the entries that this handle removes from being inserted again. The replica reports no change for an entry that
   * has already ended with its lease. With `isConditional`, the write has removed the entries only if its result is true.
   */
  removing(removal: Promise<Committed<unknown>>, matcher: () => (text: string) => boolean, isConditional: boolean = false): void {
    const forget = (removedAt?: Version): void => {
      if (this.#lost.size === 0) return
      const matches = matcher()
      for (const [text, { lineage, index }] of this.#lost) {
        const isLater = removedAt !== undefined && lineage === removedAt.lineage && index > removedAt.index
        if (!isLater && matches(text)) this.#lost.delete(text)
      }
    }
    if (!isConditional) forget()
    const settled: Promise<unknown> = removal.then(
      ({ version, result }) => {
        this.#pendingRemovals.delete(settled)
        if (!isConditional || result === true) forget(version)
      },
      () => this.#pendingRemovals.delete(settled),
    )
    this.#pendingRemovals.set(settled, matcher)
  }

  changed(change: HistoryItem<Stored<V>>): void {
    if (change instanceof EntryChange && change.cause !== 'lease') this.#refresh(change.text, change.index)
  }

  *beforeRemoval({ cause, index, removed }: BulkRemoval<Stored<V>>): Steps<void> {
    if (cause !== 'lease' && this.#held.size + this.#lost.size > 0) yield* eachInSteps(removed.keys(), (text) => this.#take(text, index))
  }

  retimed(text: string): void {
    this.#refresh(text, this.#entries.scope.context.index)
  }

  /** An entry that is dropped before its lease has ended stays removed. */
  *dropping(at: number): Steps<void> {
    for (const owned of [this.#held, this.#lost])
      yield* eachInSteps(
        owned,
        ([text, { lease, index }]) => index < at && this.#entries.leased.leaseOf(text) === lease && owned.delete(text),
      )
  }

  replaced(): void {
    this.#replacements++
  }

  /** Updates the handle's record of a key from the replica's state. */
  #refresh(text: string, index: number): void {
    const { leased, tree, time } = this.#entries
    const lease = leased.leaseOf(text)
    const held = this.#held.get(text)
    const givenUp = this.#take(text, index)
    const before = held ?? givenUp
    if (lease === undefined || (lease !== this.#lease?.id && lease !== givenUp?.lease && !this.#writing.has(lease))) return
    const { serial, ms = Infinity } = time.timers.get(text) ?? {}
    const endsAt = before !== undefined && before.serial === serial ? before.endsAt : this.#replica.clock.monotonic() + ms
    const owned = { value: detached(tree.get(text) as Stored<V>), lease, lineage: this.#replica.log.lineage, index, serial, endsAt }
    if (lease === this.#lease?.id) {
      this.#held.set(text, owned)
      this.#lost.delete(text)
    } else {
      this.#lost.set(text, owned)
      this.#reinsertSoon()
    }
  }

  /** Forgets a key that the write at `index` changes. Returns its record if the handle has given its lease up. */
  #take(text: string, index: number): Owned<V> | undefined {
    this.#held.delete(text)
    // The handle gives a lease up before the group ends it. Until then, writes still change or remove the lease's entries.
    const lost = this.#lost.get(text)
    if (lost === undefined || index <= lost.index || !this.#entries.time.leases.has(lost.lease)) return undefined
    this.#lost.delete(text)
    return lost
  }

  /** Reads the entries of the lease from a state that a snapshot or merge has replaced, unless the lease is gone there. */
  #reread(): void {
    const { leased, time } = this.#entries
    const id = this.#lease?.id
    if (id === undefined || !time.leases.has(id)) return
    for (const text of new Set([...this.#held.keys(), ...leased.keysOf(id)])) this.#refresh(text, this.#replica.version.index)
  }

  #takeLease(): Lease {
    const lease = this.#keeper.take()
    if (lease !== this.#lease) lease.signal.addEventListener('abort', () => this.#onLeaseEnded(lease.id))
    return (this.#lease = lease)
  }

  async #sendUnder<R>({ id }: Lease, send: (lease: string) => Promise<R>): Promise<R> {
    this.#writing.set(id, (this.#writing.get(id) ?? 0) + 1)
    try {
      return await send(id)
    } finally {
      const left = (this.#writing.get(id) as number) - 1
      if (left === 0) this.#writing.delete(id)
      else this.#writing.set(id, left)
    }
  }

  #onLeaseEnded(id: string): void {
    this.#endedLeases = [...this.#endedLeases, id].slice(-MAX_ENDED)
    this.#lease = undefined
    if (this.#lost.size === 0) [this.#lost, this.#held] = [this.#held, this.#lost] // copying a large lease would block the event loop
    for (const [text, owned] of this.#held) this.#lost.set(text, owned)
    this.#held.clear()
    if (this.#lost.size > 0) this.#reinsertSoon()
  }

  #reinsertSoon(): void {
    this.#reinserting ??= this.#reinsert()
  }

  async #reinsert(): Promise<void> {
    const replica = this.#replica
    const wait = { signal: this.#closed }
    const attempt = async (): Promise<void> => {
      await sleep(replica.clock, 0, wait)
      await replica.until(() => replica.isOnline, wait)
      // The new lease is confirmed after all earlier calls of this node. Only replies that a snapshot has hidden arrive later.
      const lease = this.#takeLease()
      await lease.ready()
      await sleep(replica.clock, 0, wait)
      while (this.#lost.size > 0 && lease.isValid) await this.#sendBatch(lease)
    }
    while (this.#lost.size > 0) await replica.retry(attempt, this.#closed).catch((error: unknown) => this.#giveUp(error))
    this.#reinserting = undefined
  }

  async #sendBatch(lease: Lease): Promise<void> {
    const now = this.#replica.clock.monotonic()
    const batch = new Map<string, Owned<V>>()
    const writes: KeyWrite<V>[] = []
    // This command reaches the log behind the pending removals and would undo them, so their keys wait for the reply.
    const removals = Array.from(this.#pendingRemovals.values(), (matcher) => matcher())
    let bytes = 0
    for (const [text, owned] of this.#lost) {
      if (removals.some((matches) => matches(text))) continue
      bytes += text.length + storedSizeOf(owned.value)
      if (batch.size === BATCH_ENTRIES || (batch.size > 0 && bytes > BATCH_BYTES)) break
      batch.set(text, owned)
      if (owned.endsAt > now)
        writes.push({ text, value: owned.value, ending: [owned.endsAt === Infinity ? 0 : Math.ceil(owned.endsAt - now), lease.id] })
    }
    if (batch.size === 0) return void (await Promise.race(this.#pendingRemovals.keys()))
    await this.#sendUnder(lease, () => this.#replica.execute('reinsert', [writes, this.#endedLeases]))
    if (lease.isValid) for (const [text, owned] of batch) if (this.#lost.get(text) === owned) this.#lost.delete(text)
  }

  #giveUp(error: unknown): void {
    const text = '%d leased entries could not be inserted again after a lost lease; insert them yourself. Cause: %s'
    const isClosed = MosaikError.is(error, 'ERR_CLOSED') || this.#replica.ended !== undefined
    if (!isClosed) this.#replica.warn(text, this.#lost.size, logOnly(error))
    this.#lost.clear()
  }
}
