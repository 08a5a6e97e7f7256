/**
 * The results of a pure function that were made last, the oldest forgotten first. Nodes of one process share them: what one message says costs a process once,
 * however many of its nodes hear it, and takes memory once. Only for public data.
 */
export class Recent<V> {
  readonly #limit: number
  readonly #results = new Map<string, V>()

  constructor(limit: number) {
    this.#limit = limit
  }

  get(of: string): V | undefined {
    return this.#results.get(of)
  }

  add(of: string, result: V): V {
    if (this.#results.size >= this.#limit) this.#results.delete(this.#results.keys().next().value as string)
    this.#results.set(of, result)
    return result
  }
}
