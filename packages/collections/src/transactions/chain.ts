/** Maximum number of one node's uncommitted transactions on one key. A conflict wastes all of them. */
const MAX_LENGTH = 64

/** The transactions of one node that write one key. */
export interface KeyWriters {
  /** Their number. */
  writers: number
  /** Number of them that have been sent, and await their outcome. */
  sent: number
}

/**
 * A *chain* is a run of one node's transactions on one key, each of which has read the uncommitted value of the one before it.
 * They are sent without waiting for each other. Each names the value that it has read, so the members refuse it unless that value
 * is stored by then.
 */
interface Chain {
  /** The log index at which the first transaction was ready to be sent. See `FairQueues.delay`. */
  readonly arrival: number
  /** Number of transactions that may still join while another node waits for the key. */
  room: number
  /** Whether a transaction of the chain has failed, so that the later ones probably will. */
  isBroken: boolean
}

/** A value that a transaction has sent, and on which the next one may run. Undefined stands for a removal. */
export interface Basis {
  readonly value: unknown
  readonly chain: Chain
}

/** A transaction that can be part of a chain: among the keys that it reads, it writes exactly one. */
export class ChainLink {
  /** That key, encoded by `keyText`. */
  readonly text: string
  readonly #writers: KeyWriters
  #ahead: ChainLink | undefined
  #behind: ChainLink | undefined
  #sent: Basis | undefined
  #wake: (() => void) | undefined

  /** `ahead` is the transaction directly before this one in the key's queue, if that is a link too. */
  constructor(text: string, writers: KeyWriters, ahead: ChainLink | undefined) {
    this.text = text
    this.#writers = writers
    this.#ahead = ahead
    if (ahead !== undefined) ahead.#behind = this
  }

  /** Returns the value on which this transaction may run now, if any. `isContested` says whether another node waits for the key. */
  basis(isContested: boolean): Basis | undefined {
    const sent = this.#ahead === undefined ? undefined : this.#ahead.#sent
    if (sent === undefined || sent.chain.isBroken || this.#writers.sent >= MAX_LENGTH) return undefined
    return isContested && sent.chain.room <= 0 ? undefined : sent
  }

  /** Resolves when the transaction ahead has been sent, or when `ready` resolves. */
  changed(ready: Promise<unknown>): Promise<void> {
    return new Promise((resolve) => void ready.then((this.#wake = () => resolve())))
  }

  /** Offers `value` to the transaction behind. Without a `basis`, a new chain begins. */
  sent(value: unknown, basis: Basis | undefined, arrival: number): void {
    // The last of the waiting transactions stays behind, so that its node keeps a place in the key's `FairQueues`.
    const chain = basis?.chain ?? { arrival, room: this.#writers.writers - 1, isBroken: false }
    chain.room--
    this.#sent = { value, chain }
    this.#writers.sent++
    if (this.#behind !== undefined) this.#behind.#wake?.()
  }

  /** Withdraws the offer of `sent`. */
  settled(isCommitted: boolean): void {
    if (this.#sent === undefined) return
    if (!isCommitted) this.#sent.chain.isBroken = true
    this.#sent = undefined
    this.#writers.sent--
  }

  leave(): void {
    this.#ahead = this.#behind = undefined
  }
}
