/** A restore counts the age of its backup, as a restart counts downtime. */
import { formatOf, unpackItems } from '@mosaik/collections/internal'
import type { Clock, GroupId } from '@mosaik/core'
import type { Overview } from '../../monitor/index.ts'
import type { SavedCollection } from './file.ts'

export interface AgeOptions {
  /** `Backup.createdAt`. Without it, no time has passed. */
  readonly createdAt?: string | undefined
  /** The age to use instead of the one that the clocks give, ms (`--age`). */
  readonly age?: number | undefined
}

export class BackupAge {
  readonly #clock: Clock
  readonly #since: number
  readonly #given: number | undefined
  readonly #nodes: Overview['nodes']

  constructor(clock: Clock, { nodes }: Overview, { createdAt, age }: AgeOptions) {
    this.#clock = clock
    this.#since = createdAt === undefined ? clock.now() : Date.parse(createdAt)
    this.#given = age ?? (createdAt === undefined ? 0 : undefined)
    this.#nodes = nodes
  }

  /** Returns the age in ms. A clock that is ahead would expire valid entries, so the slowest one counts: this one, or that of a member of `groups`. */
  in(...groups: readonly GroupId[]): number {
    const members = this.#nodes.filter(({ report }) => report?.groups.some(({ id }) => groups.includes(id)))
    const behind = Math.max(0, ...members.map(({ drift = 0 }) => -drift))
    return Math.round(this.#given ?? Math.max(0, this.#clock.now() - behind - this.#since))
  }

  /** Returns a saved collection as it would be by now in the group `target`. The clocks of other groups have no say. */
  applyTo(saved: SavedCollection, target: GroupId): SavedCollection {
    const { kind, extra, savedAfter = 0 } = saved
    const downtime = { since: this.#since + savedAfter, ms: Math.max(0, this.in(target) - savedAfter) }
    const later = extra && formatOf(kind)?.afterDowntime?.({ ...saved, extra }, downtime)
    if (later === undefined) return saved
    return { ...saved, ...later, entries: unpackItems(later.items).reduce((count) => count + 1, 0) }
  }
}
