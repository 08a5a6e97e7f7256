import type { OperationsKind } from '../plan.ts'

/** What one write did to the values of a collection. */
export interface WriteEffect {
  readonly added: number[]
  readonly removed: number[]
  /**
   * Values that the write affected without adding or removing them: those that a `swap` moved, or whose priority
   * `updatePriority` set.
   */
  readonly touched: number[]
}

/** A plain copy of a replica's state, which follows the replica's `changes()`. */
export interface Content {
  readonly size: number
  get(key: number): number | undefined
  /**
   * Returns the key and value of each entry. For a Vec, the entries are in order, and each value also serves as its
   * key.
   */
  entries(): (readonly [key: number, value: number])[]
  apply(method: string, args: readonly unknown[]): WriteEffect
}

/**
 * Returns the number that identifies a simulated value. A value is either that number itself or, if it is meant to be
 * large, a string with that number and padding.
 */
export const valueNumberOf = (value: unknown): number => (typeof value === 'number' ? value : Number.parseInt(value as string, 10))

/** Creates a `Content` from the result of a handle's `snapshot()`. */
export function snapshotContentOf(kind: OperationsKind, capacity: number | undefined, snapshot: unknown): Content {
  if (kind === 'vec') return new List(Array.from(snapshot as Iterable<unknown>, valueNumberOf))
  const table = new Table(kind, kind === 'queue' ? capacity : undefined)
  if (kind !== 'cell' && kind !== 'once') table.apply('extend', [snapshot])
  else if (snapshot !== undefined) table.apply('write', [snapshot])
  return table
}

class List implements Content {
  readonly #values: number[]

  constructor(values: number[]) {
    this.#values = values
  }

  get size(): number {
    return this.#values.length
  }

  get(index: number): number | undefined {
    return this.#values[index]
  }

  entries(): [number, number][] {
    return this.#values.map((value) => [value, value])
  }

  apply(method: string, [first, second]: readonly unknown[]): WriteEffect {
    const [list, index] = [this.#values, first as number]
    const splice = (at: number, count: number, ...values: unknown[]): WriteEffect => {
      const added = values.map(valueNumberOf)
      return { added, removed: list.splice(at, count, ...added), touched: [] }
    }
    if (method === 'pushBack') return splice(list.length, 0, first)
    if (method === 'pushFront') return splice(0, 0, first)
    if (method === 'extend') return splice(list.length, 0, ...(first as unknown[]))
    if (method === 'insert' && index <= list.length) return splice(index, 0, second)
    if (method === 'set' && index < list.length) return splice(index, 1, second)
    if (method === 'popBack') return splice(-1, 1)
    if (method === 'popFront') return splice(0, 1)
    if (method === 'remove') return splice(index, 1)
    if (method === 'truncate') return splice(index, list.length)
    if (method === 'clear') return splice(0, list.length)
    const [a, b] = [list[index], list[second as number]]
    if (method !== 'swap' || a === undefined || b === undefined) return splice(0, 0)
    list[index] = b
    list[second as number] = a
    return { added: [], removed: [], touched: [a, b] }
  }
}

/**
 * The content of every kind of collection except Vec. A Set's key is its element; a Cell and a Once have the single key
 * 0.
 */
class Table implements Content {
  readonly #kind: OperationsKind
  readonly #capacity: number
  readonly #slots = new Map<number, { readonly value: number; priority: number }>()
  #effect: WriteEffect = { added: [], removed: [], touched: [] }

  constructor(kind: OperationsKind, capacity = Infinity) {
    this.#kind = kind
    this.#capacity = capacity
  }

  get size(): number {
    return this.#slots.size
  }

  get(key: number): number | undefined {
    return this.#slots.get(key)?.value
  }

  entries(): [number, number][] {
    return Array.from(this.#slots, ([key, { value }]) => [key, value])
  }

  apply(method: string, args: readonly unknown[]): WriteEffect {
    this.#effect = { added: [], removed: [], touched: [] }
    this.#run(method, this.#kind === 'cell' || this.#kind === 'once' ? [0, ...args] : args)
    return this.#effect
  }

  #run(method: string, args: readonly unknown[]): void {
    const [first, second, third] = args
    const key = first as number
    const slot = this.#slots.get(key)
    switch (method) {
      case 'insert':
        return this.#insert(args)
      case 'extend':
        for (const entry of first as Iterable<unknown>) this.#insert(this.#kind === 'set' ? [entry] : (entry as unknown[]))
        return
      case 'write':
        return this.#kind === 'once' && slot !== undefined ? undefined : this.#put(key, second)
      case 'updateValue':
        return slot && this.#put(key, second)
      case 'updatePriority':
        if (slot === undefined) return
        slot.priority = second as number
        return void this.#effect.touched.push(slot.value)
      case 'compareExchange':
      case 'compareExchangeValue':
        return slot?.value === second ? this.#put(key, third) : undefined
      default:
        for (const each of this.#keysToRemove(method, first)) this.#put(each, undefined)
    }
  }

  #keysToRemove(method: string, argument: unknown): readonly number[] {
    if (method === 'remove') return [argument as number]
    if (method === 'removeMany') return argument as number[]
    if (method === 'clear') return [...this.#slots.keys()]
    const sorted = [...this.#slots].sort(([, a], [, b]) => a.priority - b.priority)
    if (method !== 'removeRange') return sorted.splice(method === 'popMin' ? 0 : -1, 1).map(([key]) => key)
    const { from, to } = argument as { from: number; to: number }
    return sorted.filter(([, { priority }]) => priority >= from && priority < to).map(([key]) => key)
  }

  #insert(entry: readonly unknown[]): void {
    if (this.#kind !== 'queue') return this.#put(entry[0] as number, entry.at(-1))
    this.#put(entry[1] as number, entry[2], entry[0] as number)
    if (this.size > this.#capacity) this.#run('popMin', [])
  }

  #put(key: number, value: unknown, priority?: number): void {
    const old = this.#slots.get(key)
    if (old !== undefined && old.value !== value) this.#effect.removed.push(old.value)
    if (value === undefined) return void this.#slots.delete(key)
    this.#slots.set(key, { value: valueNumberOf(value), priority: priority ?? old?.priority ?? 0 })
    this.#effect.added.push(valueNumberOf(value))
  }
}
