import { PIECE, type QueueHead } from './records.ts'
import { sortable, type TextStore } from './store.ts'

/** An event as Redis has it: an id, and a list of names and values. */
export type QueueEvent = [id: string, fields: string[]]

/** Maximum number of events in one entry, and the length of their values from which an entry takes no more. */
const CHUNK = { events: 100, length: 64 * 1024 }
const DEFAULT_KEPT = 10_000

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

  /** An id that is above that of every stored event, and below that of every later one. */
  get lastId(): string {
    return `${this.#head.eventAt}-${this.#head.turn}`
  }

  add(now: number, fields: string[]): string {
    this.#head.eventAt = Math.max(this.#head.eventAt, now)
    this.#head.turn++
    const id = this.lastId
    for (const field of fields) this.#length += field.length
    if (this.#chunk.push([id, fields]) === CHUNK.events || this.#length >= CHUNK.length) this.#storeChunk()
    return id
  }

  /** Returns the next events after the one with this id. */
  after(id: string): QueueEvent[] {
    const order = orderOf(id)
    const chunks = this.#store.scan(this.#prefix, { after: `${this.#prefix}${order}~` }).take(8)
    return [...chunks.flatMap(([, text]) => JSON.parse(text) as QueueEvent[]).filter(([each]) => orderOf(each) > order)]
  }

  /** Removes old events, as long as `kept` remain. Returns their number. */
  trim(kept: number): number {
    const head = this.#head
    this.#storeChunk()
    const before = head.events
    for (const [key] of this.#store.scan(this.#prefix).take(PIECE)) {
      if (head.events - countOf(key) < kept) break
      head.events -= countOf(key)
      this.#store.remove(key)
    }
    return before - head.events
  }

  /** Makes the head account for a stored entry. */
  recount(key: string, text: string): void {
    const [time, turn] = numbersOf((JSON.parse(text) as QueueEvent[]).at(-1)?.[0] ?? '')
    const head = this.#head
    Object.assign(head, { events: head.events + countOf(key), eventAt: Math.max(head.eventAt, time), turn: Math.max(head.turn, turn) })
  }

  flush(): void {
    const kept = Number(this.#head.meta['opts.maxLenEvents'] ?? DEFAULT_KEPT)
    this.#storeChunk()
    if (this.#head.events >= kept + CHUNK.events && this.#head.repair === undefined) this.trim(kept)
  }

  #storeChunk(): void {
    const events = this.#chunk
    const last = events.at(-1)
    if (last === undefined) return
    this.#store.set(`${this.#prefix}${orderOf(last[0])}/${this.#write}/${events.length}`, JSON.stringify(events))
    this.#head.events += events.length
    this.#chunk = []
    this.#length = 0
  }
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
