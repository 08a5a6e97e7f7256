import { withoutContext } from '@mosaik/core/internal'
import type { LocalCopy } from '../../host/local-copy.ts'
import type { Stored } from '../../logic/values/stored.ts'
import { BulkRemoval, type HistoryItem, type HistoryListener } from './logic/history.ts'
import { IntervalTree } from './logic/interval-tree.ts'
import type { KeyInterval } from './logic/key-range.ts'
import type { MapEntries } from './machine/entries.ts'

export interface RangeWatcher<V> {
  /** Receives a change of its range. A `BulkRemoval` may also have other keys, or only those. */
  changed(change: HistoryItem<Stored<V>>): void
  /** Its range has changed in another way than by a write. */
  replaced(): void
  /** Called after the batch of entries that has brought such a change, and when the replica can no longer be read. */
  wake(): void
}

const indexes = new WeakMap<object, unknown>()

/** Returns the index that all handles of a replica share. */
export function watcherIndexOf<K, V>(replica: LocalCopy<MapEntries<K, V>>): WatcherIndex<K, V> {
  if (!indexes.has(replica)) indexes.set(replica, new WatcherIndex(replica))
  return indexes.get(replica) as WatcherIndex<K, V>
}

/** The watchers of one replica by their ranges, so that a write costs nothing for those of other keys. */
export class WatcherIndex<K, V> implements HistoryListener<Stored<V>> {
  /** Whether the replica will wake no watcher again. */
  hasEnded = false
  readonly #replica: LocalCopy<MapEntries<K, V>>
  readonly #watchers = new IntervalTree<RangeWatcher<V>>()
  /** The watchers whose range has changed since the last wakeup. */
  readonly #due = new Set<RangeWatcher<V>>()
  /** Watchers wake in the order in which they were added. */
  readonly #ranks = new WeakMap<RangeWatcher<V>, number>()
  #added = 0
  /** Defined while there are watchers. */
  #following: AbortController | undefined

  constructor(replica: LocalCopy<MapEntries<K, V>>) {
    this.#replica = replica
  }

  add(watcher: RangeWatcher<V>, interval: KeyInterval): void {
    this.#watchers.add(watcher, interval)
    this.#ranks.set(watcher, this.#added++)
    this.#following ??= withoutContext(() => this.#follow())
  }

  delete(watcher: RangeWatcher<V>): void {
    this.#watchers.delete(watcher)
    this.#due.delete(watcher)
    if (this.#watchers.size > 0) return
    this.#replica.machine.state.history.listeners.delete(this)
    this.#following?.abort(null)
    this.#following = undefined
  }

  changed(change: HistoryItem<Stored<V>>): void {
    const tell = (watcher: RangeWatcher<V>): void => {
      this.#due.add(watcher)
      watcher.changed(change)
    }
    const span = change instanceof BulkRemoval ? change.removed.span : ([change.text, change.text] as const)
    if (span !== undefined) this.#watchers.forEachBetween(span[0], span[1], tell)
  }

  replaced(texts?: readonly string[]): void {
    const tell = (watcher: RangeWatcher<V>): void => {
      this.#due.add(watcher)
      watcher.replaced()
    }
    if (texts === undefined) for (const watcher of this.#watchers.items()) tell(watcher)
    else for (const text of texts) this.#watchers.forEachBetween(text, text, tell)
  }

  #follow(): AbortController {
    const replica = this.#replica
    const following = new AbortController()
    const { signal } = following
    replica.machine.state.history.listeners.add(this)
    replica.listen(() => this.#wake(), signal)
    replica
      .until(() => false, { signal })
      .catch(() => {
        if (signal.aborted) return
        this.hasEnded = true
        this.#wake()
      })
    return following
  }

  #wake(): void {
    const concernsAll = this.hasEnded || this.#replica.unreadable !== undefined
    for (const watcher of concernsAll ? this.#watchers.items() : this.#dueInOrder()) watcher.wake()
    if (this.#due.size > 0) this.#due.clear()
  }

  #dueInOrder(): Iterable<RangeWatcher<V>> {
    const rankOf = (watcher: RangeWatcher<V>): number => this.#ranks.get(watcher) as number
    return this.#due.size < 2 ? this.#due : [...this.#due].toSorted((a, b) => rankOf(a) - rankOf(b))
  }
}
