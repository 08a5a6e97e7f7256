import type { Progress, SqlAnswers, Writer } from '../wire/messages.ts'

export const MAX_PLACES = 16_384
const KEPT_MIGRATIONS = 64

type Place = [writer: Writer, beats: number, worked: number, isTransaction: boolean]
type PastMigration = readonly [index: number, fingerprint: string]

export const writerKey = ([client, number]: Writer): string => `${number} ${client}`

/**
 * The replicated state beside the tables: the writers' queue, and the latest migrations. While a transaction heads the queue,
 * nothing else changes the database. So its statements give the same results at any member, and again at its commit.
 */
export class Writers {
  readonly #places: Map<string, Place>
  #migrations: readonly PastMigration[]

  constructor(stored = '[[],[]]') {
    const [places, migrations] = JSON.parse(stored) as [Place[], PastMigration[]]
    this.#places = new Map(places.map((place) => [writerKey(place[0]), place]))
    this.#migrations = migrations
  }

  get stored(): string {
    return JSON.stringify([[...this.#places.values()], this.#migrations])
  }

  get #head(): Place | undefined {
    return this.#places.values().next().value
  }

  /** Whether a transaction heads the queue. */
  get isLocked(): boolean {
    return this.#head?.[3] === true
  }

  isLockedBy(writer: Writer): boolean {
    return this.isLocked && this.#places.get(writerKey(writer)) === this.#head
  }

  /** A writer that has a place keeps it. */
  join(writer: Writer, isTransaction: boolean): 'done' | 'queued' | 'crowded' {
    const key = writerKey(writer)
    if (!this.#places.has(key)) {
      if (this.#places.size >= MAX_PLACES) return 'crowded'
      this.#places.set(key, [writer, 0, 0, isTransaction])
    }
    return isTransaction && this.isLockedBy(writer) ? 'done' : 'queued'
  }

  beat(writer: Writer, hasWorked: boolean): void {
    const place = this.#places.get(writerKey(writer))
    if (place === undefined) return
    place[1]++
    if (hasWorked) place[2]++
  }

  leave(writer: Writer): void {
    if (this.#places.size > 0) this.#places.delete(writerKey(writer))
  }

  /** Removes all places of the writer's client, unless the writer has sent another beat or left. */
  evict(writer: Writer, beats: number): void {
    if (this.#places.get(writerKey(writer))?.[1] !== beats) return
    for (const [key, [[client]]] of this.#places) if (client === writer[0]) this.#places.delete(key)
  }

  /** It is the turn of a transaction at the head, or of all writes before the first transaction. */
  turnOf(writer: Writer): SqlAnswers['wait'] {
    const head = this.#head
    if (head === undefined || !this.#places.has(writerKey(writer))) return 'lost'
    const ready = this.isLockedBy(writer) ? [writer[1]] : []
    for (const [[client, number], , , isTransaction] of this.#places.values()) {
      if (isTransaction) break
      if (client === writer[0]) ready.push(number)
    }
    return { ready, head: [head[0], head[1], head[2]] }
  }

  /** Returns the first place of each client on a node. */
  placesOf(peer: string): Progress[] {
    const first = new Map<string, Progress>()
    for (const [writer, beats, worked] of this.#places.values())
      if (writer[0].startsWith(`${peer} `) && !first.has(writer[0])) first.set(writer[0], [writer, beats, worked])
    return [...first.values()]
  }

  migrationsAfter(since: number): PastMigration[] {
    return this.#migrations.filter(([index]) => index > since)
  }

  addMigration(migration: PastMigration): void {
    this.#migrations = [...this.#migrations, migration].slice(-KEPT_MIGRATIONS)
  }
}
