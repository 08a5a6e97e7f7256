/** How a transaction uses a key. Reads do not conflict with each other, and neither do increments. */
type Access = 'read' | 'increment' | 'write'

interface KeyQueue {
  /** The access of the latest batch, which is one writer, or consecutive transactions with another access. */
  access: Access
  /** Resolve when the latest batch has left, and when the one before it has. */
  latest: Promise<unknown> | undefined
  previous: Promise<unknown> | undefined
  /** Number of transactions in the queue, and of those among them that write the key. */
  size: number
  writers: number
}

/** The place of one transaction in the queues of its keys. */
export interface Place {
  /** Resolves when the transactions in front have left. Undefined if there are none. */
  readonly ready: Promise<unknown> | undefined
  /** Must be called exactly once. */
  leave(): void
}

/**
 * Orders the transactions of one node that would conflict with each other, so that each runs on the result of the one
 * before it. A transaction joins the queues of all its keys at once, so there is no deadlock.
 */
export class KeyQueues {
  readonly #queues = new Map<string, KeyQueue>()

  /** Whether more than one transaction in the queues writes the key. */
  isWanted(text: string): boolean {
    return (this.#queues.get(text)?.writers ?? 0) > 1
  }

  /** Queues a transaction behind those that it would conflict with. */
  enter(reads: Iterable<string>, writes: Iterable<string>, increments: Iterable<string> = []): Place {
    const accesses = new Map<string, Access>()
    for (const text of reads) accesses.set(text, 'read')
    for (const text of increments) accesses.set(text, accesses.has(text) ? 'write' : 'increment')
    for (const text of writes) accesses.set(text, 'write')
    const { promise: left, resolve } = Promise.withResolvers<unknown>()
    const front: Promise<unknown>[] = []
    for (const [text, access] of accesses) {
      const queue = this.#queues.get(text) ?? { access: 'write', latest: undefined, previous: undefined, size: 0, writers: 0 }
      this.#queues.set(text, queue)
      queue.size++
      if (access === 'write') queue.writers++
      if (access === 'write' || access !== queue.access) {
        queue.access = access
        queue.previous = queue.latest
        queue.latest = left
      } else queue.latest = queue.latest?.then(() => left)
      if (queue.previous !== undefined) front.push(queue.previous)
    }
    const ready = front.length === 0 ? undefined : Promise.all(front).then(() => {})
    const leave = (): void => {
      for (const [text, access] of accesses) {
        const queue = this.#queues.get(text) as KeyQueue
        if (access === 'write') queue.writers--
        if (--queue.size === 0) this.#queues.delete(text)
      }
      resolve(ready) // a transaction that gives up must not let later ones pass those in front of it
    }
    return { ready, leave }
  }
}
