import { MosaikError } from '@mosaik/core'

export type TextEntry = readonly [key: string, text: string]

export interface ScanOptions {
  /** Selects only the keys that the scan reaches after this one. */
  readonly after?: string | undefined
  readonly reverse?: boolean
}

/** One state of an ordered map of texts. */
export interface Source {
  get(key: string): string | undefined
  scan(prefix: string, options: ScanOptions): Iterable<TextEntry>
}

/** Makes any text one part of a key, whose parts are separated by slashes. */
export function keyPart(text: string): string {
  if (!/[%/]/.test(text)) return text.toWellFormed()
  return text.toWellFormed().replace(/[%/]/g, (character) => (character === '/' ? '%2F' : '%25'))
}

/** Returns the texts of the parts of a key. */
export function partsOfKey(key: string): string[] {
  return key.split('/').map((part) => part.replace(/%2F|%25/g, (escape) => (escape === '%2F' ? '/' : '%')))
}

/** Returns a text that sorts as the whole number does. */
export function sortable(number: number): string {
  const [offset, half] = [2 ** 52, 36 ** 5]
  const whole = Math.max(-offset, Math.min(offset - 1, Math.floor(number))) + offset
  // V8 converts small integers much faster.
  const low = whole % half
  return (((whole - low) / half) | 0).toString(36).padStart(6, '0') + (low | 0).toString(36).padStart(5, '0')
}

/** The inverse of `sortable`. */
export function numberOfSortable(text: string): number {
  return Number.parseInt(text, 36) - 2 ** 52
}

/** Returns roughly the memory that an entry takes in a Map. */
export function bytesOf([key, text]: TextEntry): number {
  return key.length + Buffer.byteLength(text) + 40
}

/** Returns the first two parts of a key, which name a queue and one of its tables. */
function tableOf(key: string): string {
  return key.slice(0, key.indexOf('/', key.indexOf('/') + 1) + 1)
}

/** Maximum number of lookups in one transaction. It keeps a call that is too large from blocking the leader. */
const MAX_LOOKUPS = 250_000

/** A source, and the writes that one transaction makes to it. */
export class TextStore {
  readonly source: Source
  /** A removal is undefined. */
  readonly writes: Map<string, string | undefined> = new Map()
  /** The values that must be unchanged at the commit. */
  readonly guards: Map<string, string | undefined> = new Map()
  /** The time to live of the written entries that have one, ms. */
  readonly ttls: Map<string, number> = new Map()
  /** The length of all written texts. */
  length = 0
  /** The number of keys that were looked up in the source, and of the entries that its scans have passed. */
  lookups = 0
  scanned = 0
  /** The keys that have been set, by table. Only a scan sorts them. */
  readonly #tables = new Map<string, { readonly keys: string[]; isSorted: boolean }>()
  /** For each prefix, a scan of the source that has passed only entries which the writes hide. */
  readonly #fronts = new Map<string, { readonly rest: Iterator<TextEntry>; entry: TextEntry | undefined }>()

  constructor(source: Source) {
    this.source = source
  }

  get(key: string): string | undefined {
    if (this.writes.has(key)) return this.writes.get(key)
    if (++this.lookups > MAX_LOOKUPS)
      throw new MosaikError(
        'ERR_TOO_LARGE',
        `the call reads more than ${MAX_LOOKUPS} entries; ask for a page, or remove the children of a flow first`,
      )
    return this.source.get(key)
  }

  /** Reads a key of the source, and makes the commit depend on its value. */
  guard(key: string): string | undefined {
    return this.guards.set(key, this.source.get(key)).get(key)
  }

  set(key: string, text: string, ttl?: number): void {
    const name = tableOf(key)
    const table = this.#tables.get(name)
    if (table === undefined) this.#tables.set(name, { keys: [key], isSorted: true })
    else {
      table.keys.push(key)
      table.isSorted = false
    }
    this.writes.set(key, text)
    this.length += text.length
    if (ttl === undefined) this.ttls.delete(key)
    else this.ttls.set(key, ttl)
  }

  remove(key: string): void {
    if (this.writes.has(key) && this.source.get(key) === undefined) this.writes.delete(key)
    else this.writes.set(key, undefined)
  }

  /**
   * Yields the entries whose keys begin with `prefix`. It leaves out those that are removed or added during the scan. A scan of
   * several tables finds no written entry.
   */
  *scan(prefix: string, { after, reverse = false }: ScanOptions = {}): Generator<TextEntry> {
    const end = `${prefix}\uffff\uffff`
    const own = reverse ? this.#keysBetween(prefix, after ?? end) : this.#keysBetween(after === undefined ? prefix : `${after}\0`, end)
    // `own` is a stack, whose top is the next key.
    if (!reverse) own.reverse()
    for (const entry of this.#unwritten(prefix, after, reverse)) {
      this.scanned++
      while (own.length > 0 && (own.at(-1) as string) < entry[0] !== reverse) yield* this.#written(own.pop() as string)
      if (!this.writes.has(entry[0])) yield entry
    }
    while (own.length > 0) yield* this.#written(own.pop() as string)
  }

  *#unwritten(prefix: string, after: string | undefined, reverse: boolean): Generator<TextEntry> {
    let from = after
    if (after === undefined && !reverse) {
      const first = this.#firstUnwritten(prefix)
      if (first === undefined) return
      yield first
      from = first[0]
    }
    for (const entry of this.source.scan(prefix, { after: from, reverse })) if (!this.writes.has(entry[0])) yield entry
  }

  /** Each worker of a batch takes the first job of the same list, so they share one scan. */
  #firstUnwritten(prefix: string): TextEntry | undefined {
    const front = this.#fronts.getOrInsertComputed(prefix, () => {
      const rest = this.source.scan(prefix, {})[Symbol.iterator]()
      return { rest, entry: rest.next().value as TextEntry | undefined }
    })
    while (front.entry !== undefined && this.writes.has(front.entry[0])) front.entry = front.rest.next().value as TextEntry | undefined
    return front.entry
  }

  #written(key: string): TextEntry[] {
    const text = this.writes.get(key)
    return text === undefined ? [] : [[key, text]]
  }

  #keysBetween(from: string, to: string): string[] {
    const table = this.#tables.get(tableOf(from))
    if (table === undefined) return []
    const keys = table.isSorted ? table.keys : table.keys.sort()
    table.isSorted = true
    return keys.slice(indexOf(keys, from), indexOf(keys, to)).filter((key, i, all) => key !== all[i - 1])
  }
}

function indexOf(sorted: readonly string[], key: string): number {
  let [low, high] = [0, sorted.length]
  while (low < high) {
    const middle = (low + high) >>> 1
    if ((sorted[middle] as string) < key) low = middle + 1
    else high = middle
  }
  return low
}
