import type { Steps } from '@mosaik/raft/internal'
import type { PackedStamp } from '../../../logic/stamps/stamp-table.ts'
import { eachInSteps, isFilterFaster } from '../../../logic/steps.ts'
import type { KeyTree } from '../../../logic/structures/key-tree.ts'
import type { Stored } from '../../../logic/values/stored.ts'
import type { Timers } from '../../../machine/time/timers.ts'
import type { Stamper } from '../../../logic/stamps/stamper.ts'
import type { MapBounds } from '../logic/bounds.ts'
import { type MapCounter, stampsOf } from '../logic/counter.ts'
import type { LeasedKeys } from '../logic/leased-keys.ts'
import type { RecordPage } from '../logic/record-page.ts'
import type { RecordTree } from '../logic/record-tree.ts'
import { RemovedEntries } from '../logic/removed-entries.ts'

// These functions prepare a Map's state without many of its entries. They edit copies, so readers still see the old state.

/** The entries that a command removes. */
export interface KeySelection {
  /** Deletes the entries from a tree, and yields them in key order. */
  deleteFrom(tree: RecordTree<unknown>): Iterable<RecordPage>
  /** Whether an existing key is not among them. */
  readonly keeps: (text: string) => boolean
  /** Set if the entries are those of one lease. */
  readonly lease?: string
}

/** What a Map stores about its keys besides their values and stamps. */
export interface KeyIndexes {
  readonly counters: KeyTree<MapCounter>
  readonly timers: Timers
  readonly leased: LeasedKeys
  readonly bounds: MapBounds | undefined
}

/**
 * Deletes the selected entries from `tree`, and calls `onKey` for each. It records their stamps in the same order as
 * `MapEntries.remove` does, because that order decides which stamps the coverage forgets first.
 */
export function* deleteEntries<V>(
  tree: RecordTree<Stored<V>>,
  selection: KeySelection,
  { counters, stamper }: Pick<KeyIndexes, 'counters'> & { readonly stamper: Stamper },
  onKey: ((text: string) => void) | undefined,
): Steps<RemovedEntries<Stored<V>>> {
  const { size, bytes } = tree
  const pages: RecordPage[] = []
  const record = (page: RecordPage): void => {
    pages.push(page)
    for (let i = 0; i < page.size; i++) {
      onKey?.(page.keyAt(i))
      stamper.drop(page.stamps[i] as PackedStamp)
      const counter = counters.size === 0 ? undefined : counters.get(page.keyAt(i))
      if (counter !== undefined) for (const stamp of stampsOf(counter)) stamper.dropWrite(stamp)
    }
  }
  yield* eachInSteps(selection.deleteFrom(tree), record, (page) => page.size)
  yield* tree.compactInSteps()
  return new RemovedEntries(pages, size - tree.size, bytes - tree.bytes)
}

/** Returns the indexes without the `removed` keys. */
export function* indexesWithout(old: KeyIndexes, removed: RemovedEntries<unknown>, { keeps, lease }: KeySelection): Steps<KeyIndexes> {
  const [counters, timers, leased, bounds] = [old.counters.clone(), old.timers.clone(), old.leased.clone(), old.bounds?.clone()]
  if (isFilterFaster(removed.size, Math.max(counters.size, timers.size, leased.byKey.size, bounds?.byKey.size ?? 0))) {
    yield* timers.retain(keeps)
    yield* lease === undefined ? leased.retain(keeps) : leased.end(lease)
    yield* bounds?.retain(keeps) ?? []
    return { counters: yield* counters.filtered(keeps), timers, leased, bounds }
  }
  yield* eachInSteps(removed.keys(), (text) => {
    counters.delete(text)
    timers.clear(text)
    leased.set(text, undefined)
    bounds?.removed(text)
  })
  return { counters, timers, leased, bounds }
}
