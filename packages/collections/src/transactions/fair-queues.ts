import type { Contender } from '../kinds/map/logic/history.ts'

/** Maximum number of keys that have a queue. Beyond it the oldest queue is forgotten, which can only cause a conflict. */
const MAX_QUEUES = 4_096

/** One node's position in the queue of a key. */
interface Claim {
  readonly node: string
  /** Time that the other nodes wait for this node once it is first in the queue, ms. */
  readonly patience: number
  /** Log index of the transaction with which the node joined the queue. */
  readonly index: number
  /** Number of keys that the node's largest conflicting transaction has read, or 0. A smaller one's commit does not end the claim. */
  reads: number
}

/** The keys that a transaction uses. */
type Keys = Readonly<Record<'reads' | 'writes' | 'increments', ReadonlyMap<string, unknown>>>

interface NodeQueue {
  /** At most one claim for each node, oldest first. */
  claims: Claim[]
  /** Monotonic time at which the first claim got its turn. */
  since: number
  /** Resolves when a node leaves the queue by committing a transaction. */
  moved: PromiseWithResolvers<void> | undefined
}

/** Tells a transaction to check again after `ms`, or when `event` resolves. */
export interface Delay {
  readonly ms: number
  readonly event?: Promise<unknown>
}

/**
 * Lets nodes take turns at a key that their transactions compete for. Otherwise all of them would retry at once, and
 * the node nearest to the leader would always win.
 *
 * Every replica sees all transactions in the log, so the nodes agree on an order without further messages. A node joins
 * a key's queue when its transaction conflicts, and leaves it when one commits. The order is only advice: a node that
 * misses its turn is skipped, and the commands' own conditions keep the state correct.
 */
export class FairQueues {
  readonly #queues = new Map<string, NodeQueue>()

  /** Records a transaction that was applied at the log index `index`. */
  applied({ node, patience, reads }: Contender, isCommitted: boolean, index: number, now: number): void {
    for (const { text, isWanted } of reads) {
      let queue = this.#queueOf(text, now)
      const known = queue?.claims.find((claim) => claim.node === node)
      if (known !== undefined && (!isCommitted || reads.length < known.reads)) {
        known.reads = Math.max(known.reads, reads.length)
        continue
      }
      if (isCommitted && queue !== undefined) {
        if (queue.claims[0]?.node === node) queue.since = now
        queue.claims = queue.claims.filter((claim) => claim.node !== node)
        queue.moved?.resolve()
        queue.moved = undefined
      }
      if (isCommitted && !isWanted) continue
      queue ??= this.#open(text, now)
      queue.claims.push({ node, patience, index, reads: isCommitted ? 0 : reads.length })
    }
  }

  /**
   * Returns how long a transaction of `node` should wait for others, or undefined if it may be sent now. `arrival`
   * is the log index at which the transaction was ready to be sent. It does not wait for nodes that joined later.
   */
  delay(node: string, arrival: number, { reads, writes, increments }: Keys, now: number): Delay | undefined {
    if (this.#queues.size === 0) return undefined
    let rank = arrival
    for (const text of reads.keys())
      rank = Math.min(rank, this.#queueOf(text, now)?.claims.find((claim) => claim.node === node)?.index ?? rank)
    for (const text of [...writes.keys(), ...increments.keys()]) {
      const queue = this.#queueOf(text, now)
      const first = queue?.claims[0]
      if (queue === undefined || first === undefined || first.index > rank) continue
      // `KeyQueues` orders the transactions of one node, except its increments and the reads that they would starve.
      if (first.node === node && (first.reads === 0 || reads.has(text) || writes.has(text))) continue
      return { ms: queue.since + first.patience - now, event: (queue.moved ??= Promise.withResolvers()).promise }
    }
    return undefined
  }

  /** Whether a node other than `node` waits for the key. */
  isContested(text: string, node: string, now: number): boolean {
    return this.#queueOf(text, now)?.claims.some((claim) => claim.node !== node) === true
  }

  /** Returns a key's queue without the nodes that have missed their turn, or undefined if no node is left. */
  #queueOf(text: string, now: number): NodeQueue | undefined {
    const queue = this.#queues.get(text)
    if (queue === undefined) return undefined
    for (let [first] = queue.claims; first !== undefined; [first] = queue.claims) {
      if (now < queue.since + first.patience) return queue
      queue.since += first.patience
      queue.claims.shift()
    }
    this.#queues.delete(text)
    return undefined
  }

  #open(text: string, now: number): NodeQueue {
    if (this.#queues.size >= MAX_QUEUES) this.#queues.delete(this.#queues.keys().next().value as string)
    const queue: NodeQueue = { claims: [], since: now, moved: undefined }
    this.#queues.set(text, queue)
    return queue
  }
}
