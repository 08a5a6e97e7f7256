import type { Coverage } from '../../merging.ts'

/** Ranges that a coverage keeps. One more evicts the range that was used least recently. */
export const MAX_RANGES = 65_536

/** The stamps of one session from `from` to `to`, both included. */
export interface StampRange {
  readonly session: string
  readonly from: number
  readonly to: number
  /** Lamport time at which a stamp of the range was last added. */
  readonly usedAt: number
}

/** A range in the list that orders all ranges by their last use. */
interface Link {
  readonly session: string
  from: number
  to: number
  usedAt: number
  older: Link | undefined
  newer: Link | undefined
}

/** The stamps that a state has applied or merged, as exact ranges. The same calls give the same ranges on every member. */
export class CoverageSet implements Coverage {
  /** Ranges of each session in ascending order. They neither overlap nor touch. */
  readonly #sessions = new Map<string, Link[]>()
  readonly #limit: number
  #oldest: Link | undefined
  #newest: Link | undefined
  #size = 0
  #clock = 0

  /** Creates the union of `ranges`, which may overlap. */
  constructor(ranges: readonly StampRange[] = [], limit: number = MAX_RANGES) {
    this.#limit = limit
    for (const [session, own] of Map.groupBy(ranges, (range) => range.session)) this.#sessions.set(session, coalesce(own))
    const all = [...this.#sessions.values()].flat()
    all.sort((a, b) => a.usedAt - b.usedAt || (a.session === b.session ? a.from - b.from : a.session < b.session ? -1 : 1))
    for (const link of all) this.#append(link)
    this.#clock = this.#newest?.usedAt ?? 0
    this.#evict()
  }

  has(session: string, number: number): boolean {
    const links = this.#sessions.get(session)
    return links !== undefined && (links[firstReaching(links, number)]?.from ?? Infinity) <= number
  }

  add(session: string, number: number): void {
    let links = this.#sessions.get(session)
    if (links === undefined) this.#sessions.set(session, (links = []))
    const at = firstReaching(links, number - 1)
    let link = links[at]
    if (link === undefined || link.from > number + 1) {
      link = { session, from: number, to: number, usedAt: 0, older: undefined, newer: undefined }
      links.splice(at, 0, link)
    } else {
      this.#unlink(link)
      if (number < link.from) link.from = number
      else if (number > link.to) this.#extend(links, at)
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

  /** Counts the stamps of `ranges` that this coverage lacks. */
  countMissing(ranges: readonly StampRange[]): number {
    let missing = 0
    for (const { session, from, to } of ranges) {
      const links = this.#sessions.get(session) ?? []
      let left = to - from + 1
      for (let at = firstReaching(links, from); (links[at]?.from ?? Infinity) <= to; at++) {
        const link = links[at] as Link
        left -= Math.min(to, link.to) - Math.max(from, link.from) + 1
      }
      missing += left
    }
    return missing
  }

  /** Extends a range by the next number, and joins it with the following range if that closes the gap. */
  #extend(links: Link[], at: number): void {
    const link = links[at] as Link
    const next = at + 1 < links.length ? links[at + 1] : undefined
    link.to++
    if (next?.from !== link.to + 1) return
    link.to = next.to
    links.splice(at + 1, 1)
    this.#unlink(next)
  }

  #evict(): void {
    while (this.#size > this.#limit) {
      const link = this.#oldest as Link
      const links = this.#sessions.get(link.session) as Link[]
      this.#unlink(link)
      if (links.length === 1) this.#sessions.delete(link.session)
      else links.splice(firstReaching(links, link.to), 1)
    }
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
