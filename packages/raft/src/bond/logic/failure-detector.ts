/** A heartbeat that nobody has answered yet. */
interface Sent {
  readonly sequence: number
  readonly at: number
}

/** Unanswered heartbeats whose time of sending is kept. The answer to a later one counts as an answer to the newest of these. */
const MAX_UNANSWERED = 64
/** Bytes after which the sender adds a heartbeat, and which the receiver accepts in place of an answer. */
const STRIDE_BYTES = 16 * 1024

/**
 * Counts heartbeats and how long the other side has not answered. Silence is counted tick by tick, each for at most
 * twice the time it was meant to take, so that time in which this process stood still is not held against the peer.
 *
 * On a narrow link, heartbeats queue behind data. The sender of the data therefore spreads heartbeats through it, which are answered as the data
 * arrives. The receiver counts the data itself as an answer. That does not hide a one-way failure: the side that receives nothing ends the bond.
 */
export class BondFailureDetector {
  #sequence = 0
  #acked = 0
  #received = 0
  #unanswered: Sent[] = []
  #lastTick: number
  #ms = 0
  /** Bytes sent since the last heartbeat. */
  #sentBytes = 0
  /** Bytes received since the silence began. */
  #receivedBytes = 0

  constructor(now: number) {
    this.#lastTick = now
  }

  /** How long nothing was answered, ms. */
  get ms(): number {
    return this.#ms
  }

  /** The next heartbeat to send. */
  next(now: number): { readonly sequence: number; readonly ack: number } {
    this.#sequence += 1
    this.#sentBytes = 0
    if (this.#unanswered.length < MAX_UNANSWERED) this.#unanswered.push({ sequence: this.#sequence, at: now })
    return { sequence: this.#sequence, ack: this.#received }
  }

  /**
   * A heartbeat has come. Answers when the newest one that it acknowledges was sent, or undefined when it acknowledges
   * nothing new. `impossible`: it acknowledges what was never sent, or comes twice.
   */
  received({ sequence, ack }: { readonly sequence: number; readonly ack: number }): number | undefined | 'impossible' {
    if (ack > this.#sequence || ack < this.#acked || sequence <= this.#received) return 'impossible'
    this.#received = sequence
    if (ack === this.#acked) return undefined
    this.#acked = ack
    this.#reset()
    let at: number | undefined
    while ((this.#unanswered[0]?.sequence ?? Number.POSITIVE_INFINITY) <= ack) at = this.#unanswered.shift()?.at
    return at
  }

  /** Counts outgoing bytes. Returns whether a heartbeat should follow them. */
  sentData(bytes: number): boolean {
    this.#sentBytes += bytes
    return this.#sentBytes >= STRIDE_BYTES
  }

  /** Counts incoming bytes. */
  receivedData(bytes: number): void {
    this.#receivedBytes += bytes
    if (this.#receivedBytes >= STRIDE_BYTES) this.#reset()
  }

  /** `expected` ms were meant to pass since the last tick. */
  tick(now: number, expected: number): void {
    this.#ms += Math.min(now - this.#lastTick, 2 * expected)
    this.#lastTick = now
  }

  /** Begins anew: the peer has shown in another way that it is there. */
  restart(now: number): void {
    this.#reset()
    this.#lastTick = now
  }

  #reset(): void {
    this.#ms = 0
    this.#receivedBytes = 0
  }
}
