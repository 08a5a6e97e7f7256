/**
 * A FIFO queue that stores a number with each item, without allocating an object per item. It grows by doubling, and a
 * large buffer shrinks when it becomes empty.
 */
export class RingBuffer<T> {
  #items: (T | undefined)[] = new Array<T | undefined>(SMALLEST)
  #numbers: Float64Array = new Float64Array(SMALLEST)
  #head = 0
  #size = 0

  get size(): number {
    return this.#size
  }

  push(item: T, number: number): void {
    if (this.#size === this.#items.length) this.#resize(this.#size * 2)
    const at = (this.#head + this.#size) & (this.#items.length - 1)
    this.#items[at] = item
    this.#numbers[at] = number
    this.#size += 1
  }

  /** Returns the oldest item. The buffer must not be empty. */
  first(): T {
    return this.#items[this.#head] as T
  }

  /** Returns the item at `index`, counted from the oldest. It must exist. */
  at(index: number): T {
    return this.#items[(this.#head + index) & (this.#items.length - 1)] as T
  }

  /** Returns the number that was passed to `push` together with the item at `index`. The oldest item has index 0. */
  numberAt(index: number): number {
    return this.#numbers[(this.#head + index) & (this.#items.length - 1)] as number
  }

  /** Returns the number that was passed to `push` together with the oldest item in the queue. */
  firstNumber(): number {
    return this.#numbers[this.#head] as number
  }

  shift(): T {
    const item = this.#items[this.#head] as T
    this.#items[this.#head] = undefined
    this.#head = (this.#head + 1) & (this.#items.length - 1)
    this.#size -= 1
    if (this.#size === 0 && this.#items.length > LARGE) this.clear()
    return item
  }

  clear(): void {
    this.#items = new Array<T | undefined>(SMALLEST)
    this.#numbers = new Float64Array(SMALLEST)
    this.#head = 0
    this.#size = 0
  }

  #resize(capacity: number): void {
    const items = new Array<T | undefined>(capacity)
    const numbers = new Float64Array(capacity)
    for (let i = 0; i < this.#size; i++) {
      const from = (this.#head + i) & (this.#items.length - 1)
      items[i] = this.#items[from]
      numbers[i] = this.#numbers[from] as number
    }
    this.#items = items
    this.#numbers = numbers
    this.#head = 0
  }
}

const SMALLEST = 16
/**
 * An emptied buffer shrinks only if its capacity is above this. A busy queue empties often, and should not be
 * reallocated each time.
 */
const LARGE = 4096
