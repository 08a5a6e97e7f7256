import { compareKeys, isSameValue } from './model.ts'
import type { Key, Model, Value } from './model.ts'

export type ModelQueueEntry = readonly [priority: number, key: Key, value: Value]

export interface Range {
  readonly from?: number | undefined
  readonly to?: number | undefined
  readonly fromExclusive?: boolean
  readonly toInclusive?: boolean
}

/** Returns a model of a priority queue: an array that is sorted again after each write. */
export function queueModel(capacity: number = Number.POSITIVE_INFINITY): Model {
  let all: ModelQueueEntry[] = []
  const find = (key: Key): ModelQueueEntry | undefined => all.find((entry) => entry[1] === key)
  const remove = (key: Key): ModelQueueEntry | undefined => {
    const found = find(key)
    all = all.filter((entry) => entry !== found)
    return found
  }
  const put = (entry: ModelQueueEntry): ModelQueueEntry | undefined => {
    remove(entry[1])
    all = [...all, entry].sort(([p, a], [q, b]) => p - q || compareKeys(a, b))
    return all.length > capacity ? all.shift() : undefined
  }
  /** Changes the queue entry of a key, and returns whether that entry exists. */
  const change = (key: Key, changed: (entry: ModelQueueEntry) => ModelQueueEntry): boolean => {
    const found = find(key)
    if (found !== undefined) put(changed(found))
    return found !== undefined
  }
  return {
    methods: {
      insert: (priority: number, key: Key, value: Value) => put([priority, key, value]),
      extend: (entries: ModelQueueEntry[]) => {
        for (const entry of entries) put(entry)
        return entries.length
      },
      updatePriority: (key: Key, priority: number) => change(key, ([, , value]) => [priority, key, value]),
      updateValue: (key: Key, value: Value) => change(key, ([priority]) => [priority, key, value]),
      compareExchangeValue: (key: Key, expected: Value, next: Value | undefined) => {
        const found = find(key)
        if (found === undefined || !isSameValue(found[2], expected)) return false
        if (next === undefined) remove(key)
        else put([found[0], key, next])
        return true
      },
      ...removals({ remove, all: () => all, keep: (entries) => void (all = entries) }),
    },
    shown: () => [all.length, all, all.toReversed()],
    load: ([, entries]: [number, ModelQueueEntry[]]) => {
      all = [...entries]
    },
  }
}

interface Held {
  readonly remove: (key: Key) => ModelQueueEntry | undefined
  readonly all: () => ModelQueueEntry[]
  readonly keep: (entries: ModelQueueEntry[]) => void
}

function removals({ remove, all, keep }: Held): Model['methods'] {
  return {
    remove,
    removeMany: (keys: Key[]) => keys.filter((key) => remove(key) !== undefined).length,
    removeRange: ({ from = Number.NEGATIVE_INFINITY, to = Number.POSITIVE_INFINITY, fromExclusive, toInclusive }: Range) => {
      const isIn = ([priority]: ModelQueueEntry): boolean =>
        (fromExclusive === true ? priority > from : priority >= from) && (toInclusive === true ? priority <= to : priority < to)
      const before = all()
      keep(before.filter((entry) => !isIn(entry)))
      return before.length - all().length
    },
    popMin: () => all().shift(),
    popMax: () => all().pop(),
    clear: () => {
      const { length } = all()
      keep([])
      return length
    },
  }
}
