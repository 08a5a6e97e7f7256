import { createHash } from 'node:crypto'
import { storedCollection } from '@mosaik/collections/internal'
import { mapWatch } from '@mosaik/core'
import type { Collection, Database } from '@mosaik/node'
import { RELATED_COUNTS, RELATED_RULES } from './related-calls.ts'

/** The invariants of a database's clients, and the guarantee that each one checks. */
export const COPY_RULES = {
  'copies-are-equal': "a client's copy equals its replica's collection at the same index (docs/consistency.md)",
  'copies-go-forward': "a client's copies never go back within a lineage (docs/consistency.md)",
  ...RELATED_RULES,
} as const

/** The situations that the simulations with clients count. */
export const COPY_COUNTS = ['clients with copies', 'clients without copies', 'copies compared', ...RELATED_COUNTS] as const

interface CopyRun {
  violate(rule: keyof typeof COPY_RULES, what: string): void
  count(what: (typeof COPY_COUNTS)[number]): void
}

/** Compares the copies of one client with the collections of the replicas. */
export class CopyOracle {
  /** The client's handles with copies, by the names of their collections. They stay open. */
  readonly handles: Map<string, Collection<unknown>> = new Map()
  readonly #run: CopyRun
  readonly #name: string
  readonly #client: Database
  #compared = ''

  constructor(run: CopyRun, name: string, client: Database) {
    this.#run = run
    this.#name = name
    this.#client = client
    const reached = new Map<string | undefined, number>()
    mapWatch(client.group.position, ({ index }) => {
      const { lineage } = client.group
      if (index < (reached.get(lineage) ?? 0))
        run.violate('copies-go-forward', `${name} goes from index ${reached.get(lineage)} to ${index}`)
      reached.set(lineage, index)
    })
  }

  /** Compares the copies with a replica that is at the same position, if there is one. */
  check(replicas: readonly Database[]): void {
    const position = positionOf(this.#client)
    if (position === this.#compared || !this.#client.isOnline) return
    // Just before a merge, a member that is offline may show writes that its lineage never committed.
    const replica = replicas.find((each) => each.isOnline && positionOf(each) === position)
    if (replica === undefined) return
    this.#compared = position
    for (const [name, handle] of this.handles) {
      if (!handle.isOnline) continue
      this.#run.count('copies compared')
      if (digestOf(this.#client, name) !== digestOf(replica, name))
        this.#run.violate('copies-are-equal', `the copy of ${name} on ${this.#name} differs at ${position}`)
    }
  }
}

function positionOf({ group }: Database): string {
  return `index ${group.position.value.index} of lineage ${group.lineage}`
}

function digestOf(database: Database, name: string): string {
  const hash = createHash('sha1')
  for (const item of storedCollection(database, name, undefined)?.items() ?? [])
    hash.update(`${item[0].length} ${item[1].length} `).update(item[0]).update(item[1])
  return hash.digest('hex')
}
