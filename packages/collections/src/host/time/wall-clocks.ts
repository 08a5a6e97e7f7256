import { mapWatch, type PeerId } from '@mosaik/core'
import { wallTime } from './lease-keeper.ts'
import type { CollectionReplica } from '../replica.ts'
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

/** A leader's readings of the wall clocks of the other members, except observers. */
export class WallClocks {
  readonly #replica: CollectionReplica<unknown>
  readonly #readings = new Map<PeerId, Reading>()
  #others: readonly PeerId[] = []
  #aloneSince = -Infinity
  /** Monotonic time of the latest request. */
  askedAt: number = -Infinity

  constructor(replica: CollectionReplica<unknown>) {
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

  /** Whether every connected member has responded. */
  get isComplete(): boolean {
    return this.#replica.group.bonds.value.every(({ peerId }) => this.#readings.has(peerId) || !this.#others.includes(peerId))
  }

  clear(): void {
    this.#readings.clear()
    this.askedAt = -Infinity
  }

  /** Asks for the clocks, unless that was done in the last `interval` ms. */
  ask(interval: number): void {
    const now = this.#replica.clock.monotonic()
    if (now - this.askedAt < interval) return
    this.askedAt = now
    for (const [peer, { askedAt }] of this.#readings) if (now - askedAt > READING_MS) this.#readings.delete(peer)
    sendNote(this.#replica, this.#others, { type: 'ask-clock', askedAt: Math.floor(now) })
  }

  receive(peer: PeerId, note: TimeNote): void {
    const { clock } = this.#replica
    if (note.type === 'ask-clock') sendNote(this.#replica, [peer], { type: 'clock', askedAt: note.askedAt, wall: wallTime(clock) })
    else if (note.type === 'clock' && this.#others.includes(peer))
      this.#readings.set(peer, { wall: note.wall, askedAt: note.askedAt, answeredAt: clock.monotonic() })
  }

  /** Returns a wall time that is not after the true one, as long as any clock is right. */
  earliest(): number {
    return Math.min(...this.#times('answeredAt'))
  }

  /** Returns a wall time that is not before the true one, even if one of several clocks is wrong. */
  latest(): number {
    const times = this.#times('askedAt').sort((a, b) => b - a)
    return 1 + (times[times.length > 2 ? 1 : 0] as number)
  }

  #times(readAt: 'askedAt' | 'answeredAt'): number[] {
    const { clock } = this.#replica
    const now = clock.monotonic()
    return [wallTime(clock), ...this.#readings.values().map((reading) => reading.wall + now - reading[readAt])]
  }
}
