import type { LocalCopy } from '../../../host/local-copy.ts'
import type { Cutoff, Timers } from '../../../machine/time/timers.ts'
import type { MapEntries } from '../machine/entries.ts'
import { TreeMap } from '../machine/tree-map.ts'
import { UnexpiredTree } from '../machine/unexpired-tree.ts'

/** Time after the end of its `ttl` at which an entry is hidden, ms. A leader has removed it by then, so that all nodes agree. */
const GRACE_MS = 1_000

/**
 * Hides a Map's expired entries from local reads. Only a leader's tick removes an entry, so a node that is cut off keeps it. The
 * node therefore continues to count the time with its own monotonic clock.
 */
export class ExpiredEntries<K, V> {
  readonly #replica: LocalCopy<MapEntries<K, V>>
  /** The newest timer, and a monotonic time by which it had been set. The tick that starts it may never arrive. */
  #newest = { serial: 0, at: 0 }
  /**
   * The highest estimate of the replicated time since the replica went offline, less the monotonic time. A replica that catches up
   * applies old ticks, which set its estimate back, and hidden entries must not return meanwhile.
   */
  #offlineOffset = -Infinity
  /** The cutoff that all reads share until the program yields, so that `get` finds what `has` or `keys` has just found. */
  #held: Cutoff | undefined

  constructor(replica: LocalCopy<MapEntries<K, V>>) {
    this.#replica = replica
    replica.listen(() => this.#observe())
    replica.onReplaced((cause) => {
      this.#newest = { serial: 0, at: 0 }
      if (cause !== 'snapshot') this.#offlineOffset = -Infinity // another lineage has another time
    })
    this.#observe()
  }

  /** Returns the entries that a read shows now. */
  shownOf(state: MapEntries<K, V>): TreeMap<K, V> {
    const { timers } = state.time
    const cutoff = this.#held ?? this.#cutoffOf(timers)
    if (cutoff === undefined || (timers.nextDue >= cutoff.due && (timers.waiting === 0 || cutoff.waited <= 0))) return state
    return new TreeMap(new UnexpiredTree(state.tree, timers, cutoff), state.key, state.value)
  }

  /** Returns undefined if no entry can become hidden within `GRACE_MS`. */
  #cutoffOf(timers: Timers): Cutoff | undefined {
    const monotonic = this.#replica.clock.monotonic()
    const now = this.#timeAt(monotonic)
    if (timers.nextDue >= now && timers.waiting === 0) return undefined
    void Promise.resolve().then(this.#release)
    const { serial, at } = this.#newest
    this.#held = { due: now - GRACE_MS, serial, waited: monotonic - at - GRACE_MS }
    return this.#held
  }

  readonly #release = (): void => (this.#held = undefined)

  /** Estimates the replicated time. A member that has just started can only tell by its wall clock how old its stored state is. */
  #timeAt(monotonic: number): number {
    const { now, log, host } = this.#replica
    return Math.max(now, this.#offlineOffset + monotonic, log.isEarly ? (host.ticks?.nowByWallClock ?? now) : now)
  }

  #observe(): void {
    const replica = this.#replica
    const { timers } = replica.machine.state.time
    this.#held = undefined
    if (timers.size === 0) {
      this.#offlineOffset = -Infinity
      return
    }
    if (timers.serial !== this.#newest.serial) this.#newest = { serial: timers.serial, at: replica.clock.monotonic() }
    this.#offlineOffset = replica.isOnline ? -Infinity : Math.max(this.#offlineOffset, replica.now - replica.clock.monotonic())
  }
}
