import type { Clock, PeerId } from '@mosaik/core'

/** Number of beats between two runs of an idle (quiescent) callback. A beat is one firing of the shared timer. */
const QUIESCENT_BEATS = 32
/**
 * Number of timer firings for which a peer must be silent to count as late. The callback of an idle group normally
 * skips most firings. While any peer is late, every callback runs on every firing.
 */
const LATE_BEATS = 5
/**
 * Number of active (not idle) callbacks from which ticks take a noticeable share of the node's time. The ticker then
 * passes `isCrowded` as true to each callback, which asks it to do less work.
 */
const CROWDED = 32

/**
 * A periodic callback. `now` is the monotonic time. `heard` maps each linked (bonded) peer to the ms since its last
 * contact; all callbacks share that map. `isCrowded` is true when many callbacks are active, and asks each to do less
 * work.
 *
 * A callback returns true when it is idle. It then runs only on every 32nd firing of the timer, and is called
 * quiescent. It returns to the full rate when `wake` is called or a peer has been silent for too long.
 */
export type TickCallback = (now: number, heard: ReadonlyMap<PeerId, number>, isCrowded: boolean) => boolean | void

export interface TickerInit {
  readonly clock: Clock
  readonly heard: () => ReadonlyMap<PeerId, number>
  /** Called when a callback throws, which is a bug. The other callbacks still run. */
  readonly onError: (error: unknown) => void
}

export interface TickHandle {
  /** Makes a callback that has gone idle run at its full rate again. */
  wake(): void
  cancel(): void
}

interface Entry {
  readonly tick: TickCallback
  /**
   * The set that currently holds this entry. It is `Interval.awake` while the callback runs at its full rate, and one
   * of the `Interval.quiescent` sets while the callback is idle. Undefined once the entry is cancelled.
   */
  set: Set<Entry> | undefined
}

interface Interval {
  readonly awake: Set<Entry>
  /** The idle callbacks, spread over `QUIESCENT_BEATS` sets. Each firing of the timer runs the next set in turn. */
  readonly quiescent: readonly Set<Entry>[]
  beats: number
  cancel: () => void
}

/** Drives the ticks of all groups of a node, with one timer per distinct interval however many groups there are. */
export class Ticker {
  readonly #init: TickerInit
  readonly #intervals = new Map<number, Interval>()
  /**
   * Round-robin counter that assigns each idle callback to one of the timer's firings, so that the idle callbacks do
   * not all run together.
   */
  #spread = 0

  constructor(init: TickerInit) {
    this.#init = init
  }

  /**
   * Calls `tick` every `ms` until the returned handle is cancelled. A callback that is idle (quiescent) is called less
   * often. All callbacks with the same `ms` run together, so the first call may come sooner than `ms`.
   */
  every(ms: number, tick: TickCallback): TickHandle {
    let interval = this.#intervals.get(ms)
    if (interval === undefined) {
      interval = {
        awake: new Set(),
        quiescent: Array.from({ length: QUIESCENT_BEATS }, () => new Set<Entry>()),
        beats: 0,
        cancel: () => {},
      }
      this.#intervals.set(ms, interval)
      this.#schedule(ms, interval)
    }
    const { awake, quiescent } = interval
    const entry: Entry = { tick, set: undefined }
    move(entry, awake)
    return {
      wake: () => {
        if (entry.set !== undefined && entry.set !== awake) move(entry, awake)
      },
      cancel: () => {
        if (entry.set === undefined) return
        move(entry, undefined)
        if (awake.size > 0 || quiescent.some(({ size }) => size > 0)) return
        interval.cancel()
        this.#intervals.delete(ms)
      },
    }
  }

  #schedule(ms: number, interval: Interval): void {
    interval.cancel = this.#init.clock.after(ms, () => {
      this.#schedule(ms, interval)
      this.#beat(ms, interval)
    })
  }

  #beat(ms: number, interval: Interval): void {
    const { awake, quiescent } = interval
    const beat = interval.beats++ % QUIESCENT_BEATS
    const now = this.#init.clock.monotonic()
    const heard = this.#init.heard()
    const isAnyLate = heard.values().some((ago) => ago >= LATE_BEATS * ms)
    const isCrowded = awake.size >= CROWDED
    for (const entry of awake) {
      // Idle callbacks are spread over the `QUIESCENT_BEATS` sets in `quiescent`, and each firing of the timer runs one
      // set. Choose the set that this callback joins if it becomes idle now. Never choose the current firing's set: the
      // next loop runs that set, so the callback would run twice.
      const next = (beat + 1 + (this.#spread++ % (QUIESCENT_BEATS - 1))) % QUIESCENT_BEATS
      if (this.#call(entry, now, heard, isCrowded) && entry.set === awake) move(entry, quiescent[next])
    }
    for (const entries of isAnyLate ? quiescent : [quiescent[beat] as Set<Entry>]) {
      for (const entry of entries) if (!this.#call(entry, now, heard) && entry.set === entries) move(entry, awake)
    }
  }

  #call({ tick }: Entry, now: number, heard: ReadonlyMap<PeerId, number>, isCrowded = false): boolean {
    try {
      return tick(now, heard, isCrowded) === true
    } catch (error) {
      this.#init.onError(error)
      return false
    }
  }
}

function move(entry: Entry, set: Set<Entry> | undefined): void {
  entry.set?.delete(entry)
  entry.set = set
  set?.add(entry)
}
