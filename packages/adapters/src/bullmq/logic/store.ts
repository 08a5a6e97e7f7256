export type TextEntry = readonly [key: string, text: string]

export interface ScanOptions {
  /** Selects only the keys above this one. */
  readonly after?: string | undefined
  readonly reverse?: boolean
}

/** One state of an ordered map of texts. */
export interface Source {
  get(key: string): string | undefined
  /** Like `get`, and the commit fails if the value has changed by then. */
  guard(key: string): string | undefined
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

/** A source, and the writes that one transaction makes to it. */
export class TextStore {
  readonly source: Source
  /** A removal is undefined. */
  readonly writes: Map<string, string | undefined> = new Map()
  /** The time to live of the written entries that have one, ms. */
  readonly ttls: Map<string, number> = new Map()
  /** The length of all written texts. */
  length = 0
  /** The keys that have been set, in order. */
  readonly #sorted: string[] = []
  /** For each prefix, a scan of the source that has passed only entries which the writes hide. */
  readonly #fronts = new Map<string, { readonly rest: Iterator<TextEntry>; entry: TextEntry | undefined }>()

  constructor(source: Source) {
    this.source = source
  }

  get(key: string): string | undefined {
    return this.writes.has(key) ? this.writes.get(key) : this.source.get(key)
  }

  set(key: string, text: string, ttl?: number): void {
    const index = this.#indexOf(key)
    if (this.#sorted[index] !== key) this.#sorted.splice(index, 0, key)
    this.writes.set(key, text)
    this.length += text.length
    if (ttl === undefined) this.ttls.delete(key)
    else this.ttls.set(key, ttl)
  }

  remove(key: string): void {
    if (this.writes.has(key) && this.source.get(key) === undefined) this.writes.delete(key)
    else this.writes.set(key, undefined)
  }

  /** Yields the entries whose keys begin with `prefix`. It leaves out those that are removed or added during the scan. */
  *scan(prefix: string, { after, reverse = false }: ScanOptions = {}): Generator<TextEntry> {
    const own = this.#sorted.slice(this.#indexOf(after === undefined ? prefix : `${after}\0`), this.#indexOf(`${prefix}\uffff\uffff`))
    // `own` is a stack, whose top is the next key.
    if (!reverse) own.reverse()
    for (const entry of this.#unwritten(prefix, after, reverse)) {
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
    let front = this.#fronts.get(prefix)
    if (front === undefined) {
      const rest = this.source.scan(prefix, {})[Symbol.iterator]()
      this.#fronts.set(prefix, (front = { rest, entry: rest.next().value as TextEntry | undefined }))
    }
    while (front.entry !== undefined && this.writes.has(front.entry[0])) front.entry = front.rest.next().value as TextEntry | undefined
    return front.entry
  }

  #written(key: string): TextEntry[] {
    const text = this.writes.get(key)
    return text === undefined ? [] : [[key, text]]
  }

  #indexOf(key: string): number {
    let [low, high] = [0, this.#sorted.length]
    while (low < high) {
      const middle = (low + high) >>> 1
      if ((this.#sorted[middle] as string) < key) low = middle + 1
      else high = middle
    }
    return low
  }
}
