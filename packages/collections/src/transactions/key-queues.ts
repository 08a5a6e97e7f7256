import { ChainLink, type KeyWriters } from './chain.ts'

interface KeyQueue extends KeyWriters {
  /** Resolves when the latest transaction that writes the key has left. */
  writer: Promise<unknown> | undefined
  /** Resolves when the transactions that came after `writer` and only read the key have left. */
  readers: Promise<unknown> | undefined
  /** Number of transactions in the queue. */
  size: number
  /** The latest transaction, if it can be part of a chain. */
  tail: ChainLink | undefined
}

/**
 * Orders the transactions of one node that would conflict with each other, so that each runs on the result of the one
 * before it. A transaction joins the queues of all its keys at once, so there is no deadlock.
 */
export class KeyQueues {
  readonly #queues = new Map<string, KeyQueue>()

  /** Whether more than one transaction that writes the key has yet to be sent. */
  isWanted(text: string): boolean {
    const queue = this.#queues.get(text)
    return queue !== undefined && queue.writers - queue.sent > 1
  }

  /**
   * Queues a transaction behind those that write any of its keys, and behind those that read a key that it writes. With
   * `chained`, one of the written keys, its place has a `link`.
   */
  enter(reads: Iterable<string>, writes: Iterable<string>, chained?: string): Place {
    return new Place(this, this.#queues, reads, writes, chained)
  }
}

/** The place of one transaction in the queues of its keys. */
export class Place {
  readonly owner: KeyQueues
  /** Resolves when the transactions in front have left. Undefined if there are none. */
  readonly ready: Promise<unknown> | undefined
  /** Whether `ready` has resolved. */
  isReady: boolean
  link: ChainLink | undefined
  readonly #queues: Map<string, KeyQueue>
  /** The transaction's keys, and whether it writes each. */
  readonly #keys = new Map<string, boolean>()
  readonly #left = Promise.withResolvers<unknown>()

  constructor(owner: KeyQueues, queues: Map<string, KeyQueue>, reads: Iterable<string>, writes: Iterable<string>, chained?: string) {
    this.owner = owner
    this.#queues = queues
    const front: Promise<unknown>[] = []
    for (const text of writes) this.#join(text, true, front, text === chained)
    for (const text of reads) this.#join(text, false, front)
    this.isReady = front.length === 0
    this.ready = this.isReady ? undefined : Promise.all(front).then(() => void (this.isReady = true))
  }

  /** Makes later writers of these keys wait too. This transaction does not wait for their current users, which may be waiting for it. */
  addReads(reads: Iterable<string>): void {
    for (const text of reads) this.#join(text, false, [])
  }

  /** Must be called exactly once. */
  leave(): void {
    this.#keys.forEach((isWritten, text) => {
      const queue = this.#queues.get(text) as KeyQueue
      if (isWritten) queue.writers--
      if (--queue.size === 0) this.#queues.delete(text)
    })
    this.link?.leave()
    this.#left.resolve(this.ready) // a transaction that gives up must not let later ones pass those in front of it
  }

  #join(text: string, isWritten: boolean, front: Promise<unknown>[], isChained: boolean = false): void {
    if (this.#keys.has(text)) return
    this.#keys.set(text, isWritten)
    const left = this.#left.promise
    const queue = this.#queues.get(text) ?? { writer: undefined, readers: undefined, tail: undefined, size: 0, writers: 0, sent: 0 }
    if (queue.size++ === 0) this.#queues.set(text, queue)
    queue.tail = isChained ? (this.link = new ChainLink(text, queue, queue.tail)) : undefined
    if (queue.writer !== undefined) front.push(queue.writer)
    if (isWritten) {
      if (queue.readers !== undefined) front.push(queue.readers)
      queue.writer = left
      queue.readers = undefined
      queue.writers++
    } else queue.readers = queue.readers?.then(() => left) ?? left
  }
}
