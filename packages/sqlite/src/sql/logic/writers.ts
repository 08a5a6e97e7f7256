import { EVERY_PEER, type PastMigration, type Progress, type QueuePlace, type SqlAnswers, type Writer } from '../wire/messages.ts'
import { decodeWriters, encodeWriters } from '../wire/tuples.ts'
import { StallMemory } from './stall-memory.ts'

export const MAX_PLACES = 16_384
const KEPT_MIGRATIONS = 64

export const writerKey = ({ client, number }: Writer): string => `${number} ${client}`
const progressOf = ({ writer, beats, worked }: QueuePlace): Progress => ({ writer, beats, worked })

/**
 * The replicated state beside the tables: the writers' queue, and the latest migrations. While a transaction heads the queue,
 * nothing else changes the database. So its statements give the same results at any member, and again at its commit.
 */
export class Writers {
  readonly stalls: StallMemory
  readonly #places = new Map<string, QueuePlace>()
  #migrations: readonly PastMigration[]

  constructor(stored?: string, stalls: StallMemory = new StallMemory()) {
    this.stalls = stalls
    const { places, migrations } = decodeWriters(stored)
    for (const place of places) this.#places.set(writerKey(place.writer), place)
    this.#migrations = migrations
  }

  get stored(): string {
    return encodeWriters({ places: [...this.#places.values()], migrations: this.#migrations })
  }

  get #head(): QueuePlace | undefined {
    return this.#places.values().next().value
  }

  /** Whether a transaction heads the queue. */
  get isLocked(): boolean {
    return this.#head?.isTransaction === true
  }

  isLockedBy(writer: Writer): boolean {
    return this.isLocked && this.#places.get(writerKey(writer)) === this.#head
  }

  /** A writer that has a place keeps it. */
  join(writer: Writer, isTransaction: boolean): 'done' | 'queued' | 'crowded' {
    const key = writerKey(writer)
    if (!this.#places.has(key)) {
      if (this.#places.size >= MAX_PLACES) return 'crowded'
      this.#places.set(key, { writer, beats: 0, worked: 0, isTransaction })
    }
    return isTransaction && this.isLockedBy(writer) ? 'done' : 'queued'
  }

  beat(writer: Writer, hasWorked: boolean): void {
    const place = this.#places.get(writerKey(writer))
    if (place === undefined) return
    place.beats++
    if (hasWorked) place.worked++
  }

  leave(writer: Writer): void {
    if (this.#places.size > 0) this.#places.delete(writerKey(writer))
  }

  /** Puts a transaction ahead of all others, in the place that the head has just left. */
  putFirst(writer: Writer): void {
    const others = [...this.#places]
    this.#places.clear()
    this.join(writer, true)
    for (const [key, place] of others) this.#places.getOrInsert(key, place)
  }

  /** Removes all places of the writer's client, unless the writer has sent another beat or left. */
  evict(writer: Writer, beats: number, index: number): void {
    if (this.#places.get(writerKey(writer))?.beats !== beats) return
    const { client } = writer
    if (this.isLocked && this.#head?.writer.client === client) {
      const [head, ...waiters] = Array.from(this.#places.values(), (place) => place.writer)
      this.stalls.onEviction(head as Writer, waiters, index)
    }
    for (const [key, place] of this.#places) if (place.writer.client === client) this.#places.delete(key)
  }

  /** It is the turn of a transaction at the head, or of all writes before the first transaction. */
  turnOf(writer: Writer): SqlAnswers['wait'] {
    const head = this.#head
    if (head === undefined || !this.#places.has(writerKey(writer))) return 'lost'
    const ready = this.isLockedBy(writer) ? [writer.number] : []
    for (const place of this.#places.values()) {
      if (place.isTransaction) break
      const { client, number } = place.writer
      if (client === writer.client) ready.push(number)
    }
    const stalled = this.stalls.stalledUpTo(writer)
    return { ready, head: progressOf(head), ...(stalled !== undefined && { stalled }) }
  }

  /** Returns the first place of each client on a node, in the order of the queue. */
  placesOf(peer: string): Progress[] {
    const first = new Map<string, Progress>()
    for (const place of this.#places.values()) {
      const { client } = place.writer
      if (!first.has(client) && (peer === EVERY_PEER || client.startsWith(`${peer} `))) first.set(client, progressOf(place))
    }
    return [...first.values()]
  }

  migrationsAfter(since: number): PastMigration[] {
    return this.#migrations.filter(({ index }) => index > since)
  }

  /** Called when a restore has replaced the database, in which those migrations may have to run again. */
  forgetMigrations(): void {
    this.#migrations = []
  }

  addMigration(migration: PastMigration): void {
    this.#migrations = [...this.#migrations, migration].slice(-KEPT_MIGRATIONS)
  }
}
