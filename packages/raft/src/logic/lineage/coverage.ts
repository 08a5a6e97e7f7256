import type { Coverage } from '../../merging.ts'

/** Maximum number of ranges in a `CoverageSet`. Adding one more evicts the least recently used range. */
const MAX_RANGES = 65_536
const BUCKET_SIZE = 256

/** The commands of one client session numbered from `from` to `to`, both included. */
export interface StampRange {
  readonly session: string
  readonly from: number
  readonly to: number
  /**
   * The time, on a logical clock, at which a command was last added to this range. The least recently used range is
   * evicted first.
   */
  readonly usedAt: number
}

/**
 * A range of one session's command numbers. It is also a node of the linked list that orders all ranges by last use.
 */
interface Link {
  readonly session: string
  from: number
  to: number
  usedAt: number
  older: Link | undefined
  newer: Link | undefined
}

/**
 * Records which commands a state has seen, whether they were applied directly or arrived through a merge.
 *
 * A merge of two states uses this to decide about an entry that only the other state has:
 * - If this state has seen the command that wrote the entry, it once had the entry and has removed it since.
 * - Otherwise the entry is new to this state.
 *
 * Each command is identified by its client session and sequence number (together called its stamp). The set stores
 * ranges of sequence numbers. It is deterministic, so the same calls produce the same ranges on every member.
 */
export class CoverageSet implements Coverage {
  readonly #sessions = new Map<string, RangeList>()
  readonly #limit: number
  #oldest: Link | undefined
  #newest: Link | undefined
  #size = 0
  #clock = 0

  /**
   * Creates the set of all writes in `ranges`. Each range covers consecutive command numbers of one client session, and
   * the ranges may overlap.
   */
  constructor(ranges: readonly StampRange[] = [], limit: number = MAX_RANGES) {
    this.#limit = limit
    const all = [...Map.groupBy(ranges, (range) => range.session).values()].flatMap(coalesce)
    for (const link of all) this.#insert(link)
    all.sort((a, b) => a.usedAt - b.usedAt || (a.session === b.session ? a.from - b.from : a.session < b.session ? -1 : 1))
    for (const link of all) this.#append(link)
    this.#clock = this.#newest?.usedAt ?? 0
    this.#evict()
  }

  has(session: string, number: number): boolean {
    return (this.#sessions.get(session)?.reaching(number)?.from ?? Infinity) <= number
  }

  add(session: string, number: number): void {
    let link = this.#sessions.get(session)?.reaching(number - 1)
    if (link === undefined || link.from > number + 1) {
      link = { session, from: number, to: number, usedAt: 0, older: undefined, newer: undefined }
      this.#insert(link)
    } else {
      this.#unlink(link)
      if (number < link.from) link.from = number
      else if (number > link.to) this.#extend(link)
    }
    link.usedAt = ++this.#clock
    this.#append(link)
    this.#evict()
  }

  /** Returns a copy of the ranges, the least recently used first. */
  ranges(): StampRange[] {
    const ranges: StampRange[] = []
    for (let link = this.#oldest; link !== undefined; link = link.newer) {
      ranges.push({ session: link.session, from: link.from, to: link.to, usedAt: link.usedAt })
    }
    return ranges
  }

  /** Counts the commands in `ranges` that are not in this set. */
  countMissing(ranges: readonly StampRange[]): number {
    let missing = 0
    for (const { session, from, to } of ranges) {
      const links = this.#sessions.get(session)
      let left = to - from + 1
      for (let link = links?.reaching(from); link !== undefined && link.from <= to; link = links?.reaching(link.to + 1)) {
        left -= Math.min(to, link.to) - Math.max(from, link.from) + 1
      }
      missing += left
    }
    return missing
  }

  /**
   * Extends the range `link` so that it includes the next command number. If that closes the gap to the same session's
   * next range, the two ranges are joined. For example, extending 1 to 4 next to 6 to 9 gives 1 to 9.
   */
  #extend(link: Link): void {
    const next = this.#sessions.get(link.session)?.reaching(link.to + 1)
    if (next?.from === link.to + 2) {
      this.#remove(next)
      link.to = next.to
    } else link.to++
  }

  #evict(): void {
    while (this.#size > this.#limit) this.#remove(this.#oldest as Link)
  }

  #insert(link: Link): void {
    const links = this.#sessions.get(link.session)
    if (links === undefined) this.#sessions.set(link.session, new RangeList(link))
    else links.insert(link)
  }

  #remove(link: Link): void {
    const links = this.#sessions.get(link.session) as RangeList
    this.#unlink(link)
    links.remove(link)
    if (links.isEmpty) this.#sessions.delete(link.session)
  }

  #append(link: Link): void {
    link.older = this.#newest
    link.newer = undefined
    if (this.#newest === undefined) this.#oldest = link
    else this.#newest.newer = link
    this.#newest = link
    this.#size++
  }

  #unlink({ older, newer }: Link): void {
    if (older === undefined) this.#oldest = newer
    else older.newer = newer
    if (newer === undefined) this.#newest = older
    else newer.older = older
    this.#size--
  }
}

/**
 * A list of ranges of one client session's command numbers, in ascending order. The ranges neither overlap nor touch.
 *
 * The list is split into several short arrays (buckets) to keep insertions fast. A single session can have as many as
 * `MAX_RANGES` ranges, and one `splice` on an array of that size takes 0.1 ms.
 */
class RangeList {
  /** The ranges in ascending order, split into arrays (buckets). No bucket is empty. */
  readonly #buckets: Link[][]

  constructor(first: Link) {
    this.#buckets = [[first]]
  }

  get isEmpty(): boolean {
    return this.#buckets.length === 0
  }

  /** Returns the first range that ends at `number` or later. */
  reaching(number: number): Link | undefined {
    const last = (this.#buckets.at(-1) as Link[]).at(-1) as Link
    if (last.from <= number) return last.to >= number ? last : undefined // the usual case, which needs no search
    const bucket = this.#buckets[this.#bucketOf(number)] as Link[]
    return bucket[firstReaching(bucket, number)]
  }

  insert(link: Link): void {
    const at = this.#bucketOf(link.to)
    const bucket = this.#buckets[at] as Link[]
    bucket.splice(firstReaching(bucket, link.to), 0, link)
    if (bucket.length > BUCKET_SIZE) this.#buckets.splice(at + 1, 0, bucket.splice(BUCKET_SIZE / 2))
  }

  remove(link: Link): void {
    const at = this.#bucketOf(link.to)
    const bucket = this.#buckets[at] as Link[]
    bucket.splice(firstReaching(bucket, link.to), 1)
    if (bucket.length === 0) this.#buckets.splice(at, 1)
  }

  /**
   * Returns the index in `#buckets` of the first bucket whose last range ends at `number` or later. If there is no such
   * bucket, returns the index of the last bucket.
   */
  #bucketOf(number: number): number {
    let low = 0
    let high = this.#buckets.length - 1
    while (low < high) {
      const middle = (low + high) >>> 1
      if (((this.#buckets[middle] as Link[]).at(-1) as Link).to < number) low = middle + 1
      else high = middle
    }
    return low
  }
}

/** Returns the position of the first range that ends at `number` or later. */
function firstReaching(links: readonly Link[], number: number): number {
  let low = 0
  let high = links.length
  while (low < high) {
    const middle = (low + high) >>> 1
    if ((links[middle] as Link).to < number) low = middle + 1
    else high = middle
  }
  return low
}

/** Sorts the ranges of one session, and joins those that overlap or touch. */
function coalesce(ranges: StampRange[]): Link[] {
  const links: Link[] = []
  for (const { session, from, to, usedAt } of ranges.sort((a, b) => a.from - b.from)) {
    const last = links.at(-1)
    if (last === undefined || from > last.to + 1) links.push({ session, from, to, usedAt, older: undefined, newer: undefined })
    else {
      last.to = Math.max(last.to, to)
      last.usedAt = Math.max(last.usedAt, usedAt)
    }
  }
  return links
}
