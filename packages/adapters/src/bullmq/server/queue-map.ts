// Gives the rules their view of the Map that holds all queues.
import { type Database, defineMap, type MapWriter, type TransactionMap } from '@mosaik/collections'
import { idSource } from '../ids.ts'
import { QueuesDraft } from '../logic/draft.ts'
import type { QueueState } from '../logic/queue-state.ts'
import { keyPart, partsOfKey, type Source, type TextStore } from '../logic/store.ts'

export class QueueMap {
  readonly map: MapWriter<string, string>
  readonly newId: () => string
  readonly #db: Database
  readonly #name: string

  constructor(db: Database, name: string) {
    this.#db = db
    this.#name = name
    this.newId = idSource(db.endpoint.prng)
    this.map = db.writer(defineMap<string, string>(name))
  }

  get bytes(): number {
    return this.#db.list().find(({ name, version }) => name === this.#name && version === undefined)?.bytes ?? 0
  }

  draft(purpose: 'calls' | 'repair'): QueuesDraft {
    return new QueuesDraft(sourceOf(this.map), this.#db.endpoint.clock.now(), this.newId, purpose)
  }

  /** Returns a queue as this node has it now. */
  peek(name: string): QueueState {
    return new QueuesDraft(sourceOf(this.map), this.#db.endpoint.clock.now(), () => '', 'peek').queue(name)
  }

  /** Returns a text that changes with each write to a queue. */
  versionOf(name: string): string | undefined {
    return this.map.get(`${keyPart(name)}/head`)
  }

  *names(): Generator<string> {
    for (let from = ''; ;) {
      const [first] = this.map.range({ from, limit: 1 })
      if (first === undefined) return
      yield partsOfKey(first[0])[0] as string
      from = `${first[0].split('/')[0]}0` // the character after the slash
    }
  }
}

export function sourceOf(map: MapWriter<string, string>): Source {
  return {
    get: (key) => map.get(key),
    scan: (prefix, { after, reverse = false }) =>
      map.range({ prefix, reverse, ...(after !== undefined && (reverse ? { to: after } : { from: after, fromExclusive: true })) }),
  }
}

/** Reads the guards of a store through a transaction, whose commit then depends on them. Returns whether they are unchanged. */
export function readGuards(view: TransactionMap<string, string>, { guards }: TextStore): boolean {
  return guards.entries().every(([key, text]) => view.get(key) === text)
}

export function writeStore(view: TransactionMap<string, string>, { writes, ttls }: TextStore): void {
  for (const [key, text] of writes) {
    if (text === undefined) view.remove(key)
    else view.insert(key, text, ttls.has(key) ? { ttl: ttls.get(key) as number } : undefined)
  }
}
