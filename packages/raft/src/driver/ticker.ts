import type { Clock, PeerId } from '@mosaik/core'

/** An idle (quiescent) callback runs only once in this many beats. A beat is one firing of the shared timer. */
const QUIESCENT_BEATS = 32
/**
 * A peer counts as late if it has been silent for this many beats (firings of the timer). While any peer is late, even
 * idle callbacks run on every beat.
 */
const LATE_BEATS = 5
/**
 * With this many active callbacks, ticks take a noticeable share of the node's time. Each callback then receives
 * `isCrowded`, which asks it to do less work.
 */
const CROWDED = 32

/**
 * A periodic callback. `now` is the monotonic time, and `heard` maps each bonded peer to the ms since its last contact;
 * all callbacks share that map. `isCrowded` is true when many callbacks are active, so that each should do less.
 *
 * A callback returns true when it is idle. It then becomes quiescent: it runs only on every 32nd firing of the timer,
 * until `wake` is called or a peer has been silent for too long.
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
  /** The set that holds this entry: `awake` or one of `quiescent`. Undefined once the entry is cancelled. */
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
   * Spreads the idle callbacks over the timer's firings, so that they do not all run together. It is a round-robin
   * counter.
   */
  #spread = 0

  constructor(init: TickerInit) {
    this.#init = init
  }

  /**
   * Calls `tick` every `ms` until it is cancelled, or less often while it is quiescent. The first call comes within
   * `ms`, together with the other callbacks of that interval.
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
      // If this callback becomes idle, it will run on only one firing of the timer in each cycle. Choose that firing
      // now. Avoid the current one, because the loop below would run the callback a second time.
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
