import { createFifo, createSlabAllocator } from '@mosaik/core/internal'

/** Size of the records that a replica keeps for clients that come from another one. Each counts as its length plus `each`. */
const KEPT_BYTES = { total: 8 * 1024 * 1024, each: 100 }
/** Time after which it forgets a record, ms. */
const KEPT_MS = 3_600_000

/** An encoded `FeedRecord`, with the index of the entry that has caused it. */
export interface Recorded {
  readonly index: number
  readonly bytes: Uint8Array
}

interface Kept extends Recorded {
  readonly identity: string
  readonly until: number
}

interface Span {
  /** Index after which the collection has been recorded. */
  readonly after: number
  /** Monotonic time until which it is recorded. */
  until: number
  /** Index of the last command that has moved a job's start to its date. */
  redatedAt?: number
}

/** The latest changes of the collections that any client copies, so that a client can continue its copies at any replica. */
export class RecentRecords {
  readonly #records = createFifo<Kept>()
  readonly #slabs = createSlabAllocator()
  /** The recorded collections. */
  readonly #spans = new Map<string, Span>()
  #bytes = 0
  /** No record after this index has been forgotten. */
  #floor = 0

  get isEmpty(): boolean {
    return this.#spans.size === 0
  }

  has(identity: string): boolean {
    return this.#spans.has(identity)
  }

  /** Records a collection from the entry after `index` on, unless it is recorded already. */
  record(identity: string, index: number, until: number): void {
    const span = this.#spans.get(identity)
    if (span === undefined) this.#spans.set(identity, { after: index, until })
    else span.until = Math.max(span.until, until)
  }

  /** Stops recording the collections whose time is over, and forgets old records. */
  expire(now: number): void {
    for (const [identity, { until }] of this.#spans) if (until <= now) this.#spans.delete(identity)
    while ((this.#records.first?.until ?? Infinity) <= now) this.#forgetOldest()
    if (this.isEmpty) this.clear(0)
  }

  add(identity: string, { index, bytes }: Recorded): void {
    // A span is renewed every few seconds, so its end tells the time well enough. `bytes` would keep a block of Node's pool.
    const until = (this.#spans.get(identity)?.until ?? 0) + KEPT_MS
    this.#records.push({ identity, index, bytes: this.#slabs.adopt(bytes), until })
    for (this.#bytes += bytes.length + KEPT_BYTES.each; this.#bytes > KEPT_BYTES.total;) this.#forgetOldest()
  }

  noteRedated(identity: string, index: number): void {
    const span = this.#spans.get(identity)
    if (span !== undefined) span.redatedAt = index
  }

  #forgetOldest(): void {
    const oldest = this.#records.shift() as Kept
    this.#bytes -= oldest.bytes.length + KEPT_BYTES.each
    this.#floor = oldest.index
  }

  /** Forgets all records, because the state at `index` has not come from them. */
  clear(index: number): void {
    this.#records.clear()
    this.#bytes = 0
    this.#floor = index
    for (const [identity, { until }] of this.#spans) this.#spans.set(identity, { after: index, until })
  }

  /** Returns the records of these collections after `index`, or undefined if some are missing or the client cannot follow them. */
  after(index: number, identities: ReadonlySet<string>, knowsDates: boolean = true): Recorded[] | undefined {
    if (identities.size === 0) return []
    if (index < this.#floor || identities.values().some((identity) => index < (this.#spans.get(identity)?.after ?? Infinity)))
      return undefined
    if (!knowsDates && identities.values().some((identity) => index < (this.#spans.get(identity)?.redatedAt ?? 0))) return undefined
    const found: Recorded[] = []
    for (let left = this.#records.length; left > 0; left--) {
      const record = this.#records.shift() as Kept
      this.#records.push(record)
      if (record.index > index && identities.has(record.identity)) found.push(record)
    }
    return found
  }
}
