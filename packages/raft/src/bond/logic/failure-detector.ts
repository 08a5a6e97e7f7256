/** A heartbeat that the peer has not acknowledged yet. */
interface Sent {
  readonly sequence: number
  readonly at: number
}

/**
 * Maximum number of unacknowledged heartbeats whose send time is stored. Any further heartbeat is treated as if it had
 * been sent at the newest stored time.
 */
const MAX_UNANSWERED = 64
/**
 * Amount of data that counts as one sign of life, in bytes. On a slow link, regular heartbeats would be delayed behind
 * large amounts of data, and a live peer would seem silent. To prevent that:
 * - The sender inserts an extra heartbeat each time it has sent this many bytes.
 * - The receiver treats the arrival of this many bytes as a sign of life from the sender.
 */
const STRIDE_BYTES = 16 * 1024

/**
 * Numbers the heartbeats of a bond (the link between two nodes), and measures how long the peer has been silent.
 *
 * Each time a timer fires, the elapsed time is added to the silence, but at most twice the timer's planned delay. A
 * timer that fires later than that means that this process was paused, which must not count against the peer.
 *
 * On a slow link, heartbeats would be delayed behind large amounts of data. So during a transfer, each side has another
 * way to tell that its peer is alive:
 * - The sender inserts extra heartbeats between the data, and gets an acknowledgement as each one arrives.
 * - The receiver counts the incoming data itself as a sign of life.
 *
 * A link that fails in only one direction is still detected, because the side that receives nothing ends the bond.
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
  /**
   * Bytes received from the peer since its last sign of life. Receiving enough bytes is itself a sign of life, even if
   * no heartbeat has arrived.
   */
  #receivedBytes = 0

  constructor(now: number) {
    this.#lastTick = now
  }

  /** Time for which the peer has been silent, in ms. */
  get ms(): number {
    return this.#ms
  }

  /** Returns the sequence number and acknowledgement for the next outgoing heartbeat. */
  next(now: number): { readonly sequence: number; readonly ack: number } {
    this.#sequence += 1
    this.#sentBytes = 0
    if (this.#unanswered.length < MAX_UNANSWERED) this.#unanswered.push({ sequence: this.#sequence, at: now })
    return { sequence: this.#sequence, ack: this.#received }
  }

  /**
   * Handles a heartbeat from the peer. Its `ack` field acknowledges this node's heartbeats up to that number. Returns:
   * - the time at which this node sent the newest heartbeat that is now acknowledged;
   * - undefined if nothing new is acknowledged;
   * - `impossible` if the peer's heartbeat is a duplicate, is out of order, or acknowledges a heartbeat that was never
   *   sent.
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

  /**
   * Counts outgoing data bytes. Returns true if an extra heartbeat is due, which happens after every `STRIDE_BYTES` of
   * data.
   */
  sentData(bytes: number): boolean {
    this.#sentBytes += bytes
    return this.#sentBytes >= STRIDE_BYTES
  }

  /** Counts incoming bytes. */
  receivedData(bytes: number): void {
    this.#receivedBytes += bytes
    if (this.#receivedBytes >= STRIDE_BYTES) this.#reset()
  }

  /**
   * Advances the count of how long the peer has been silent, by the time since the last timer tick. `expected` is the
   * planned time between two ticks, in ms. A late tick adds at most twice that, so that a pause of this process is not
   * mistaken for silence of the peer.
   */
  tick(now: number, expected: number): void {
    this.#ms += Math.min(now - this.#lastTick, 2 * expected)
    this.#lastTick = now
  }

  /** Resets the peer's silence to zero. Called when something other than a heartbeat shows that the peer is alive. */
  restart(now: number): void {
    this.#reset()
    this.#lastTick = now
  }

  #reset(): void {
    this.#ms = 0
    this.#receivedBytes = 0
  }
}
