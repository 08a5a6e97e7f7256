import { mapWatch, type PeerId } from '@mosaik/core'
import type { ClockReadings } from '../logic/ticks.ts'
import { wallTime } from './lease-keeper.ts'
import type { MemberCopy } from '../local-copy.ts'
import { otherElectors, sendNote, type TimeNote } from './time-notes.ts'

/** Time after which a reading of another member's clock is discarded, ms. */
const READING_MS = 30_000
/** Time for which a collection counts as shared after its last other member has left, ms. It covers a slow shutdown. */
const SHARED_MS = 600_000

/** Another member's wall time at some moment between two monotonic times of this member. */
interface Reading {
  readonly wall: number
  readonly askedAt: number
  readonly answeredAt: number
}

/** Asks the other members for their wall times, and responds to their requests. */
export class WallClocks implements ClockReadings {
  readonly #replica: MemberCopy<unknown>
  readonly #readings = new Map<PeerId, Reading>()
  #others: readonly PeerId[] = []
  #aloneSince = -Infinity
  askedAt: number = -Infinity

  constructor(replica: MemberCopy<unknown>) {
    this.#replica = replica
    mapWatch(replica.group.members, () => otherElectors(replica)).listen((others) => {
      if (this.#others.length > 0) this.#aloneSince = replica.clock.monotonic()
      this.#others = others
      this.askedAt = -Infinity
    })
  }

  get isShared(): boolean {
    return this.hasOthers || this.#replica.clock.monotonic() - this.#aloneSince < SHARED_MS
  }

  get hasOthers(): boolean {
    return this.#others.length > 0
  }

  get hasReading(): boolean {
    return this.#readings.size > 0
  }

  get isComplete(): boolean {
    return this.#replica.group.bonds.value.every(({ peerId }) => this.#readings.has(peerId) || !this.#others.includes(peerId))
  }

  clear(): void {
    this.#readings.clear()
    this.askedAt = -Infinity
  }

  ask(): void {
    const now = this.#replica.clock.monotonic()
    this.askedAt = now
    for (const [peer, { askedAt }] of this.#readings) if (now - askedAt > READING_MS) this.#readings.delete(peer)
    sendNote(this.#replica, this.#others, { type: 'ask-clock', askedAt: Math.floor(now) })
  }

  receive(peer: PeerId, note: TimeNote): void {
    if (note.type === 'ask-clock') sendNote(this.#replica, [peer], { type: 'clock', askedAt: note.askedAt, wall: this.own() })
    else if (note.type === 'clock' && this.#others.includes(peer))
      this.#readings.set(peer, { wall: note.wall, askedAt: note.askedAt, answeredAt: this.#replica.clock.monotonic() })
  }

  own(): number {
    return wallTime(this.#replica.clock)
  }

  earliest(): number {
    return Math.min(...this.#times('answeredAt'))
  }

  latest(): number {
    const times = this.#times('askedAt').sort((a, b) => b - a)
    return 1 + (times[times.length > 2 ? 1 : 0] as number)
  }

  #times(readAt: 'askedAt' | 'answeredAt'): number[] {
    const now = this.#replica.clock.monotonic()
    return [this.own(), ...this.#readings.values().map((reading) => reading.wall + now - reading[readAt])]
  }
}
