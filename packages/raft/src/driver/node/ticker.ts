import type { Clock, PeerId } from '@mosaik/core'

/** Number of beats between two runs of an idle (quiescent) callback. A beat is one firing of the shared timer. */
const QUIESCENT_BEATS = 32
/**
 * Number of timer firings after which a silent peer counts as late. While any peer is late, every group's tick callback
 * runs on every firing. That includes idle groups, which otherwise skip most firings.
 */
const LATE_BEATS = 5

/** A timer that is this late shows a stall of the event loop, ms. */
const STALL_MS = 50
const WINDOW_MS = 30_000
/** Numbers of stalls within the window: up to `calm` the loop is calm, and from `stalling` it keeps stalling. */
const STALLS = { calm: 2, stalling: 10 }
/**
 * Time after a period of stalling until the loop counts as calm again, ms. It doubles with each period, since the load may
 * come with the leadership, which would then circle.
 */
const DISTRUST_MS = { min: 600_000, max: 86_400_000 }

/** Judges a node's event loop by the lateness of its timers. */
class LoopWatch {
  /** The times at which the latest stalls ended. */
  readonly #stalls: number[] = []
  #distrust = 0
  #distrustedUntil = -Infinity
  #now = 0
  #lastStallMs = 0

  get isStalling(): boolean {
    return this.#stalls.length >= STALLS.stalling
  }

  get isCalm(): boolean {
    return this.#stalls.length <= STALLS.calm && this.#now >= this.#distrustedUntil
  }

  /** Returns the length of the last stall in ms, or 0 if it ended before `since`. */
  stallSince(since: number): number {
    return (this.#stalls.at(-1) ?? -Infinity) >= since ? this.#lastStallMs : 0
  }

  /** Notes that a timer that was `due` has fired. Several timers may report the same stall. */
  fired(due: number, now: number): void {
    const stalls = this.#stalls
    this.#now = now
    const late = now - Math.max(due, stalls.at(-1) ?? due)
    if (late >= STALL_MS) {
      stalls.push(now)
      this.#lastStallMs = late
    }
    while (stalls.length > STALLS.stalling || now - (stalls[0] ?? now) > WINDOW_MS) stalls.shift()
    if (!this.isStalling) return
    if (now >= this.#distrustedUntil) this.#distrust = Math.min(Math.max(2 * this.#distrust, DISTRUST_MS.min), DISTRUST_MS.max)
    this.#distrustedUntil = now + this.#distrust
  }
}

/**
 * A callback that a shared timer runs periodically. Its arguments are:
 * - `now`: the monotonic time.
 * - `heard`: for each connected peer, the ms since this node last heard from it. All callbacks get the same map.
 *
 * A callback returns true to say that it is idle (quiescent). It then runs only on every 32nd firing of the timer. It
 * runs at the full rate again when `wake` is called, or when a peer has been silent for too long.
 */
export type TickCallback = (now: number, heard: ReadonlyMap<PeerId, number>) => boolean | void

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
  /**
   * The callbacks of idle groups, which run less often than the others. They are spread over `QUIESCENT_BEATS` sets.
   * Each firing of the timer runs only one set, and the sets take turns.
   */
  readonly quiescent: readonly Set<Entry>[]
  beats: number
  /** Monotonic time of the next beat. */
  due: number
  cancel: () => void
}

/** Drives the ticks of all groups of a node, with one timer per distinct interval however many groups there are. */
export class Ticker {
  readonly loop: LoopWatch = new LoopWatch()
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
        due: 0,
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

  /** Returns for how many ms, at least, the event loop is blocked now or was blocked in the last second. */
  blocked(): number {
    const now = this.#init.clock.monotonic()
    return Math.max(this.loop.stallSince(now - 1_000), ...this.#intervals.values().map(({ due }) => now - due))
  }

  /** See `TickCallback`. */
  heard(): ReadonlyMap<PeerId, number> {
    return this.#init.heard()
  }

  #schedule(ms: number, interval: Interval): void {
    const { clock } = this.#init
    interval.due = clock.monotonic() + ms
    interval.cancel = clock.after(ms, () => {
      this.loop.fired(interval.due, clock.monotonic())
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
    for (const entry of awake) {
      // Choose the set of idle callbacks that this callback joins if it becomes idle now. There are `QUIESCENT_BEATS`
      // such sets (`quiescent`). Each firing of the timer runs one of them, so an idle callback runs only once in that
      // many firings.
      //
      // Never choose the set of the current firing. The loop after this one runs that set, so the callback would run
      // twice in this firing.
      const next = (beat + 1 + (this.#spread++ % (QUIESCENT_BEATS - 1))) % QUIESCENT_BEATS
      if (this.#call(entry, now, heard) && entry.set === awake) move(entry, quiescent[next])
    }
    for (const entries of isAnyLate ? quiescent : [quiescent[beat] as Set<Entry>]) {
      for (const entry of entries) if (!this.#call(entry, now, heard) && entry.set === entries) move(entry, awake)
    }
  }

  #call({ tick }: Entry, now: number, heard: ReadonlyMap<PeerId, number>): boolean {
    try {
      return tick(now, heard) === true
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
