import { canonical, type CanonicalValue, type PeerId } from '@mosaik/core'
import { decodeElement } from '../../logic/values/element.ts'
import type { Stored } from '../../logic/values/stored.ts'
import { type ExcerptClient, type ExcerptTracker, type ExcerptWriter, fetchBudget, type KindRemote, standIn } from '../remote.ts'
import { type Cause, type Contender, EntryChange, type HistoryItem, type HistoryListener } from './logic/history.ts'
import type { MapEntries } from './machine/entries.ts'
import { within } from './machine/tree-map.ts'

type Entries = MapEntries<unknown, unknown>

/** Keys are results of `keyText`. A schema may give one key two forms, and the first that the Map has applies. */
export type MapQuestion =
  | readonly [type: 'keys', keys: readonly (readonly string[])[]]
  | readonly [type: 'range', from: string, to: string, isReverse: boolean, limit: number]
  | readonly [type: 'sample', limit: number]
  | readonly [type: 'page', from: string, to: string, hasValues: boolean]
export type FetchedEntry = readonly [text: string, value: Uint8Array | null, ttl?: number]

/** A page ends with the entry that takes it to this size. Each entry counts as its key and value plus `each`. */
const PAGE_BYTES = { total: 256 * 1024, each: 32 }

type MapChange =
  | readonly [type: 'entry', text: string, cause: Cause, value: Uint8Array | null, ttl: number, lease: string | null]
  | readonly [type: 'transaction', contender: Omit<Contender, 'changed'>, changed: string | null, isCommitted: boolean]
  | readonly [type: 'limits', entries: number, bytes: number]

export const mapRemote: KindRemote<Entries> = {
  answer: (state, question, now) => answerMap(state, question as MapQuestion, now) as CanonicalValue,
  track: (state, client) => new MapTracker(state, client),
  excerpt: mapExcerpt,
}

/** Returns the ms that an entry's timer has left. It has no `due` until it has started. */
export function timeLeft({ ms, due }: { readonly ms: number; readonly due?: number | undefined }, now: number): number {
  return Math.max(0, Math.min(ms, Math.ceil((due ?? Infinity) - now)))
}

function answerMap({ tree, value, time }: Entries, question: MapQuestion, now: number): (FetchedEntry | null)[] {
  const counted = fetchBudget()
  if (question[0] === 'sample')
    return Iterator.from(tree.entries())
      .take(question[1])
      .map(([text, stored]): FetchedEntry => [text, standIn(value.dataOf(stored))])
      .toArray()
  const entryOf = ([text, stored]: [string, unknown]): FetchedEntry => {
    const bytes = question[0] === 'page' && !question[3] ? null : counted(canonical(value.dataOf(stored)))
    const timer = time.timers.get(text)
    return timer === undefined ? [text, bytes] : [text, bytes, timeLeft(timer, now)]
  }
  if (question[0] === 'page') {
    const page: FetchedEntry[] = []
    let bytes = 0
    for (const entry of within(tree, { from: question[1], to: question[2] }, false).map(entryOf)) {
      page.push(entry)
      if ((bytes += entry[0].length + (entry[1]?.length ?? 0) + PAGE_BYTES.each) >= PAGE_BYTES.total) break
    }
    return page
  }
  if (question[0] === 'range') {
    const [, from, to, isReverse, limit] = question
    return within(tree, { from, to }, isReverse).take(limit).map(entryOf).toArray()
  }
  return question[1].map((forms) => {
    const text = forms.find((each) => tree.has(each))
    return text === undefined ? null : entryOf([text, tree.get(text)])
  })
}

/** Returns a value of `answerMap` or of a tracker in its stored form. */
export function receivedValue<V>({ value }: Pick<MapEntries<unknown, V>, 'value'>, bytes: Uint8Array): Stored<V> {
  return decodeElement(value, Buffer.from(bytes), () => {})
}

class MapTracker implements ExcerptTracker, HistoryListener<unknown> {
  readonly #state: Entries
  readonly #client: ExcerptClient
  /** The keys that a lease of the client holds. */
  readonly #leased = new Set<string>()
  #limits: Entries['limits'] | undefined

  constructor(state: Entries, client: ExcerptClient) {
    this.#state = state
    this.#client = client
    state.history.listeners.add(this)
  }

  sendEntries(keys: Iterable<string>, isFirst: boolean): void {
    const { time, leased } = this.#state
    const own = isFirst ? time.leases.entries().filter(([, { peer }]) => peer === this.#client.peerId) : []
    for (const text of new Set([...keys, ...[...own].flatMap(([id]) => [...leased.keysOf(id)])])) this.#send(text, 'write')
  }

  sendSummary(isForced: boolean): void {
    const { limits } = this.#state
    if (isForced || limits !== this.#limits) this.#client.send(['limits', ...limits])
    this.#limits = limits
  }

  close(): void {
    this.#state.history.listeners.delete(this)
  }

  changed(change: HistoryItem<unknown>): void {
    if (change instanceof EntryChange) return this.retimed(change.text, change.cause)
    for (const text of this.#leased.union(this.#client.followed)) if (!this.#state.tree.has(text)) this.#send(text, change.cause)
  }

  retimed(text: string, cause: Cause = 'write'): void {
    if (this.#client.followed.has(text) || this.#leased.has(text) || isLeasedBy(this.#state, text, this.#client.peerId))
      this.#send(text, cause)
  }

  contended({ node, patience, reads, changed }: Contender, isCommitted: boolean): void {
    if (!reads.some(({ text }) => this.#client.followed.has(text))) return
    const keys = reads.map(({ text, isWanted }) => ({ text, isWanted }))
    this.#client.send(['transaction', { node, patience, reads: keys }, changed ?? null, isCommitted])
  }

  /** The feed sends the whole excerpt again. */
  replaced(): void {
    this.#leased.clear()
  }

  #send(text: string, cause: Cause): void {
    const { tree, value, time, leased } = this.#state
    const [stored, timer] = [tree.get(text), time.timers.get(text)]
    const ttl = timer === undefined ? 0 : Math.max(1, Math.min(timer.ms, (timer.due ?? Infinity) - time.now))
    const isOwn = isLeasedBy(this.#state, text, this.#client.peerId)
    if (isOwn) this.#leased.add(text)
    else this.#leased.delete(text)
    const bytes = stored === undefined ? null : canonical(value.dataOf(stored))
    this.#client.send(['entry', text, cause, bytes, ttl, leased.leaseOf(text) ?? null])
  }
}

function isLeasedBy({ leased, time }: Entries, text: string, peer: PeerId): boolean {
  const lease = leased.leaseOf(text)
  return lease !== undefined && time.leases.get(lease)?.peer === peer
}

function mapExcerpt(state: Entries, me: PeerId, isUsed: (key: string) => boolean): ExcerptWriter {
  const forget = (text: string): void => {
    if (!isLeasedBy(state, text, me)) state.forget(text)
  }
  const apply = (change: MapChange): void => {
    if (change[0] === 'limits') return state.limit(change[1], change[2])
    if (change[0] === 'transaction')
      return state.noteTransaction({ ...change[1], changed: change[2] ?? undefined }, change[3], state.scope.context.index)
    const [, text, cause, bytes, ttl, lease] = change
    state.perKey(cause, () =>
      bytes === null ? state.remove(text) : state.put(text, receivedValue(state, bytes), 'conditional', [ttl, lease]),
    )
    if (!isUsed(text)) forget(text)
  }
  return { apply: apply as (change: CanonicalValue) => void, forget }
}
