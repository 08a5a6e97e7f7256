import { PIECE, type QueueHead } from './records.ts'
import { bytesOf, numberOfSortable, sortable, type TextStore } from './store.ts'

/** An event as Redis has it: an id, and a list of names and values. */
export type QueueEvent = [id: string, fields: string[]]

/** Maximum number of events in one entry, and the length of their values from which an entry takes no more. */
const CHUNK = { events: 100, length: 64 * 1024 }
const DEFAULT_KEPT = 10_000
export const MISSED = 'events-missed'
/** A reader gets no further entry once it has this many, or this length. That is more than a few transactions write. */
const PAGE = { entries: 1_000, length: 4 * 1024 * 1024 }

/** The events of a queue. The events of one transaction share entries, whose keys have the id of the last one and their number. */
export class EventLog {
  readonly #store: TextStore
  readonly #prefix: string
  readonly #head: QueueHead
  readonly #write: string
  #chunk: QueueEvent[] = []
  #length = 0

  constructor(store: TextStore, prefix: string, head: QueueHead, write: string) {
    this.#store = store
    this.#prefix = prefix
    this.#head = head
    this.#write = write
  }

  /** An id that is above that of every stored event, and below that of every later one. Its time is never 0. */
  get lastId(): string {
    return `${this.#head.eventAt || 1}-${this.#head.turn}`
  }

  add(now: number, fields: string[]): string {
    this.#head.eventAt = Math.max(this.#head.eventAt, now)
    this.#head.turn++
    const id = this.lastId
    for (const field of fields) this.#length += field.length
    if (this.#chunk.push([id, fields]) === CHUNK.events || this.#length >= CHUNK.length) this.#storeChunk()
    return id
  }

  /** The memory that the stored events take. */
  get bytes(): number {
    return this.#size().bytes
  }

  /**
   * Returns the next entries that have events after the one with this id. `eventsIn` reads them. An event `MISSED` stands for the
   * removed ones, unless the id's time is 0, which asks for the oldest event that is left.
   */
  entriesAfter(id: string): string[] {
    const { trimmed = id } = this.#head
    const texts = numbersOf(id)[0] > 0 && orderOf(trimmed) > orderOf(id) ? [JSON.stringify([[trimmed, ['event', MISSED]]])] : []
    let length = 0
    for (const [, text] of this.#store.scan(this.#prefix, { after: `${this.#prefix}${orderOf(id)}~` }))
      if (texts.push(text) >= PAGE.entries || (length += text.length) >= PAGE.length) break
    return texts
  }

  /** Removes a piece of the old events, as long as `kept` remain. Returns their number. */
  trim(kept: number): number {
    return this.#removeWhile((key) => this.#head.events - countOf(key) >= kept)
  }

  /** Removes a piece of the events from before the time `before` and this transaction, down to `maxBytes`. Returns their number. */
  shrink(maxBytes: number, before: number = Infinity): number {
    if (this.bytes <= maxBytes) return 0
    const end = this.#prefix + sortable(before)
    return this.#removeWhile((key) => this.bytes > maxBytes && key < end && !this.#store.writes.has(key))
  }

  /** Makes the head account for a stored entry. */
  recount(key: string): void {
    const [time = 0, turn = 0] = this.#lastIn(key)
    const head = this.#head
    Object.assign(head, { events: head.events + countOf(key), eventAt: Math.max(head.eventAt, time), turn: Math.max(head.turn, turn) })
  }

  flush(): void {
    const kept = Number(this.#head.meta['opts.maxLenEvents'] ?? DEFAULT_KEPT)
    this.#storeChunk()
    if (this.#head.repair === undefined && this.#head.events >= kept + CHUNK.events) this.trim(kept)
  }

  #removeWhile(isSpare: (key: string) => boolean): number {
    const head = this.#head
    this.#storeChunk()
    const [before, size] = [head.events, this.#size()]
    for (const entry of this.#store.scan(this.#prefix).take(PIECE)) {
      if (!isSpare(entry[0])) break
      head.events -= countOf(entry[0])
      head.trimmed = this.#lastIn(entry[0]).join('-')
      size.bytes = Math.max(0, size.bytes - bytesOf(entry))
      this.#store.remove(entry[0])
    }
    return before - head.events
  }

  /** Returns the time and the turn of an entry's last event. */
  #lastIn(key: string): number[] {
    return [0, 11].map((at) => numberOfSortable(key.slice(this.#prefix.length).slice(at, at + 11)))
  }

  #size(): NonNullable<QueueHead['eventSize']> {
    const head = this.#head
    if (head.eventSize !== undefined && head.turn < head.eventSize.until) return head.eventSize
    const bytes = this.#store.scan(this.#prefix).reduce((sum, entry) => sum + bytesOf(entry), 0)
    return (head.eventSize = { bytes, until: head.turn + 10 * (head.events + CHUNK.events) })
  }

  #storeChunk(): void {
    const events = this.#chunk
    const last = events.at(-1)
    if (last === undefined) return
    const entry = [`${this.#prefix}${orderOf(last[0])}/${this.#write}/${events.length}`, JSON.stringify(events)] as const
    this.#size().bytes += bytesOf(entry)
    this.#store.set(...entry)
    this.#head.events += events.length
    this.#chunk = []
    this.#length = 0
  }
}

/** Returns the events of these entries that follow the one with the id `after`. */
export function eventsIn(entries: readonly string[], after: string): QueueEvent[] {
  const order = orderOf(after)
  return entries.flatMap((text) => JSON.parse(text) as QueueEvent[]).filter(([id]) => orderOf(id) > order)
}

function numbersOf(id: string): [time: number, turn: number] {
  const [time, turn] = id.split('-')
  return [Number(time) || 0, Number(turn) || 0]
}

function orderOf(id: string): string {
  return numbersOf(id).map(sortable).join('')
}

function countOf(key: string): number {
  return Number(key.slice(key.lastIndexOf('/') + 1))
}
