import { EventLog } from './events.ts'
import { FORMAT, type JobBody, PIECE, type QueueHead, type QueuedState, type StoredJob } from './records.ts'
import { type TextEntry, keyPart, type ScanOptions, sortable, type TextStore } from './store.ts'

/** How long the head of an obliterated queue stays, ms. A merge needs it to notice writes of the other side. */
const TOMBSTONE_MS = 7 * 86_400_000

export type Table = 'marker' | 'job' | 'body' | 'id' | 'place' | 'log' | 'edge' | 'dedup' | 'successor' | 'scheduler' | 'metrics' | 'event'

/** What the rules know of the process whose call they run. */
export interface Caller {
  /** The time by which its wall clock is behind `RuleContext.now`, in ms. */
  readonly skew: number
  /** Returns the number of other workers that wait for a job of a queue, or have just asked for one. */
  rivalsOf(queue: string, holder: string): number
}

/** The transaction in which the rules run. */
export interface RuleContext {
  readonly store: TextStore
  readonly caller: Caller
  /** Whether there is room for what a further job may add. */
  mayStart(): boolean
  /** The wall-clock time of the node that runs the rules, in whole ms. */
  readonly now: number
  /** Returns a text that no other call returns, on any node. */
  newId(): string
  /** Returns the queue with the name `prefix:queue`. */
  queue(name: string): QueueState
}

function emptyHead(): QueueHead {
  return { format: FORMAT, write: '', turn: 0, lastId: 0, counts: {}, meta: {}, events: 0, eventAt: 0 }
}

/** The entries of one queue, as a transaction sees and changes them. It keeps the ids, places and counts in step with the jobs. */
export class QueueState {
  readonly context: RuleContext
  readonly name: string
  readonly head: QueueHead
  readonly events: EventLog
  isWritten = false
  readonly #store: TextStore
  readonly #prefix: string
  readonly #write: string
  /** One object for each job, by uid, so that nested rules see each other's changes. */
  readonly #jobs = new Map<string, StoredJob | undefined>()
  readonly #unsaved = new Set<StoredJob>()
  #markers: readonly string[] = []
  #isErased = false

  constructor(context: RuleContext, name: string) {
    this.context = context
    this.name = name
    this.#store = context.store
    this.#prefix = `${keyPart(name)}/`
    this.#write = context.newId()
    const head = this.#store.guard(`${this.#prefix}head`)
    this.head = head === undefined ? emptyHead() : (JSON.parse(head) as QueueHead)
    this.events = new EventLog(this.#store, this.prefix('event'), this.head, this.#write)
  }

  get now(): number {
    return this.context.now
  }

  /** Each write replaces the queue's *marker* with one of a new key. So a merge leaves several if both sides have written. */
  noticeMerge(): void {
    this.#markers = Array.from(this.scan('marker'), ([key]) => key)
    const expected = this.head.write === '' ? '' : this.key('marker', this.head.write)
    if (this.#markers.join() !== expected) this.head.repair = { pass: 0 }
  }

  key(table: Table, ...parts: readonly string[]): string {
    let key = this.#prefix + table
    for (const part of parts) key += `/${keyPart(part)}`
    return key
  }

  prefix(table: Table, ...parts: readonly string[]): string {
    return `${this.key(table, ...parts)}/`
  }

  scan(table: Table, parts: readonly string[] = [], options?: ScanOptions): Generator<TextEntry> {
    return this.#store.scan(this.prefix(table, ...parts), options)
  }

  text(key: string): string | undefined {
    return this.#store.get(key)
  }

  read<T>(table: Table, part: string): T | undefined {
    const text = this.text(this.key(table, part))
    return text === undefined ? undefined : (JSON.parse(text) as T)
  }

  /** Notes a change of the head. */
  touch(): void {
    this.isWritten = true
    this.#isErased = false
  }

  put(key: string, text: string, ttl?: number): void {
    this.touch()
    this.#store.set(key, text, ttl)
  }

  remove(key: string): void {
    this.touch()
    this.#store.remove(key)
  }

  /** Removes the keys with a prefix, up to `before`. What exceeds one step becomes trash, which `tidy` removes. */
  clear(prefix: string, before: string | null = null): void {
    let left = PIECE
    for (const [key] of this.#store.scan(prefix)) {
      if (before !== null && key >= before) return
      if (left-- === 0) return void (this.head.trash = [...(this.head.trash ?? []).filter(([other]) => other !== prefix), [prefix, before]])
      this.remove(key)
    }
  }

  tidy(): void {
    const [first, ...rest] = this.head.trash ?? []
    if (first === undefined) return
    this.touch()
    this.head.trash = rest.length === 0 ? undefined : rest
    this.clear(...first)
  }

  /** Removes a piece of all that the queue has. Returns whether it is gone. */
  erase(): boolean {
    const own = [`${this.#prefix}head`, ...this.#markers]
    const keys = [...this.#store.scan(this.#prefix).take(PIECE + own.length)].filter(([key]) => !own.includes(key))
    for (const [key] of keys) this.remove(key)
    if (keys.length >= PIECE) return false
    const { turn, eventAt } = this.head
    Object.assign(this.head, emptyHead(), {
      turn,
      eventAt,
      eventSize: undefined,
      limiter: undefined,
      offer: undefined,
      sweepAt: undefined,
      trash: undefined,
    })
    return (this.isWritten = this.#isErased = true)
  }

  /** Puts the changed jobs and the new events into the store. */
  writeBack(): void {
    for (const job of this.#unsaved) this.#store.set(this.key('job', job.uid), JSON.stringify(job))
    this.#unsaved.clear()
    this.events.flush()
  }

  /** Ends the transaction's changes to this queue. */
  flush(): void {
    if (!this.isWritten) return
    const store = this.#store
    const ttl = this.#isErased ? TOMBSTONE_MS : undefined
    this.writeBack()
    for (const key of this.#markers) store.remove(key)
    this.head.write = this.#write
    store.set(this.key('marker', this.#write), '', ttl)
    store.set(`${this.#prefix}head`, JSON.stringify(this.head), ttl)
  }

  emit(event: string, fields: Readonly<Record<string, string | number | undefined>> = {}): string {
    const list = ['event', event]
    for (const name in fields) if (fields[name] !== undefined) list.push(name, String(fields[name]))
    this.touch()
    return this.events.add(this.now, list)
  }

  job(id: string): StoredJob | undefined {
    const uid = this.text(this.key('id', id))
    return uid === undefined ? undefined : this.jobWithUid(uid)
  }

  jobWithUid(uid: string): StoredJob | undefined {
    if (!this.#jobs.has(uid)) this.#jobs.set(uid, this.read<StoredJob>('job', uid))
    return this.#jobs.get(uid)
  }

  /** BullMQ's name of a job among all queues. */
  jobKey(job: StoredJob): string {
    return `${this.name}:${job.id}`
  }

  save(job: StoredJob): void {
    this.touch()
    this.#unsaved.add(job)
  }

  /** The stored text has three lines of JSON, and may have more in a later release. */
  body(job: StoredJob): JobBody {
    const [name, opts, data] = (this.text(this.key('body', job.uid)) as string).split('\n') as [string, string, string]
    return { name: JSON.parse(name) as string, opts, data }
  }

  setData(job: StoredJob, data: string): void {
    const key = this.key('body', job.uid)
    this.put(key, (this.text(key) as string).split('\n').with(2, data).join('\n'))
  }

  insert(job: StoredJob, { name, opts, data }: JobBody): void {
    this.#jobs.set(job.uid, job)
    this.put(this.key('id', job.id), job.uid)
    this.put(this.key('body', job.uid), `${JSON.stringify(name)}\n${opts}\n${data}`)
  }

  delete(job: StoredJob): void {
    this.unplace(job)
    this.#jobs.set(job.uid, undefined)
    this.#unsaved.delete(job)
    // After a merge, the id may belong to another job. The repair removes the entry if it does not.
    if (this.head.repair === undefined) this.remove(this.key('id', job.id))
    this.remove(this.key('job', job.uid))
    this.remove(this.key('body', job.uid))
    if (job.logs !== undefined) this.clear(this.prefix('log', job.uid))
    if (job.edges !== undefined) this.clear(this.prefix('edge', job.uid))
  }

  /** Moves a job to a state, behind the jobs with the same `at` or ahead of them. */
  place(job: StoredJob, state: QueuedState, at: number = 0, isAhead: boolean = false): void {
    this.unplace(job)
    job.state = state
    job.at = at
    job.turn = isAhead ? -++this.head.turn : ++this.head.turn
    this.put(this.placeKey(job), job.uid)
    this.head.counts[state] = this.count(state) + 1
    this.save(job)
  }

  unplace(job: StoredJob): void {
    if (job.state === undefined) return
    this.remove(this.placeKey(job))
    this.head.counts[job.state] = this.count(job.state) - 1
    job.state = undefined
  }

  /** A job's *place* is the entry that lists it under its state. */
  placeKey({ state, at, turn, uid }: StoredJob): string {
    return `${this.#prefix}place/${state}/${sortable(at)}${sortable(turn)}${uid}`
  }

  count(state: QueuedState): number {
    return this.head.counts[state] ?? 0
  }

  /** Yields the jobs of a state in order. `after` is the key of a place. */
  *jobs(state: QueuedState, options?: ScanOptions): Generator<StoredJob> {
    if (this.count(state) === 0) return
    for (const [, uid] of this.scan('place', [state], options)) {
      const job = this.jobWithUid(uid)
      if (job !== undefined) yield job // only a queue that awaits its repair has places without a job
    }
  }

  first(state: QueuedState): StoredJob | undefined {
    return this.jobs(state).next().value as StoredJob | undefined
  }

  /** Returns the first jobs of a state whose `at` is at most `until`: at most `limit`, and at most one piece. */
  upTo(state: QueuedState, until: number, limit: number = PIECE): StoredJob[] {
    const found: StoredJob[] = []
    for (const job of this.jobs(state).take(Math.max(0, Math.min(limit, PIECE)))) {
      if (job.at > until) break
      found.push(job)
    }
    return found
  }
}
