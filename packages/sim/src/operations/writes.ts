import { UNENCODABLE } from '../calls.ts'
import type { Draw } from '../draw.ts'
import type { Content } from './oracle/content.ts'
import type { OperationsKind } from './plan.ts'

/** A call of a writer's method. */
export interface DrawnWrite {
  readonly method: string
  readonly args: readonly unknown[]
  /**
   * The values that the write stores if it succeeds. Each value is unique to this call, with one exception: a later
   * call may insert the same element into a Set again.
   */
  readonly values: readonly number[]
}

/**
 * Keys that all writers use. Writers in different lineages thus write to the same keys, which causes conflicts when the
 * lineages merge. These keys are negative, while all other keys are positive numbers taken from the generated values.
 */
const SHARED_KEYS = [-1, -2, -3, -4]

const weighted = (weights: Readonly<Record<string, number>>): readonly string[] =>
  Object.entries(weights).flatMap(([method, weight]) => Array.from({ length: weight }, () => method))

// prettier-ignore
const METHODS: Readonly<Record<OperationsKind, readonly string[]>> = {
  map: weighted({ insert: 70, extend: 15, remove: 25, removeMany: 8, compareExchange: 30, clear: 1 }),
  set: weighted({ insert: 70, extend: 15, remove: 30, removeMany: 8, clear: 1 }),
  cell: weighted({ write: 5, compareExchange: 4, clear: 1 }),
  once: ['write'],
  vec: weighted({ pushBack: 70, pushFront: 10, insert: 10, extend: 12, popBack: 12, popFront: 20, remove: 8, set: 8, swap: 5, truncate: 2, clear: 1 }),
  queue: weighted({
    insert: 70, extend: 12, updatePriority: 8, updateValue: 8, compareExchangeValue: 12, remove: 8, removeMany: 4, removeRange: 3, popMin: 16, popMax: 16, clear: 1,
  }),
}

/** Generates random writes for one collection. The values are consecutive numbers, starting at 1. */
export class WriteSource {
  readonly #kind: OperationsKind
  readonly #draw: Draw
  #lastValue = 0
  #values: number[] = []

  constructor(kind: OperationsKind, draw: Draw) {
    this.#kind = kind
    this.#draw = draw
  }

  /**
   * Generates a write with a random method. Its arguments are usually, but not always, valid for `content`, the state
   * that the caller sees.
   */
  any(content: Content): DrawnWrite {
    this.#values = []
    const method = this.#draw.pick(METHODS[this.#kind])
    const args = this.#kind === 'vec' ? this.#vecArgs(method, content.size) : this.#keyedArgs(method, content)
    return { method, args, values: this.#values }
  }

  /**
   * Generates a write that adds an entry. The write removes no other entry, except in kinds of collection where that is
   * unavoidable, such as a Cell. If `bytes` is not 0, the value is padded to a string of that length.
   */
  addition(bytes = 0): DrawnWrite {
    this.#values = []
    const key = this.#fresh()
    const value = bytes === 0 ? key : String(key).padEnd(bytes)
    const values = this.#values
    if (this.#kind === 'map') return { method: 'insert', args: [key, value], values }
    if (this.#kind === 'queue') return { method: 'insert', args: [this.#priority(), key, value], values }
    return { method: { vec: 'pushBack', set: 'insert', cell: 'write', once: 'write' }[this.#kind], args: [value], values }
  }

  /** Generates a write whose value cannot be encoded. */
  unencodable(): DrawnWrite {
    const { method, args } = this.addition()
    return { method, args: args.with(-1, UNENCODABLE), values: [] }
  }

  #vecArgs(method: string, length: number): readonly unknown[] {
    const index = (): number => this.#draw.int(0, length + 1)
    if (method === 'pushBack' || method === 'pushFront') return [this.#fresh()]
    if (method === 'insert' || method === 'set') return [index(), this.#fresh()]
    if (method === 'extend') return [this.#several(() => this.#fresh())]
    if (method === 'remove') return [index()]
    if (method === 'swap') return [index(), index()]
    return method === 'truncate' ? [Math.max(0, length - this.#draw.int(0, 4))] : []
  }

  #keyedArgs(method: string, content: Content): readonly unknown[] {
    const [draw, kind] = [this.#draw, this.#kind]
    const key = kind === 'cell' ? 0 : this.#oldKey()
    const exchange = (): unknown[] => [draw.chance(0.8) ? content.get(key) : undefined, draw.chance(0.8) ? this.#fresh() : undefined]
    switch (method) {
      case 'write':
        return [this.#fresh()]
      case 'insert':
        return this.#entry()
      case 'extend':
        return [this.#several(() => (kind === 'set' ? this.#fresh() : this.#entry()))]
      case 'remove':
        return [key]
      case 'removeMany':
        return [this.#several(() => this.#oldKey())]
      case 'compareExchange':
        return kind === 'cell' ? exchange() : [key, ...exchange()]
      case 'compareExchangeValue':
        return [key, content.get(key) ?? 0, exchange()[1]]
      case 'updateValue':
        return [key, this.#fresh()]
      case 'updatePriority':
        return [key, this.#priority()]
      case 'removeRange': {
        const from = this.#priority()
        return [{ from, to: from + 0.05, fromExclusive: false, toInclusive: false }]
      }
      default:
        return []
    }
  }

  #entry(): readonly number[] {
    if (this.#kind === 'set') {
      if (this.#lastValue === 0 || this.#draw.chance(0.85)) return [this.#fresh()]
      this.#values.push(this.#oldKey())
      return this.#values
    }
    const value = this.#fresh()
    const key = this.#draw.chance(0.5) ? value : this.#oldKey()
    return this.#kind === 'queue' ? [this.#priority(), key, value] : [key, value]
  }

  #oldKey(): number {
    if (this.#kind !== 'set' && this.#draw.chance(0.5)) return this.#draw.pick(SHARED_KEYS)
    return this.#draw.int(this.#draw.chance(0.5) ? 1 : Math.max(1, this.#lastValue - 20), Math.max(1, this.#lastValue))
  }

  /**
   * Returns a priority for a queue entry. Priorities are practically never equal, so the checker needs no rule for
   * ties.
   */
  #priority(): number {
    return this.#draw.float(0, 1)
  }

  #several<T>(make: () => T): T[] {
    return Array.from({ length: this.#draw.int(1, 4) }, make)
  }

  #fresh(): number {
    this.#values.push(++this.#lastValue)
    return this.#lastValue
  }
}
