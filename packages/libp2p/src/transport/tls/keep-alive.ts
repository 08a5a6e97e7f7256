import type { Clock } from '@mosaik/core'
import { toNextTick } from '../../timers.ts'

/** Interval at which a quiet connection is looked at, ms. */
const QUIET_MS = 1000
/** Shortest interval, ms. All intervals divide `QUIET_MS`, so that connections share their timers. */
const BUSY_MS = QUIET_MS / 64
/** Reads and writes in one interval from which it is halved, and below which it is doubled. */
const [MANY, FEW] = [16, 4]

/** How long a peer may be silent before it is asked for a sign of life: the time of several messages, so that asking adds little traffic. */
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
  /** Only the dialer watches a quiet connection: otherwise each answer would cause the next question. */
  readonly isDialer: boolean
  /** Asks the peer's process for a sign of life. */
  readonly ask: () => void
  /** A busy connection has stalled. Called once for each silence. */
  readonly onStalled: () => void
  /** Called each second from 2 s of silence on. */
  readonly onSilent: () => void
}

/**
 * Notices when a peer falls silent, the sooner the busier the connection is, and asks it for a sign of life. That also repairs a lost packet: TCP
 * repeats it as soon as a later one arrives, and otherwise only after 200 ms. Costs nothing while nothing is sent.
 */
export class KeepAlive {
  readonly #init: KeepAliveInit
  #interval = QUIET_MS
  /** Reads and writes in this interval. */
  #traffic = 0
  #hasReceived = false
  /** Something was sent since the peer was last heard. */
  #isWaiting = false
  /** Sum of the waits without a word, ms. Not by the clock: the time for which this process was busy does not count. */
  #silence = 0
  #isStalled = false
  #cancel: (() => void) | undefined
  #stopped = false

  constructor(init: KeepAliveInit) {
    this.#init = init
  }

  /** The peer was asked, and has not been heard since. */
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
    this.#hasReceived = true // a part of an interval is not silence
    this.#arm()
  }

  /** The interval; in a silence as long again as it has lasted. */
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
