import type { Clock, PeerId } from '@mosaik/core'

/** A resting tick is called at every so many beats. */
const REST_BEATS = 32
/** A peer that was heard so many beats ago is late, and nobody rests. */
const LATE_BEATS = 5

/**
 * `now` by the monotonic clock; `heard`: how many ms ago each bonded peer was there, the same map for all. True: it may rest, which means that it is called
 * at every 32nd beat, until it is woken or a peer is late.
 */
export type Tick = (now: number, heard: ReadonlyMap<PeerId, number>) => boolean | void

export interface TickerInit {
  readonly clock: Clock
  readonly heard: () => ReadonlyMap<PeerId, number>
  /** A tick threw: a fault of ours, and the others go on. */
  readonly onFault: (error: unknown) => void
}

export interface Ticking {
  /** Called at every beat again. */
  wake(): void
  cancel(): void
}

interface Entry {
  readonly tick: Tick
  /** The set that it is in; undefined once it is cancelled. */
  place: Set<Entry> | undefined
}

interface Pace {
  readonly awake: Set<Entry>
  /** By the beat at which they are called. */
  readonly resting: readonly Set<Entry>[]
  beats: number
  cancel: () => void
}

/** The time of all groups of a node: one timer for each interval that any of them has, however many they are. */
export class Ticker {
  readonly #init: TickerInit
  readonly #paces = new Map<number, Pace>()
  /** Spreads those that rest over the beats. */
  #rested = 0

  constructor(init: TickerInit) {
    this.#init = init
  }

  /** Calls `tick` every `ms` until it is cancelled, unless it rests; the first time within `ms`, together with the others. */
  every(ms: number, tick: Tick): Ticking {
    let pace = this.#paces.get(ms)
    if (pace === undefined) {
      pace = { awake: new Set(), resting: Array.from({ length: REST_BEATS }, () => new Set<Entry>()), beats: 0, cancel: () => {} }
      this.#paces.set(ms, pace)
      this.#schedule(ms, pace)
    }
    const { awake, resting } = pace
    const entry: Entry = { tick, place: undefined }
    move(entry, awake)
    return {
      wake: () => {
        if (entry.place !== undefined && entry.place !== awake) move(entry, awake)
      },
      cancel: () => {
        if (entry.place === undefined) return
        move(entry, undefined)
        if (awake.size > 0 || resting.some(({ size }) => size > 0)) return
        pace.cancel()
        this.#paces.delete(ms)
      },
    }
  }

  #schedule(ms: number, pace: Pace): void {
    pace.cancel = this.#init.clock.after(ms, () => {
      this.#schedule(ms, pace)
      this.#beat(ms, pace)
    })
  }

  #beat(ms: number, pace: Pace): void {
    const { awake, resting } = pace
    const beat = pace.beats++ % REST_BEATS
    const now = this.#init.clock.monotonic()
    const heard = this.#init.heard()
    const isAnyLate = heard.values().some((ago) => ago >= LATE_BEATS * ms)
    for (const entry of awake) {
      // To one of the other beats, since this one is not over.
      const next = (beat + 1 + (this.#rested++ % (REST_BEATS - 1))) % REST_BEATS
      if (this.#call(entry, now, heard) && entry.place === awake) move(entry, resting[next])
    }
    for (const entries of isAnyLate ? resting : [resting[beat] as Set<Entry>]) {
      for (const entry of entries) if (!this.#call(entry, now, heard) && entry.place === entries) move(entry, awake)
    }
  }

  #call({ tick }: Entry, now: number, heard: ReadonlyMap<PeerId, number>): boolean {
    try {
      return tick(now, heard) === true
    } catch (error) {
      this.#init.onFault(error)
      return false
    }
  }
}

function move(entry: Entry, place: Set<Entry> | undefined): void {
  entry.place?.delete(entry)
  entry.place = place
  place?.add(entry)
}
