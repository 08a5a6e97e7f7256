import { type CanonicalValue, type Clock, decodeCanonical, type Endpoint, MosaikError, type PeerId } from '@mosaik/core'
import { createFifo, finished, type Unfinished } from '@mosaik/core/internal'
import type { CallOptions } from '@mosaik/raft'
import type { FeedSink } from '@mosaik/raft/internal'
import type { LocalPart } from '../../host/log.ts'
import type { MemoryBudget } from '../../host/memory-budget.ts'
import { COLLECTION_KINDS } from '../../kinds/index.ts'
import type { CollectionInfo } from '../../types/database.ts'
import {
  type CopyRecord,
  type ExcerptRecord,
  type FeedRecord,
  type FeedHello,
  HURRY_MS,
  type Notice,
  type Question,
  type Shared,
} from '../feed/records.ts'
import type { Slot } from '../machine/slots.ts'
import type { DatabaseState } from '../machine/state.ts'
import { adoptShared, applyRecord, Copy, replaceLeases } from './copy.ts'
import { DroppedCopies } from './dropped-copies.ts'
import { Excerpt, UsedKeys } from './excerpt.ts'

/** Time for which a long command runs before it yields to the event loop, ms, and the number of its steps likewise. */
const SLICE = { ms: 4, steps: 8 }

/** What `ClientHoldings` needs from `ClientLog`. */
export interface HoldingsLink {
  readonly ended: AbortSignal
  ask(question: Question, options: CallOptions | undefined): Promise<CanonicalValue>
  /** Has `notices` called soon. */
  wake(): void
  /** Called when the state has changed outside a frame. */
  changed(): void
  /** Called when a collection has arrived, so that its writes can be sent. */
  arrived(): void
  settled(): void
  warn(text: string): void
  fail(error: Error): void
}

/** One collection that is open on a client. */
class HeldSlot implements LocalPart {
  readonly slot: Slot
  readonly keys = new UsedKeys()
  copy: Copy | undefined
  excerpt: Excerpt | undefined
  /** Set from the moment at which the copy is dropped for lack of memory until it has arrived again. */
  tooLarge: string | undefined
  readonly arrival: LocalPart['arrival']
  readonly #link: HoldingsLink

  constructor(slot: Slot, link: HoldingsLink, arrival: LocalPart['arrival']) {
    this.arrival = arrival
    this.slot = slot
    this.#link = link
    this.keys.onUnused = (key) => this.excerpt?.forget(key)
  }

  get isOnline(): boolean {
    return this.copy === undefined || this.tooLarge !== undefined ? (this.excerpt?.isOnline ?? true) : this.copy.isReadable
  }
  get hasCopy(): boolean {
    return this.copy?.isReadable === true
  }

  get dropped(): Error | undefined {
    return this.tooLarge === undefined ? undefined : new MosaikError('ERR_FULL', this.tooLarge)
  }

  assertCopy(): void {
    if (this.hasCopy) return
    const message = `the collection ${this.slot.name} cannot be read yet, because its copy has not arrived; await network.ready() or when.online() first, or use fetch()`
    throw this.dropped ?? new MosaikError('ERR_OFFLINE', message)
  }

  holds(key: string): boolean {
    return this.hasCopy || this.excerpt?.holds(key) === true
  }
  follow(key: string): () => void {
    return this.keys.use(key, 'followers')
  }
  keep(key: string): () => void {
    return this.keys.use(key, 'keepers')
  }
  ask(question: CanonicalValue, options: CallOptions | undefined): Promise<CanonicalValue> {
    return this.#link.ask([this.slot.address, question], options)
  }
}

/**
 * The copies and excerpts that a client holds of one database. It applies the feed to them, and decides the order in which the
 * program sees things:
 * - While copies are loaded again, nothing else advances: neither the excerpts nor, through `isCurrent`, the replies.
 * - A copy that loads for the first time holds up only those who ask `arrival`.
 */
export class ClientHoldings implements FeedSink {
  readonly sharedOptions = 'name, secret'
  readonly mergesStates = true
  readonly runsQueries = false
  readonly noop: unknown = { method: '~renew', args: [[]] }
  readonly #state: DatabaseState
  readonly #memory: MemoryBudget
  readonly #link: HoldingsLink
  readonly #clock: Clock
  readonly #me: PeerId
  readonly #slots = new Map<Slot, HeldSlot>()
  /** The open collections by name and version. Those in one list differ in kind. */
  readonly #byIdentity = new Map<string, readonly HeldSlot[]>()
  /** Includes every open collection that cannot be used yet, and every one whose followed keys have changed. */
  readonly #unready = new Set<HeldSlot>()
  readonly #untold = new Set<HeldSlot>()
  readonly #copies = new Map<string, Copy>()
  readonly #byId = new Map<number, Copy | Excerpt>()
  readonly #loading = new Set<Copy>()
  readonly #dropped: DroppedCopies
  /** Set while copies are loaded again: the records of the excerpts that wait for them, and their size. */
  #deferred: { readonly records: ExcerptRecord[]; bytes: number } | undefined
  /** The collections that hold back a job, an entry or a lock. */
  readonly #withholding = new Set<Slot>()
  #hurriedAt = -Infinity
  #lastId = 0
  #lackedCopy = false
  #notices: Notice[] = []
  /** The records that wait behind a long command. Null marks the end of a frame. */
  readonly #inbox = createFifo<Uint8Array | null>()
  #long: Unfinished<unknown> | undefined
  #shared: Shared | undefined
  /** The replicated time less the monotonic time, ms. */
  #timeOffset = 0

  constructor({ clock, id }: Endpoint, state: DatabaseState, memory: MemoryBudget, link: HoldingsLink) {
    this.#state = state
    this.#memory = memory
    this.#link = link
    this.#clock = clock
    this.#me = id
    this.#dropped = new DroppedCopies(clock, link.ended, {
      list: async (names) => (await link.ask([null, names], undefined)) as unknown as CollectionInfo[],
      offer: (identity, bytes, heapBytes) => {
        if (this.#copies.has(identity) || this.#loading.values().some((copy) => this.#dropped.has(copy.identity))) return
        if (memory.exceededBy(state, bytes, heapBytes) !== undefined) return
        const copy = this.#startCopy(identity)
        for (const held of this.#byIdentity.get(identity) ?? []) held.copy = copy
      },
    })
  }

  get prefersFollower(): boolean {
    return this.#copies.size > 0
  }

  get isCurrent(): boolean {
    return this.#long === undefined && this.#deferred === undefined
  }

  get isLoading(): boolean {
    return this.#loading.size > 0
  }

  /** This client's estimate of the replicated time, ms. */
  get now(): number {
    return Math.max(this.#state.time.now, this.#timeOffset + this.#clock.monotonic())
  }

  /** The error of a copy that was dropped for lack of memory, if any. */
  get dropped(): Error | undefined {
    if (this.#dropped.isEmpty) return undefined
    const why = this.#slots.values().find(({ tooLarge }) => tooLarge !== undefined)?.tooLarge
    return why === undefined ? undefined : new MosaikError('ERR_FULL', why)
  }

  /** A WorkQueue does not count, because only its workers can make it fit again. */
  get lacksCopy(): boolean {
    return (
      !this.#dropped.isEmpty && this.#unready.values().some(({ tooLarge, slot }) => tooLarge !== undefined && slot.kind !== 'work-queue')
    )
  }

  /** Says which collection cannot be used yet, if any. */
  missing(isNamed: boolean): string | undefined {
    const held = this.#unready.values().find((each) => !each.isOnline || each.tooLarge !== undefined || !this.#unready.delete(each))
    if (held === undefined) return undefined
    if (!isNamed) return held.tooLarge === undefined ? 'a collection has not arrived yet' : 'a copy does not fit into memoryLimit'
    return held.tooLarge ?? `the collection ${held.slot.name} has not arrived yet`
  }

  /** Returns a function that says whether the copies that are open now can be read. If not, `waiter` is woken after the next frame. */
  arrival(waiter?: Slot): () => boolean {
    const lastId = this.#lastId
    return () => {
      const mustWait = this.#long !== undefined || this.#loading.values().some(({ id, isReadable }) => id <= lastId && !isReadable)
      if (mustWait && waiter !== undefined) this.#withholding.add(waiter)
      return !mustWait
    }
  }

  /** See `ClientSide.hurry`. Excerpts never wait for more changes. */
  hurry(): void {
    const now = this.#clock.monotonic()
    if (this.#copies.size === 0 || now < this.#hurriedAt + HURRY_MS.gap) return
    this.#hurriedAt = now
    this.#tell(['hurry', 0])
  }

  partOf(slot: Slot): LocalPart | undefined {
    return this.#slots.get(slot)
  }

  /** Starts to hold a collection, or adds a copy to what is held of it. */
  open(slot: Slot, wantsCopy: boolean): LocalPart {
    const held = this.#slots.get(slot) ?? this.#add(slot)
    this.#unready.add(held)
    if (held.copy !== undefined || held.tooLarge !== undefined) return held
    if (wantsCopy || this.#copies.has(slot.identity)) held.copy = this.#copies.get(slot.identity) ?? this.#startCopy(slot.identity)
    else if (held.excerpt === undefined) this.#startExcerpt(held)
    return held
  }

  #add(slot: Slot): HeldSlot {
    const held = new HeldSlot(slot, this.#link, () => this.arrival(slot))
    this.#slots.set(slot, held)
    this.#byIdentity.set(slot.identity, [...(this.#byIdentity.get(slot.identity) ?? []), held])
    held.keys.onChanged = (isAwaited) => {
      this.#untold.add(held)
      if (isAwaited) this.#link.wake()
    }
    return held
  }

  close(slot: Slot): void {
    const held = this.#slots.get(slot) as HeldSlot
    const { copy, excerpt } = held
    const others = this.#byIdentity.get(slot.identity)?.filter((other) => other !== held) ?? []
    if (others.length > 0) this.#byIdentity.set(slot.identity, others)
    else for (const each of [this.#byIdentity, this.#dropped]) each.delete(slot.identity)
    this.#slots.delete(slot)
    this.#unready.delete(held)
    this.#untold.delete(held)
    held.keys.onChanged = held.excerpt = undefined
    if (excerpt !== undefined) this.#end(excerpt)
    if (copy !== undefined && !others.some((other) => other.copy === copy)) this.#end(copy)
    // A closed handle still shows the final state, so the slot keeps it until it is opened again or freed.
    if (!this.#copies.has(slot.identity)) this.#state.release(slot.identity)
    this.#link.arrived()
    this.#link.changed()
  }

  hello(): CanonicalValue {
    this.#drain(true)
    for (const copy of this.#loading) copy.reload()
    const copies = [...this.#copies.values()]
    const noticesOf = (list: readonly Copy[]): (Notice & { 0: 'copy' })[] => list.map(({ id, identity }) => ['copy', id, identity])
    const excerpts = [...this.#slots.values()].flatMap(({ excerpt }) => (excerpt === undefined ? [] : [excerpt.subscription()]))
    this.#notices = excerpts.flatMap((notices) => notices.slice(1))
    this.#hurriedAt = -Infinity
    const loading = noticesOf(copies.filter(({ isReadable }) => !isReadable))
    return [noticesOf(copies.filter(({ isReadable }) => isReadable)), [...loading, ...excerpts.map(([first]) => first)]] satisfies FeedHello
  }

  notices(): readonly CanonicalValue[] {
    const changes = [...this.#untold].flatMap(({ excerpt }) => excerpt?.changes() ?? [])
    this.#untold.clear()
    return [...this.#notices.splice(0), ...changes]
  }

  wouldReload(changes: CanonicalValue): boolean {
    const [first] = (changes ?? []) as readonly Uint8Array[]
    const record = first && (decodeCanonical(first) as unknown as FeedRecord)
    return record?.[0] === 'resumed' && !record[1] && this.#copies.values().some(({ isReadable }) => isReadable)
  }

  receive(changes: CanonicalValue): void {
    for (const record of (changes ?? []) as readonly Uint8Array[]) this.#inbox.push(record)
    this.#inbox.push(null)
    if (this.#long === undefined) this.#drain(false)
  }

  settled(): void {
    if (this.lacksCopy !== this.#lackedCopy) for (const slot of this.#slots.keys()) this.#state.touched.add(slot)
    this.#lackedCopy = this.lacksCopy
    for (const slot of this.#withholding) if (this.#withholding.delete(slot)) this.#state.touched.add(slot)
    this.#link.settled()
  }

  #drain(isAtOnce: boolean): void {
    try {
      for (;;) {
        if (this.#long !== undefined && !this.#runLong(isAtOnce)) return this.#clock.turn(() => this.#resume())
        const bytes = this.#inbox.shift()
        if (bytes === undefined) return
        if (bytes === null) this.#endFrame()
        else this.#long = this.#apply(decodeCanonical(bytes) as unknown as FeedRecord, bytes.length)
      }
    } catch (cause) {
      this.#link.fail(
        new MosaikError('ERR_GROUP_FAILED', `this client cannot apply its replica's changes: ${(cause as Error).message}`, { cause }),
      )
    }
  }

  #resume(): void {
    if (this.#long === undefined) return
    this.#drain(false)
    if (this.#long === undefined) this.#link.changed()
  }

  /** Returns whether the long command has ended. */
  #runLong(isAtOnce: boolean): boolean {
    const until = this.#clock.monotonic() + SLICE.ms
    for (let count = 1; this.#long?.steps.next().done === false; count++)
      if (!isAtOnce && (count >= SLICE.steps || this.#clock.monotonic() >= until)) return false
    this.#long = undefined
    return true
  }

  #apply(record: FeedRecord, bytes: number): Unfinished<unknown> | undefined {
    switch (record[0]) {
      case 'apply':
      case 'skip':
      case 'drop':
      case 'lease':
        return this.#applyToCopy(record, bytes)
      case 'resumed':
        for (const copy of record[1] ? [] : this.#copies.values()) this.#loading.add((copy.reload(), copy))
        this.#deferred = this.#loading.values().some(({ isReadable }) => isReadable) ? { records: [], bytes: 0 } : undefined
        break
      case 'own leases':
        replaceLeases(this.#state, record[1], ({ peer }) => peer === this.#me)
        break
      case 'shared':
        this.#timeOffset = record[2] - this.#clock.monotonic()
        this.#shared = record[1]
        break
      case 'begin':
      case 'items':
        ;(this.#byId.get(record[1]) as Copy | undefined)?.receiveSnapshot(record)
        break
      case 'reset':
      case 'change':
      case 'state':
        if (this.#deferred === undefined) this.#applyToExcerpt(record)
        else {
          this.#deferred.records.push(record)
          this.#deferred.bytes += bytes
        }
    }
    return undefined
  }

  #applyToExcerpt(record: ExcerptRecord): void {
    const excerpt = this.#byId.get(record[1]) as Excerpt | undefined
    if (excerpt?.isOnline === false && record[0] === 'state') this.#link.arrived()
    excerpt?.receive(record)
  }

  #applyToCopy(record: CopyRecord, bytes: number): Unfinished<unknown> | undefined {
    const copy = record[1] === '' ? undefined : this.#copies.get(this.#state.slots.at(record[1]).identity)
    if (record[0] === 'lease' && record[3].peer === this.#me) applyRecord(this.#state, record)
    return copy?.receive(record, bytes)
  }

  #endFrame(): void {
    // The copies and excerpts are at one version, so after a reload they all change in the same step.
    if (this.#loading.values().every(({ isReadable, isLoaded }) => isLoaded || !isReadable)) {
      for (const record of this.#deferred?.records ?? []) this.#applyToExcerpt(record)
      this.#deferred = undefined
      for (const copy of [...this.#loading]) if (copy.isLoaded) this.#commit(copy)
      if (this.#shared !== undefined) this.#adopt(this.#shared)
    }
    this.#keepWithinLimit()
  }

  #adopt(shared: Shared): void {
    const state = this.#state
    const [holds, { gate }] = [shared[2], state]
    if (holds !== state.holds || shared[5]?.isOpen !== gate.isOpen) for (const slot of this.#slots.keys()) state.touched.add(slot)
    adoptShared(state, shared)
  }

  #commit(copy: Copy): void {
    for (const held of this.#byIdentity.get(copy.identity) ?? []) {
      if (held.excerpt !== undefined) this.#end(held.excerpt)
      if (!held.slot.exists && !copy.isReadable && held.slot.machine.size > 0) held.slot.machine.receiver().commit()
      Object.assign(held, { copy, excerpt: undefined, tooLarge: undefined })
      this.#state.touched.add(held.slot)
    }
    this.#loading.delete(copy)
    this.#dropped.delete(copy.identity)
    this.#link.arrived()
    for (const record of copy.commit()) finished(applyRecord(this.#state, record))
  }

  #keepWithinLimit(): void {
    const arriving = this.#loading.values().reduce((sum, { loadBytes }) => sum + loadBytes, this.#deferred?.bytes ?? 0)
    const limit = this.#memory.exceededBy(this.#state, Math.max(0, arriving - this.#bytesOf([...this.#loading])))
    if (limit === undefined || this.#copies.size === 0) return
    const sizeOf = (copy: Copy): number => Math.max(copy.loadBytes, this.#bytesOf([copy]))
    const largest = this.#copies.values().reduce((a, b) => (sizeOf(b) > sizeOf(a) ? b : a))
    const { bytes = 0, heapBytes = 0 } = largest.slot?.machine ?? {}
    this.#end(largest)
    largest.clear()
    for (const held of this.#byIdentity.get(largest.identity) ?? []) {
      this.#unready.add(held)
      this.#dropped.add(largest.identity, held.slot.name, heapBytes / Math.max(1, bytes))
      held.copy = undefined
      held.tooLarge = `the copy of the collection ${held.slot.name} was dropped, because this client's copies exceed ${limit}; open it with copy: false, or raise the limit`
      if (held.excerpt === undefined && COLLECTION_KINDS[held.slot.kind].remote !== undefined) this.#startExcerpt(held)
      this.#state.touched.add(held.slot)
      this.#link.warn(held.tooLarge)
    }
  }

  #bytesOf(copies: readonly Copy[]): number {
    return copies.reduce((sum, { slot }) => sum + (slot?.machine.bytes ?? 0), 0)
  }

  #startCopy(identity: string): Copy {
    const copy = new Copy(++this.#lastId, identity, this.#state)
    this.#copies.set(identity, copy)
    this.#byId.set(copy.id, copy)
    this.#loading.add(copy)
    this.#tell(['copy', copy.id, identity])
    return copy
  }

  #startExcerpt(held: HeldSlot): void {
    const excerpt = (held.excerpt = new Excerpt(++this.#lastId, held.slot, this.#state, held.keys, this.#me))
    this.#byId.set(excerpt.id, excerpt)
    for (const notice of excerpt.subscription()) this.#tell(notice)
  }

  #end(subscription: Copy | Excerpt): void {
    this.#byId.delete(subscription.id)
    if (subscription instanceof Copy) {
      const { slots } = this.#state
      this.#copies.delete(subscription.identity)
      this.#loading.delete(subscription)
      replaceLeases(this.#state, [], ({ peer, owner }) => peer !== this.#me && slots.at(owner as string).identity === subscription.identity)
    }
    // A subscription that the replica has not been told of needs no notice, so they cannot pile up without a link.
    const untold = this.#notices.findIndex(([type, id]) => id === subscription.id && type !== 'follow')
    if (untold >= 0) this.#notices.splice(untold, 1)
    else this.#tell(['end', subscription.id])
  }

  #tell(notice: Notice): void {
    this.#notices.push(notice)
    this.#link.wake()
  }
}
