import { ReaderPace } from '@mosaik/core/internal'
import type { Replica } from '../../host/replica.ts'
import { isWithin, type KeyInterval } from './logic/key-range.ts'
import { ChangeQueue, EntryChange, type HistoryListener } from './logic/history.ts'
import type { RecordTree } from './logic/record-tree.ts'
import { detached, type Stored } from '../../logic/values/stored.ts'
import type { MapEntries } from './machine/entries.ts'
import { within } from './machine/tree-map.ts'
import type { MapEvent, Version } from '../../types/index.ts'

/** Beyond this many unread writes, a watcher copies their values. Each would otherwise keep a whole slab in memory. */
const SHARED_WRITES = 16

export interface WatchInit<K, V> {
  readonly replica: Replica<MapEntries<K, V>>
  readonly interval: KeyInterval
  readonly since: Version | undefined
  /** Whether the reader has already received the evictions of the write after `since`. */
  readonly hasEvicted: boolean
  /** The caller's signal, whose abort rejects the iteration. */
  readonly signal: AbortSignal | undefined
  /** Aborts when the handle closes, which ends the iteration. */
  readonly closed: AbortSignal
}

/** The iterator that `watch` returns. It collects changes from its creation on, and copies values only when it yields them. */
export class MapWatcher<K, V> implements AsyncIterableIterator<MapEvent<K, V>>, HistoryListener<Stored<V>> {
  readonly #init: WatchInit<K, V>
  readonly #entries: MapEntries<K, V>
  readonly #pace: ReaderPace
  readonly #ended = new AbortController()
  /** The version to continue from, until the replica has reached it or is known never to reach it. */
  #since: Version | undefined
  /** The state at the call, until it has been yielded. */
  #initial: { readonly tree: RecordTree<Stored<V>>; readonly version: Version } | undefined
  /** The changes that the reader has not taken yet. Undefined after a gap, when the next event must be a `reset`. */
  #queue: ChangeQueue<Stored<V>> | undefined
  /** The event of a write whose evictions have just been yielded. It is the next event. */
  #evicting: MapEvent<K, V> | undefined
  /** The index of the write whose evictions an earlier watch has yielded, until the first event. */
  #evictedAt: number | undefined

  constructor(init: WatchInit<K, V>) {
    const { replica, since, signal, closed } = init
    this.#init = init
    this.#entries = replica.machine.state
    this.#pace = new ReaderPace(replica.clock)
    this.#since = since
    if (since !== undefined && init.hasEvicted) this.#evictedAt = since.index + 1
    if (since === undefined) {
      this.#initial = { tree: this.#entries.tree.clone(), version: replica.version }
      this.#queue = new ChangeQueue()
    } else this.#resume()
    this.#entries.history.listeners.add(this)
    for (const each of [signal, closed]) each?.addEventListener('abort', this.#end)
    if (signal?.aborted === true || closed.aborted) this.#end()
  }

  [Symbol.asyncIterator](): this {
    return this
  }

  async next(): Promise<IteratorResult<MapEvent<K, V>, undefined>> {
    const { signal } = this.#ended
    const pause = this.#pace.pause(this.#hasEvent())
    if (pause !== undefined) await pause
    while (!signal.aborted) {
      const { mismatch } = this.#init.replica
      if (mismatch !== undefined) {
        this.#end()
        throw mismatch
      }
      if (!this.#hasEvent()) {
        await this.#init.replica.untilReadable(this.#hasEvent, { signal }).catch(this.#end)
        continue
      }
      const event = this.#take()
      this.#evictedAt = undefined
      if (event.type === 'reset' || event.entries.length > 0) return { done: false, value: event }
    }
    this.#init.signal?.throwIfAborted()
    return { done: true, value: undefined }
  }

  return(): Promise<IteratorResult<MapEvent<K, V>, undefined>> {
    this.#end()
    return Promise.resolve({ done: true, value: undefined })
  }

  changed(change: EntryChange<Stored<V>>): void {
    const queue = this.#queue
    if (queue === undefined || !isWithin(this.#init.interval, change.text)) return
    queue.push(queue.writes < SHARED_WRITES ? change : detachedChange(change))
    if (queue.isOverfull && queue.writes > 1) this.#queue = undefined // a reader that keeps up gets writes of any size
  }

  replaced(texts?: readonly string[]): void {
    if (texts?.some((text) => isWithin(this.#init.interval, text)) !== false) this.#queue = undefined
  }

  readonly #hasEvent = (): boolean => {
    this.#resume()
    return this.#since === undefined && ((this.#initial ?? this.#evicting) !== undefined || this.#queue?.writes !== 0)
  }

  /** Queues the history's changes after `since`, as soon as the replica knows whether it has them. */
  #resume(): void {
    const [since, { replica }] = [this.#since, this.#init]
    if (since === undefined) return
    const relation = replica.log.compare(since)
    // A replica that has caught up in another lineage will not reach the version, even if it has never heard of that lineage.
    if (relation === 'ahead' && (!replica.isOnline || replica.log.lineage === since.lineage)) return
    this.#since = undefined
    // A child lineage also adopts entries that its parent never committed, so an index of the parent may name another state.
    const isComparable = since.index === 0 || since.lineage === replica.version.lineage
    const changes = relation === 'reached' && isComparable ? this.#entries.history.after(since.index) : undefined
    if (changes === undefined) return
    this.#queue = new ChangeQueue()
    for (const change of changes) this.changed(change)
  }

  #take(): MapEvent<K, V> {
    const { replica, interval } = this.#init
    const entries = this.#entries
    const evicting = this.#evicting
    this.#evicting = undefined
    if (evicting !== undefined) return evicting
    if (this.#initial === undefined && this.#queue !== undefined) return this.#takeWrite(this.#queue)
    const { tree, version } = this.#initial ?? { tree: entries.tree, version: replica.version }
    if (this.#initial === undefined) this.#queue = new ChangeQueue()
    this.#initial = undefined
    return { type: 'reset', version, entries: Array.from(within(tree, interval), ([text, value]) => entries.copyOf(text, value)) }
  }

  #takeWrite(queue: ChangeQueue<Stored<V>>): MapEvent<K, V> {
    const changes: EntryChange<Stored<V>>[] = []
    const index = queue.shift(changes)
    const { evicted, others = [] } = Object.groupBy(netOf(changes), ({ cause }) => (cause === 'limit' ? 'evicted' : 'others'))
    const eventOf = (type: 'write' | 'expire', at: number, net: typeof others): MapEvent<K, V> => ({
      type,
      version: { lineage: this.#init.replica.version.lineage, index: at },
      entries: net.map(({ text, value, previous }) => this.#entries.copyOf(text, value, previous)),
    })
    const event = eventOf(changes.some(({ cause }) => cause === 'write') ? 'write' : 'expire', index, others)
    if (evicted === undefined || index === this.#evictedAt) return event
    if (others.length === 0) return eventOf('expire', index, evicted)
    this.#evicting = event
    const before = eventOf('expire', index - 1, evicted) // a reader that continues from this version still gets the write
    return { ...before, version: { ...before.version, hasEvicted: true } }
  }

  readonly #end = (): void => {
    const { signal, closed } = this.#init
    for (const each of [signal, closed]) each?.removeEventListener('abort', this.#end)
    this.#entries.history.listeners.delete(this)
    this.#initial = this.#queue = this.#since = undefined
    this.#ended.abort()
  }
}

function detachedChange<V>({ index, cause, text, value, previous, bytes }: EntryChange<Stored<V>>): EntryChange<Stored<V>> {
  return Object.assign(new EntryChange<Stored<V>>(index, cause, text, detached(value), detached(previous)), { bytes })
}

/** Returns the net effect of one write on each key. A write may change a key twice, as `extend` does with equal keys. */
function netOf<V>(changes: readonly EntryChange<V>[]): readonly Pick<EntryChange<V>, 'text' | 'cause' | 'value' | 'previous'>[] {
  if (changes.length === 1) return changes
  const byKey = Map.groupBy(changes, ({ text }) => text)
  const net = Array.from(byKey, ([text, all]) => {
    const { cause, value } = all.at(-1) as EntryChange<V>
    return { text, cause, value, previous: all[0]?.previous }
  })
  return net.filter(({ value, previous }) => value !== undefined || previous !== undefined)
}
