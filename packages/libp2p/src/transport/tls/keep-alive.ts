import type { Clock } from '@mosaik/core'
import { toNextTick } from '../../timers.ts'

/** Interval at which a quiet connection is checked, ms. */
const QUIET_MS = 1000
/**
 * Shortest interval at which a busy connection is checked for silence, ms. Every possible interval is a divisor of
 * `QUIET_MS`, so that the timers of different connections fire together.
 */
const BUSY_MS = QUIET_MS / 64
/**
 * Traffic thresholds, in reads and writes per check interval. The interval is halved after at least `MANY` reads and
 * writes, and doubled after fewer than `FEW`.
 */
const [MANY, FEW] = [16, 4]

/**
 * Returns the next check interval, ms. `traffic` is the number of reads and writes in the last interval. The peer is
 * pinged after one interval of silence. The interval therefore spans several messages, so that pings add little
 * traffic.
 */
function nextInterval(interval: number, traffic: number): number {
  if (traffic < FEW) return Math.min(QUIET_MS, interval * 2)
  return traffic < MANY || interval <= BUSY_MS ? interval : nextInterval(interval / 2, traffic / 2)
}

/** Silence after which a busy connection counts as stalled, ms. */
const STALLED_MS = 250
/** Silence after which the path may be dead, ms. */
const SILENT_MS = 2000

export interface KeepAliveInit {
  readonly clock: Pick<Clock, 'after' | 'monotonic'>
  /**
   * True on the side that dialled. On a connection with little traffic, only the dialer sends pings. If both sides sent
   * pings, each reply would trigger another ping.
   */
  readonly isDialer: boolean
  /** Pings the peer's process. */
  readonly ask: () => void
  /** Called when a busy connection has stalled, once per period of silence. */
  readonly onStalled: () => void
  /** Called every second once the silence has lasted 2 s. */
  readonly onSilent: () => void
}

/**
 * Pings a peer that has fallen silent. The busier the connection, the sooner the ping is sent. A ping also speeds up
 * recovery from packet loss: TCP retransmits a lost packet as soon as a later packet arrives, but otherwise only after
 * 200 ms. No timer runs while nothing is sent.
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
   * Duration of the current silence, ms. It is the sum of the timer delays, so that time in which this process was busy
   * does not count.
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
    // The timer is starting, and its first check comes after less than a full interval. Pretend that data has arrived,
    // so that this check does not find the peer silent.
    this.#hasReceived = true
    this.#arm()
  }

  /**
   * Delay until the next check, ms. Normally it is the check interval. During a silence it grows to the length of the
   * silence so far, up to `QUIET_MS`.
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
