import type { Contender } from '../machine/entries.ts'

/** Maximum number of keys that have a line. Beyond it the oldest line is forgotten, which can only cause a conflict. */
const MAX_LINES = 4_096

interface Claim {
  readonly node: string
  readonly patience: number
  /** Log index of the transaction with which the node joined the line. */
  readonly index: number
  /** Number of keys that the node's largest conflicting transaction has read, or 0. The commit of a smaller one leaves the claim. */
  reads: number
}

/** The keys that a transaction uses. */
type Keys = Readonly<Record<'reads' | 'writes' | 'increments', ReadonlyMap<string, unknown>>>

interface Line {
  /** At most one claim for each node, oldest first. */
  claims: Claim[]
  /** Monotonic time at which the first claim got its turn. */
  since: number
  /** Resolves when a node leaves the line by committing a transaction. */
  moved: PromiseWithResolvers<void> | undefined
}

/** Tells a transaction to look again after `ms`, or when `event` resolves. */
export interface Delay {
  readonly ms: number
  readonly event?: Promise<unknown>
}

/**
 * Lets nodes take turns at a key that their transactions compete for. Otherwise all of them would retry at once, and
 * the node nearest to the leader would always win.
 *
 * Every replica sees all transactions in the log, so the nodes agree on an order without further messages. A node joins
 * a key's line when its transaction conflicts, and leaves it when one commits. The order is only advice: a node that
 * misses its turn is skipped, and the commands' own conditions keep the state correct.
 */
export class FairQueues {
  readonly #lines = new Map<string, Line>()

  /** Records a transaction that was applied at the log index `index`. */
  applied({ node, patience, reads }: Contender, isCommitted: boolean, index: number, now: number): void {
    for (const { text, isWanted } of reads) {
      let line = this.#lineOf(text, now)
      const known = line?.claims.find((claim) => claim.node === node)
      if (known !== undefined && (!isCommitted || reads.length < known.reads)) {
        known.reads = Math.max(known.reads, reads.length)
        continue
      }
      if (isCommitted && line !== undefined) {
        if (line.claims[0]?.node === node) line.since = now
        line.claims = line.claims.filter((claim) => claim.node !== node)
        line.moved?.resolve()
        line.moved = undefined
      }
      if (isCommitted && !isWanted) continue
      line ??= this.#open(text, now)
      line.claims.push({ node, patience, index, reads: isCommitted ? 0 : reads.length })
    }
  }

  /**
   * Returns how long a transaction of `node` should wait for others, or undefined if its turn has come. `arrival`
   * is the log index at which the transaction was ready to be sent. It does not wait for nodes that came later.
   */
  delay(node: string, arrival: number, { reads, writes, increments }: Keys, now: number): Delay | undefined {
    if (this.#lines.size === 0) return undefined
    let rank = arrival
    for (const text of reads.keys())
      rank = Math.min(rank, this.#lineOf(text, now)?.claims.find((claim) => claim.node === node)?.index ?? rank)
    for (const text of [...writes.keys(), ...increments.keys()]) {
      const line = this.#lineOf(text, now)
      const first = line?.claims[0]
      if (line === undefined || first === undefined || first.index > rank) continue
      // `KeyQueues` orders the transactions of one node, except its increments and the reads that they would starve.
      if (first.node === node && (first.reads === 0 || reads.has(text) || writes.has(text))) continue
      return { ms: line.since + first.patience - now, event: (line.moved ??= Promise.withResolvers()).promise }
    }
    return undefined
  }

  /** Returns a key's line without the nodes that have missed their turn, or undefined if no node is left. */
  #lineOf(text: string, now: number): Line | undefined {
    const line = this.#lines.get(text)
    if (line === undefined) return undefined
    for (let [first] = line.claims; first !== undefined; [first] = line.claims) {
      if (now < line.since + first.patience) return line
      line.since += first.patience
      line.claims.shift()
    }
    this.#lines.delete(text)
    return undefined
  }

  #open(text: string, now: number): Line {
    if (this.#lines.size >= MAX_LINES) this.#lines.delete(this.#lines.keys().next().value as string)
    const line: Line = { claims: [], since: now, moved: undefined }
    this.#lines.set(text, line)
    return line
  }
}
