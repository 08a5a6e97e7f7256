import type { Clock, PeerId } from '@mosaik/core'

/** A resting tick is called at every so many beats. */
const QUIESCENT_BEATS = 32
/** A peer that was heard so many beats ago is late, and nobody rests. */
const LATE_BEATS = 5

/**
 * `now` by the monotonic clock; `heard`: how many ms ago each bonded peer was there, the same map for all. True: it may rest, which means that it is called
 * at every 32nd beat, until it is woken or a peer is late.
 */
export type TickCallback = (now: number, heard: ReadonlyMap<PeerId, number>) => boolean | void

export interface TickerInit {
  readonly clock: Clock
  readonly heard: () => ReadonlyMap<PeerId, number>
  /** A tick threw: a fault of ours, and the others go on. */
  readonly onError: (error: unknown) => void
}

export interface TickHandle {
  /** Called at every beat again. */
  wake(): void
  cancel(): void
}

interface Entry {
  readonly tick: TickCallback
  /** The set that it is in; undefined once it is cancelled. */
  set: Set<Entry> | undefined
}

interface Interval {
  readonly awake: Set<Entry>
  /** By the beat at which they are called. */
  readonly quiescent: readonly Set<Entry>[]
  beats: number
  cancel: () => void
}

/** The time of all groups of a node: one timer for each interval that any of them has, however many they are. */
export class Ticker {
  readonly #init: TickerInit
  readonly #intervals = new Map<number, Interval>()
  /** Spreads those that rest over the beats. */
  #spread = 0

  constructor(init: TickerInit) {
    this.#init = init
  }

  /** Calls `tick` every `ms` until it is cancelled, unless it rests; the first time within `ms`, together with the others. */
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
    for (const entry of awake) {
      // To one of the other beats, since this one is not over.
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
