import type { Clock } from '@mosaik/core'
import { toNextTick } from '../../timers.ts'

/** Interval at which a quiet connection is checked, ms. */
const QUIET_MS = 1000
/**
 * Shortest interval at which a busy connection is checked for silence, ms.
 *
 * A connection's interval is halved or doubled according to its traffic, between this value and `QUIET_MS`. Every
 * interval therefore divides `QUIET_MS` evenly, which lets the timers of different connections fire together.
 */
const BUSY_MS = QUIET_MS / 64
/**
 * Thresholds for adapting how often a connection is checked for silence. They count the reads and writes in one check
 * interval. With at least `MANY`, the interval is halved. With fewer than `FEW`, it is doubled.
 */
const [MANY, FEW] = [16, 4]

/**
 * Returns the next interval between keep-alive checks, ms. `traffic` is the number of reads and writes in the last
 * interval.
 *
 * The interval is doubled if there was little traffic, and halved if there was much. The aim is an interval that
 * normally contains several messages. A check pings the peer only if the whole interval was silent. With such an
 * interval, an ordinary gap between two messages triggers no ping, so pings add little traffic.
 */
function nextInterval(interval: number, traffic: number): number {
  if (traffic < FEW) return Math.min(QUIET_MS, interval * 2)
  return traffic < MANY || interval <= BUSY_MS ? interval : nextInterval(interval / 2, traffic / 2)
}

/** Silence after which a busy connection counts as stalled, ms. */
const STALLED_MS = 250
/** Time without any data from the peer after which the network path is suspected to be dead, ms. */
const SILENT_MS = 2000

export interface KeepAliveInit {
  readonly clock: Pick<Clock, 'after' | 'monotonic'>
  /**
   * True on the side that dialled the connection. On a connection with little traffic, only this side sends pings.
   *
   * The dialer sends a ping when it has sent data and heard nothing back. If both sides did that, the pings would never
   * stop:
   * 1. A pings B, and B replies.
   * 2. B's reply is data that gets no answer, so B pings A.
   * 3. A's reply gets no answer either, so A pings B again.
   */
  readonly isDialer: boolean
  /** Pings the peer's process. */
  readonly ask: () => void
  /** Called when a busy connection has stalled, once per period of silence. */
  readonly onStalled: () => void
  /** Called every second once the peer has been silent for 2 s. */
  readonly onSilent: () => void
}

/**
 * Pings a peer that has fallen silent. The more traffic the connection had before the silence, the sooner the ping is
 * sent. An idle connection, on which nothing is sent, needs no timer.
 *
 * A ping also speeds up recovery from packet loss. TCP retransmits a lost packet as soon as a later packet, such as the
 * ping, reaches the peer. Without a later packet, TCP waits 200 ms.
 */
export class KeepAlive {
  readonly #init: KeepAliveInit
  #interval = QUIET_MS
  /** Number of reads and writes since the last check. */
  #traffic = 0
  #hasReceived = false
  /** True if the dialer has sent data since it last received any. */
  #isWaiting = false
  /**
   * How long the peer has been silent, ms. The value adds up the scheduled timer delays instead of reading a clock, so
   * time during which this process was busy does not count against the peer.
   */
  #silence = 0
  #isStalled = false
  #cancel: (() => void) | undefined
  #stopped = false

  constructor(init: KeepAliveInit) {
    this.#init = init
  }

  /** True if the peer was pinged and nothing has been received since. */
  get isSilent(): boolean {
    return this.#silence > 0 && !this.#stopped
  }

  sent(): void {
    this.#isWaiting = this.#init.isDialer
    this.#count()
  }

  received(): void {
    if (this.#silence > 0) {
      this.#cancel?.()
      this.#cancel = undefined
    }
    this.#hasReceived = true
    this.#isWaiting = this.#isStalled = false
    this.#silence = 0
    this.#count()
  }

  stop(): void {
    this.#stopped = true
    this.#cancel?.()
  }

  #count(): void {
    this.#traffic++
    if (this.#cancel !== undefined) return
    // The timer is only starting now, so its first check comes after less than a full interval. Pretend that data has
    // arrived; otherwise that check could wrongly conclude that the peer is silent.
    this.#hasReceived = true
    this.#arm()
  }

  /**
   * Delay until the next keep-alive check, ms. It is normally `#interval`. Once the peer has been silent for longer
   * than that, the delay equals the length of the silence so far, so the checks become less and less frequent. The
   * delay is at most `QUIET_MS`.
   */
  get #wait(): number {
    return Math.min(QUIET_MS, Math.max(this.#interval, this.#silence))
  }

  #arm(): void {
    if (this.#stopped) return
    const { clock } = this.#init
    this.#cancel = clock.after(this.#silence > 0 ? this.#wait : toNextTick(clock.monotonic(), this.#interval), this.#tick)
  }

  readonly #tick = (): void => {
    if (!this.#hasReceived) return this.#onSilence()
    this.#interval = nextInterval(this.#interval, this.#traffic)
    this.#traffic = 0
    this.#hasReceived = false
    this.#cancel = undefined
    if (this.#isWaiting || this.#interval < QUIET_MS) this.#arm()
  }

  #onSilence(): void {
    const wasAsked = this.#silence > 0
    this.#silence += this.#wait
    this.#arm()
    if (this.#silence >= SILENT_MS) return this.#init.onSilent()
    this.#init.ask()
    if (!wasAsked || this.#silence < STALLED_MS || this.#isStalled) return
    this.#isStalled = true
    this.#init.onStalled()
  }
}
