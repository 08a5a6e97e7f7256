import type { TraderInstruction } from '../market/types.ts'
import type { TraderStanding } from './protocol.ts'

/** The orders and cancels that the market has not yet acknowledged, kept in order so that they can be resent. */
export class SendWindow {
  #waiting: TraderInstruction[] = []
  readonly #size: number
  readonly #onSkip: (instruction: TraderInstruction) => void
  /**
   * Two counts of the instructions that have been sent but not acknowledged:
   * - `#sent` counts those sent in the current pass over the queue. `rewind()` resets it to 0, so that they are all
   *   sent again.
   * - `#sentOnce` counts those that have been sent at least once. `rewind()` does not change it.
   */
  #sent = 0
  #sentOnce = 0
  /**
   * The market's latest report on each trader, by name. `expected` is the next sequence number, and `rejected` counts
   * the trader's rejected instructions. `rejectedBefore` is that count from before this process sent anything.
   */
  readonly #traders = new Map<string, { expected: number; rejected: number; readonly rejectedBefore: number }>()
  /**
   * Traders whose queued instructions cannot be sent yet, because this process does not know which sequence number the
   * market expects next from them. `isAsked` is true once the process has asked the leader for that number. `rewind()`
   * clears the flag, so that the request is repeated.
   */
  readonly #unknown = new Map<string, { isAsked: boolean }>()
  /** Number of instructions that were sent again. */
  repeated = 0
  acknowledged = 0
  /**
   * Number of instructions that this process skipped without ever sending them. The market had already processed an
   * instruction with the same trader and sequence number.
   */
  takenBefore = 0

  /** `onSkip` gets each instruction that counts in `takenBefore`. */
  constructor(size: number, onSkip: (instruction: TraderInstruction) => void = () => {}) {
    this.#size = size
    this.#onSkip = onSkip
  }

  get waiting(): number {
    return this.#waiting.length
  }

  get room(): number {
    return this.#size - this.#waiting.length
  }

  /**
   * Number of instructions that the market has rejected since this process started sending. It is the total for all
   * traders of this process.
   */
  get rejected(): number {
    return this.#traders.values().reduce((sum, { rejected, rejectedBefore }) => sum + rejected - rejectedBefore, 0)
  }

  /** Adds an instruction. The caller must check `room` first. */
  add(instruction: TraderInstruction): void {
    const { trader, sequence } = instruction
    const known = this.#traders.get(trader)
    if (known !== undefined && sequence < known.expected) this.#skip(instruction)
    else this.#waiting.push(instruction)
    if (known === undefined && !this.#unknown.has(trader)) this.#unknown.set(trader, { isAsked: false })
  }

  /**
   * Returns up to `most` traders to ask the leader about, and marks them as asked. For these traders, this process does
   * not know yet which sequence number the market expects next. Their instructions are held back until it does.
   */
  asks(most: number): readonly string[] {
    const asks = this.#unknown.entries().filter(([, { isAsked }]) => !isAsked).take(most) // prettier-ignore
    return Array.from(asks, ([trader, unknown]) => {
      unknown.isAsked = true
      return trader
    })
  }

  /**
   * Returns up to `most` instructions to send next. An instruction can be sent only once this process knows which
   * sequence number the market expects next from its trader. The result ends before the first instruction for which
   * that is not known yet.
   */
  next(most: number): readonly TraderInstruction[] {
    let batch = this.#waiting.slice(this.#sent, this.#sent + most)
    const stop = this.#unknown.size === 0 ? -1 : batch.findIndex(({ trader }) => this.#unknown.has(trader))
    if (stop !== -1) batch = batch.slice(0, stop)
    const sent = this.#sent + batch.length
    this.repeated += Math.max(0, Math.min(this.#sentOnce, sent) - this.#sent)
    this.#sent = sent
    this.#sentOnce = Math.max(this.#sentOnce, sent)
    return batch
  }

  /**
   * Removes the acknowledged instructions: those below their trader's next expected sequence number. Returns how many
   * were removed.
   */
  acknowledge(standings: Iterable<TraderStanding>): number {
    for (const { trader, expected, rejected } of standings) this.#learn(trader, expected, rejected)
    const isTaken = ({ trader, sequence }: TraderInstruction): boolean => sequence < (this.#traders.get(trader)?.expected ?? 0)
    const left = (count: number): number => count - this.#waiting.slice(0, count).filter(isTaken).length
    const [sent, sentOnce] = [left(this.#sent), left(this.#sentOnce)]
    const before = this.#waiting.length
    for (const unsent of this.#waiting.slice(this.#sentOnce)) if (isTaken(unsent)) this.#skip(unsent)
    this.#waiting = this.#waiting.filter((instruction) => !isTaken(instruction))
    const taken = before - this.#waiting.length
    this.acknowledged += this.#sentOnce - sentOnce
    this.#sent = sent
    this.#sentOnce = sentOnce
    return taken
  }

  /**
   * Prepares to resend everything that the market has not answered. That covers all unacknowledged instructions (orders
   * and cancels), and all unanswered requests for a trader's next sequence number.
   */
  rewind(): void {
    this.#sent = 0
    for (const unknown of this.#unknown.values()) unknown.isAsked = false
  }

  #skip(instruction: TraderInstruction): void {
    this.takenBefore++
    this.#onSkip(instruction)
  }

  #learn(trader: string, expected: number, rejected: number): void {
    this.#unknown.delete(trader)
    const known = this.#traders.getOrInsert(trader, { expected, rejected, rejectedBefore: rejected })
    known.expected = Math.max(known.expected, expected)
    known.rejected = Math.max(known.rejected, rejected)
  }
}
