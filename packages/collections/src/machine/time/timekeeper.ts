import type { CanonicalValue, PeerId } from '@mosaik/core'
import { Unfinished } from '@mosaik/core/internal'
import { createKeyTree, type KeyTree } from '../../logic/structures/key-tree.ts'
import { type Argument, asArray, checkedArgument, countArgument, textArgument } from '../../logic/values/argument.ts'
import { command, HOUSEKEEPING, type Method, URGENT } from '../command.ts'
import { type Section, treeSection, valueSection } from '../sections.ts'
import { type AgeMark, Ages, type Aging } from './ages.ts'
import { type Timer, Timers } from './timers.ts'

/** Maximum number of timers that one tick starts, of timers that it fires, and of items that it removes for their age. */
export const TICK_LIMIT = 4_096
/** Maximum number of leases in a collection. Beyond it, a handle cannot open one (`ERR_FULL`). */
export const MAX_LEASES = 65_536

/** A lease, as all members record it. Its id is its key in `Timekeeper.leases`. */
export interface LeaseRecord {
  readonly peer: PeerId
  /** Time without a renewal after which the leader ends the lease, ms. */
  readonly timeout: number
  readonly renewals: number
  /** In a database, the address of the collection that the lease belongs to. */
  readonly owner?: string
}

/** What a `TickDriver` needs to know of a collection, or of all collections of a database. */
export interface TimeView extends Pick<Timekeeper, 'now' | 'tickId' | 'nextDue' | 'waiting' | 'hasUnmarked' | 'periods'> {
  /** Whether anything has or may get a timer or an age. */
  readonly isTimed: boolean
  /** Returns the arguments of a tick that say which timers and aging items the leader has seen. */
  seen(): readonly unknown[]
}

/** What a kind of collection does when time passes. The callbacks run inside a command, and must be deterministic. */
export interface TimeHooks {
  /** The level that a group of this kind needs for ticks and leases. */
  readonly level: number
  /** Called when a timer fires. The timer has been removed by then. `due` is the replicated time for which it was set. */
  timerFired?(key: string, due: number): void
  /**
   * Called when a lease has been removed, by its holder or for lack of renewals. `wall` is the
   * wall time of the node that sent the command, ms. The hook may leave further steps to the command.
   */
  leaseEnded?(id: string, wall: number, lease?: LeaseRecord): Unfinished<unknown> | void
  /** Called with the leader's wall time before a tick fires timers. Only the ticks of a kind with this hook carry it, from level 2 on. */
  ticking?(wall: number): void
  readonly aging?: Aging
  /** Given if timers stand for dates on the leader's wall clock, which may pass long before those timers fire. */
  readonly dates?: {
    /** Returns the wall time from which `pass` has work to do, or `Infinity`. */
    next(): number
    /** Called with the leader's wall time after a tick has fired timers. */
    pass(wall: number): void
  }
}

/** The argument of a command that names a lease. A lease's id has 16 hex digits. */
export function leaseArgument(): Argument<string> {
  return checkedArgument<string>('lease', 'a lease id', (id) => typeof id === 'string' && /^[0-9a-f]{16}$/.test(id))
}

/**
 * The replicated part of time and leases. It reads no clock: the leader's `TickDriver` measures time, and reports it
 * in commands. docs/protocol/time-and-leases.md describes these commands.
 */
export class Timekeeper {
  #now = 0
  /** Id of the last tick, which the next tick must name. See `tickIdOf`. */
  tickId = 0
  timers: Timers = new Timers()
  #leases: KeyTree<LeaseRecord> = createKeyTree()
  /** The keeper of the clock and the leases: this one, or that of its database. */
  #source: Timekeeper = this
  readonly ages: Ages | undefined
  /**
   * Log index of the last command that changed what readers see. Undefined before the first housekeeping command and
   * directly after a merge, when the index of the last applied entry serves instead.
   */
  changedAt: number | undefined
  /** Called on this member whenever a lease is opened, renewed or removed. */
  onLease: ((id: string) => void) | undefined
  readonly #hooks: TimeHooks

  constructor(hooks: TimeHooks) {
    this.#hooks = hooks
    this.ages = hooks.aging && new Ages(hooks.aging)
  }

  /** Replicated time of the last tick, ms. It has no relation to any wall clock, nor to the time of another lineage. */
  get now(): number {
    return this.#source.#now
  }

  get leases(): KeyTree<LeaseRecord> {
    return this.#source.#leases
  }

  /** Number of timers that wait for a tick to start them. */
  get waiting(): number {
    return this.timers.waiting
  }

  get hasUnmarked(): boolean {
    return this.ages?.hasUnmarked === true
  }

  get isTimed(): boolean {
    return this.timers.size > 0 || this.ages !== undefined
  }

  /** A number that grows whenever a timer is set or an item with an age is added. */
  get periods(): number {
    return this.timers.serial + (this.ages?.end ?? 0)
  }

  seen(): readonly [serial: number, end: number] {
    return [this.timers.serial, this.ages?.end ?? 0]
  }

  /** Makes a collection use the clock and the leases of its database. */
  follow(source: Timekeeper): void {
    this.#source = source
  }

  /** Moves the clock, unless the tick `previous` is no longer the last one. */
  advance(previous: number, id: number, elapsed: number): boolean {
    if (previous !== this.tickId) return false
    this.tickId = id
    this.#now += elapsed
    return true
  }

  open(id: string, lease: LeaseRecord): boolean {
    return this.leases.size < MAX_LEASES && !this.leases.has(id) && this.#store(id, lease)
  }

  renew(id: string): boolean {
    const found = this.leases.get(id)
    return found !== undefined && this.#store(id, { ...found, renewals: found.renewals + 1 })
  }

  /** Replicated time at which a tick has work to do, or `Infinity`. */
  get nextDue(): number {
    return Math.min(this.timers.nextDue, this.ages?.nextDue ?? Infinity)
  }

  /** Wall time from which a tick has work to do although no timer is due, or `Infinity`. */
  get nextDate(): number {
    return this.#hooks.dates?.next() ?? Infinity
  }

  /** Declares the commands of time and leases. `term` returns the term of the entry that is being applied. */
  methods(term: () => number): Record<string, Method> {
    const [lease, count, wall] = [leaseArgument(), countArgument, countArgument('wall')]
    const ordinary = { role: HOUSEKEEPING, level: this.#hooks.level, grows: 'never', result: 'plain' } as const
    // A database applies ticks and lease commands itself. It passes their effects to each collection with `~pass` and `~ended`.
    if (this.#source !== this)
      return {
        '~pass': command([count('serial'), count('end'), wall], ordinary, (serial, end, now) => this.#pass(serial, end, now)),
        '~ended': command([lease, wall], ordinary, (id, now) => this.#hooks.leaseEnded?.(id, now)),
      }
    const urgent = { ...ordinary, role: URGENT }
    const ofTick = ['term', 'previous', 'id', 'elapsed', 'serial', 'end'].map(count)
    const tick = (...args: number[]): boolean => {
      const [sentIn, previous, id, elapsed, serial, end, now] = args as [number, number, number, number, number, number, number?]
      return sentIn === term() && this.advance(previous, id, elapsed) && this.#pass(serial, end, now)
    }
    return {
      '~tick':
        this.#hooks.ticking === undefined
          ? command(ofTick, urgent, tick)
          : command([...ofTick, wall], { ...urgent, level: 2, older: [{ level: urgent.level, length: ofTick.length }] }, tick),
      '~open': command([lease, textArgument('peer', 128), count('timeout')], ordinary, (id, peer, timeout) =>
        this.open(id, { peer: peer as PeerId, timeout, renewals: 0 }),
      ),
      '~renew': command([lease], urgent, (id) => this.renew(id)),
      '~revoke': command([lease, wall], ordinary, (id, now) => this.leases.has(id) && this.#end(id, now)),
      '~expire': command([lease, count('renewals'), wall], urgent, (id, renewals, now) => {
        return this.leases.get(id)?.renewals === renewals && this.#end(id, now)
      }),
    }
  }

  /** Returns the sections in which this state is saved. They are empty until a timer or housekeeping command is used. */
  sections(): Section[] {
    const ages = this.ages ?? { marks: createKeyTree<AgeMark>() }
    return [
      treeSection(
        () => this.timers.byKey,
        timerData,
        () => {
          const timers = new Timers()
          return { add: (key, data) => restoreTimer(timers, timerOf(key, data)), commit: () => void (this.timers = timers) }
        },
      ),
      treeSection(
        () => this.#leases,
        ({ peer, timeout, renewals, owner }) => [peer, timeout, renewals, ...(owner === undefined ? [] : [owner])],
        () => ({ add: (_, data) => leaseOf(data), commit: (tree) => void (this.#leases = tree) }),
      ),
      treeSection(
        () => ages.marks,
        ({ end, at }) => [end, at],
        () => ({ add: (_, data) => markOf(data), commit: (tree) => void (ages.marks = tree) }),
      ),
      valueSection(
        () => {
          const counters = [this.#now, this.tickId, this.timers.serial, ...(this.changedAt === undefined ? [] : [this.changedAt])]
          return counters.length === 3 && counters.every((counter) => counter === 0) ? undefined : counters
        },
        (data) => {
          const [now = 0, tickId = 0, serial = 0, changedAt] = (data ?? []) as readonly number[]
          this.#now = now
          Object.assign(this, { tickId, changedAt })
          this.timers.serial = serial
        },
      ),
    ]
  }

  /**
   * Starts and fires timers and removes old items, after a tick has moved the clock. `serial` and `end` are the last timer and
   * the end of the aging items that the leader had seen when it read its clock.
   */
  #pass(serial: number, end: number, wall: number | undefined): true {
    if (wall !== undefined) this.#hooks.ticking?.(wall)
    this.timers.start(this.now, serial, TICK_LIMIT)
    for (let left = TICK_LIMIT; left > 0; left--) {
      const timer = this.timers.takeDue(this.now)
      if (timer === undefined) break
      this.#hooks.timerFired?.(timer.key, timer.due as number)
    }
    if (wall !== undefined) this.#hooks.dates?.pass(wall)
    this.ages?.tick(this.now, end, TICK_LIMIT)
    return true
  }

  #store(id: string, lease: LeaseRecord): true {
    this.leases.set(id, lease, 0)
    this.onLease?.(id)
    return true
  }

  #end(id: string, wall: number): true | Unfinished<true> {
    const lease = this.leases.delete(id)
    this.onLease?.(id)
    const rest = this.#hooks.leaseEnded?.(id, wall, lease)
    return rest instanceof Unfinished ? rest.andThen(() => true as const) : true
  }
}

function timerData({ ms, serial, due }: Timer): CanonicalValue {
  return due === undefined ? [ms, serial] : [ms, serial, due]
}

/** Decodes the item of a timer in a snapshot. Throws if it is malformed. */
export function timerOf(key: string, data: CanonicalValue): Timer {
  const [ms, serial, due] = asArray(data, 'timer', 2, 3) as [number, number, number?]
  return { key, ms, serial, due }
}

function restoreTimer(timers: Timers, timer: Timer): Timer {
  timers.put(timer)
  return timer
}

function leaseOf(data: CanonicalValue): LeaseRecord {
  const [peer, timeout, renewals, owner] = asArray(data, 'lease', 3, 4) as [PeerId, number, number, string?]
  return { peer, timeout, renewals, ...(owner !== undefined && { owner }) }
}

function markOf(data: CanonicalValue): AgeMark {
  const [end, at] = asArray(data, 'age mark', 2, 2) as [number, number]
  return { end, at }
}
