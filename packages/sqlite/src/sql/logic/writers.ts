import { EVERY_PEER, type Progress, type SqlAnswers, type Writer } from '../wire/messages.ts'
import { StallMemory } from './stall-memory.ts'

export const MAX_PLACES = 16_384
const KEPT_MIGRATIONS = 64

interface Place {
  readonly writer: Writer
  /** Number of the writer's beats. */
  beats: number
  /** Number of those beats that followed a statement. */
  worked: number
  readonly isTransaction: boolean
}

type StoredPlace = readonly [writer: Writer, beats: number, worked: number, isTransaction: boolean]
type PastMigration = readonly [index: number, fingerprint: string]

export const writerKey = ([client, number]: Writer): string => `${number} ${client}`
const progressOf = ({ writer, beats, worked }: Place): Progress => [writer, beats, worked]
const storedPlace = ({ writer, beats, worked, isTransaction }: Place): StoredPlace => [writer, beats, worked, isTransaction]

/**
 * The replicated state beside the tables: the writers' queue, and the latest migrations. While a transaction heads the queue,
 * nothing else changes the database. So its statements give the same results at any member, and again at its commit.
 */
export class Writers {
  readonly stalls: StallMemory
  readonly #places = new Map<string, Place>()
  #migrations: readonly PastMigration[]

  constructor(stored = '[[],[]]', stalls: StallMemory = new StallMemory()) {
    this.stalls = stalls
    const [places, migrations] = JSON.parse(stored) as [StoredPlace[], PastMigration[]]
    for (const [writer, beats, worked, isTransaction] of places)
      this.#places.set(writerKey(writer), { writer, beats, worked, isTransaction })
    this.#migrations = migrations
  }

  get stored(): string {
    return JSON.stringify([Array.from(this.#places.values(), storedPlace), this.#migrations])
  }

  get #head(): Place | undefined {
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

  /** Removes all places of the writer's client, unless the writer has sent another beat or left. */
  evict(writer: Writer, beats: number, index: number): void {
    if (this.#places.get(writerKey(writer))?.beats !== beats) return
    const [client] = writer
    if (this.isLocked && this.#head?.writer[0] === client) {
      const [head, ...waiters] = Array.from(this.#places.values(), (place) => place.writer)
      this.stalls.onEviction(head as Writer, waiters, index)
    }
    for (const [key, place] of this.#places) if (place.writer[0] === client) this.#places.delete(key)
  }

  /** It is the turn of a transaction at the head, or of all writes before the first transaction. */
  turnOf(writer: Writer): SqlAnswers['wait'] {
    const head = this.#head
    if (head === undefined || !this.#places.has(writerKey(writer))) return 'lost'
    const ready = this.isLockedBy(writer) ? [writer[1]] : []
    for (const place of this.#places.values()) {
      if (place.isTransaction) break
      const [client, number] = place.writer
      if (client === writer[0]) ready.push(number)
    }
    const stalled = this.stalls.stalledUpTo(writer)
    return { ready, head: progressOf(head), ...(stalled !== undefined && { stalled }) }
  }

  /** Returns the first place of each client on a node, in the order of the queue. */
  placesOf(peer: string): Progress[] {
    const first = new Map<string, Progress>()
    for (const place of this.#places.values()) {
      const [client] = place.writer
      if (!first.has(client) && (peer === EVERY_PEER || client.startsWith(`${peer} `))) first.set(client, progressOf(place))
    }
    return [...first.values()]
  }

  migrationsAfter(since: number): PastMigration[] {
    return this.#migrations.filter(([index]) => index > since)
  }

  /** Called when a restore has replaced the database, in which those migrations may have to run again. */
  forgetMigrations(): void {
    this.#migrations = []
  }

  addMigration(migration: PastMigration): void {
    this.#migrations = [...this.#migrations, migration].slice(-KEPT_MIGRATIONS)
  }
}
