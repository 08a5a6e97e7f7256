import { numberText } from '../../logic/keys/order.ts'
import { createKeyTree } from '../../logic/structures/key-tree.ts'
import { TICK_LIMIT, type Timekeeper, type TimeView } from '../../machine/time/timekeeper.ts'
import type { Slot } from './slots.ts'

/** Maximum number of collections in which one tick starts timers, and in which it fires them. */
export const TICK_COLLECTIONS = 256

/** A collection's `Slot.serial`, and the result of its `Timekeeper.seen`. */
export type Seen = readonly [collection: number, serial: number, end: number]

interface Listing {
  /** The collection's key in `#due`, and in `#dated` if it is there. */
  readonly order: string
  readonly dateOrder: string | undefined
  readonly serial: number
  readonly waiting: number
}

/**
 * An index of the collections that need a tick, so that a tick costs nothing for the others. It presents their timers to the
 * `TickDriver` as one `TimeView`. The index is derived from the timers, and is brought up to date when it is next read.
 */
export class Agenda implements TimeView {
  readonly #clock: Timekeeper
  /** The collections that have changed since the index was last read. */
  readonly #stale = new Set<Slot>()
  /** What the index holds for each collection, so that it can be removed again. */
  readonly #listed = new Map<Slot, Listing>()
  /** The listed collections, by the due time of their next timer and then by serial. */
  readonly #due = createKeyTree<Slot>()
  /** The listed collections that have a `Timekeeper.nextDate`, by that time and then by serial. */
  readonly #dated = createKeyTree<Slot>()
  /** The collections with timers or ages that no tick has started, by serial, in the order in which they began to wait. */
  readonly #unstarted = new Map<number, Slot>()
  /** Each collection's `Timekeeper.periods` when it last had timers or ages to start. */
  readonly #counted = new WeakMap<Slot, number>()
  #waiting = 0
  #periods = 0

  constructor(clock: Timekeeper) {
    this.#clock = clock
  }

  get now(): number {
    return this.#clock.now
  }
  get tickId(): number {
    return this.#clock.tickId
  }
  get nextDue(): number {
    return this.first?.machine.time?.nextDue ?? Infinity
  }
  /** The collection that is due first. */
  get first(): Slot | undefined {
    return this.#current.#due.first()
  }
  /** The earliest `Timekeeper.nextDate`. */
  get nextDate(): number {
    return this.firstDated?.machine.time?.nextDate ?? Infinity
  }
  get firstDated(): Slot | undefined {
    return this.#current.#dated.first()
  }
  /** Number of timers that wait for a tick to start them. It is above `TICK_LIMIT` whenever one tick cannot start all timers. */
  get waiting(): number {
    return this.#current.#unstarted.size > TICK_COLLECTIONS ? TICK_LIMIT + 1 : this.#waiting
  }
  get hasUnmarked(): boolean {
    return this.#current.#unstarted.size > 0
  }
  get isTimed(): boolean {
    return this.#current.#listed.size > 0
  }
  get periods(): number {
    return this.#current.#periods
  }

  /** Returns the argument with which the next tick starts the waiting timers. */
  seen(): readonly [readonly Seen[]] {
    const seen: Seen[] = []
    let timers = 0
    for (const [serial, slot] of [...this.#current.#unstarted.entries().take(TICK_COLLECTIONS)]) {
      const time = slot.machine.time as Timekeeper
      seen.push([serial, ...time.seen()])
      // Move the collection to the back: a busy one always has new timers, and must not keep the others waiting.
      this.#unstarted.delete(serial)
      this.#unstarted.set(serial, slot)
      if ((timers += time.waiting) >= TICK_LIMIT) break
    }
    return [seen]
  }

  /** Returns the collection with this serial, if it has timers or ages that no tick has started. */
  unstarted(serial: number): Slot | undefined {
    return this.#current.#unstarted.get(serial)
  }

  changed(slot: Slot): void {
    if (slot.machine.time?.isTimed === true || this.#listed.has(slot)) this.#stale.add(slot)
  }

  get #current(): this {
    if (this.#stale.size === 0) return this
    // After a snapshot, a serial may belong to another slot, so all old entries go first.
    for (const slot of this.#stale) this.#unlist(slot)
    for (const slot of this.#stale) this.#list(slot)
    this.#stale.clear()
    return this
  }

  #unlist(slot: Slot): void {
    const listed = this.#listed.get(slot)
    if (listed === undefined) return
    this.#listed.delete(slot)
    this.#due.delete(listed.order)
    if (listed.dateOrder !== undefined) this.#dated.delete(listed.dateOrder)
    this.#waiting -= listed.waiting
    if (listed.serial !== slot.serial || !hasUnstarted(slot)) this.#unstarted.delete(listed.serial)
  }

  #list(slot: Slot): void {
    const { serial, machine } = slot
    const { nextDue, nextDate, waiting, periods } = machine.time as Timekeeper
    if (hasUnstarted(slot)) {
      this.#unstarted.set(serial, slot)
      if (this.#counted.get(slot) !== periods) this.#periods++
      this.#counted.set(slot, periods)
    } else if (nextDue === Infinity) return
    const order = numberText(nextDue) + numberText(serial)
    const dateOrder = nextDate === Infinity ? undefined : numberText(nextDate) + numberText(serial)
    this.#listed.set(slot, { order, dateOrder, serial, waiting })
    this.#due.set(order, slot)
    if (dateOrder !== undefined) this.#dated.set(dateOrder, slot)
    this.#waiting += waiting
  }
}

function hasUnstarted({ machine: { time } }: Slot): boolean {
  return time !== undefined && (time.waiting > 0 || time.hasUnmarked)
}
