interface KeyQueue {
  /** Resolves when the latest transaction that writes the key has left. */
  writer: Promise<unknown> | undefined
  /** Resolves when the transactions that came after `writer` and only read the key have left. */
  readers: Promise<unknown> | undefined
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

  /** Queues a transaction behind those that write any of its keys, and behind those that read a key that it writes. */
  enter(reads: Iterable<string>, writes: Iterable<string>): Place {
    const written = new Set(writes)
    const texts = new Set([...reads, ...written])
    const { promise: left, resolve } = Promise.withResolvers<unknown>()
    const front: Promise<unknown>[] = []
    for (const text of texts) {
      const queue = this.#queues.get(text) ?? { writer: undefined, readers: undefined, size: 0, writers: 0 }
      this.#queues.set(text, queue)
      queue.size++
      if (queue.writer !== undefined) front.push(queue.writer)
      if (written.has(text)) {
        if (queue.readers !== undefined) front.push(queue.readers)
        queue.writer = left
        queue.readers = undefined
        queue.writers++
      } else queue.readers = queue.readers?.then(() => left) ?? left
    }
    const ready = front.length === 0 ? undefined : Promise.all(front).then(() => {})
    const leave = (): void => {
      for (const text of texts) {
        const queue = this.#queues.get(text) as KeyQueue
        if (written.has(text)) queue.writers--
        if (--queue.size === 0) this.#queues.delete(text)
      }
      resolve(ready) // a transaction that gives up must not let later ones pass those in front of it
    }
    return { ready, leave }
  }
}
