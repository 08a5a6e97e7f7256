import type { Steps } from '@mosaik/raft/internal'

/**
 * Number of entries that a removal handles in one step. A larger removal prepares the new state in several steps, while readers
 * see the old state and later commands wait. Its last step makes the new state current.
 */
export const STEP_SIZE = 1_024

/** Calls `each` for all items, and yields between steps. `sizeOf` returns the number of entries in an item. */
export function* eachInSteps<T>(items: Iterable<T>, each: (item: T) => unknown, sizeOf?: (item: T) => number): Steps<void> {
  let count = 0
  for (const item of items) {
    if (count >= STEP_SIZE) {
      count = 0
      yield
    }
    each(item)
    count += sizeOf?.(item) ?? 1
  }
}

/** Whether `SortedTree.filtered` removes `count` of `size` entries faster than `delete` does. */
export function isFilterFaster(count: number, size: number): boolean {
  return 8 * count > size
}

/** Returns the items as a list, or undefined if one step cannot handle them. */
export function ofOneStep<T>(items: IteratorObject<T, undefined>): T[] | undefined {
  const list = items.take(STEP_SIZE + 1).toArray()
  return list.length > STEP_SIZE ? undefined : list
}
