import type { PeerId, StreamId } from '@mosaik/core'
import type { PeerEntry } from '@mosaik/discovery'
import type { Matcher } from '../../logic/criteria.ts'
import type { ItemPosition } from '../../wire/messages.ts'
import type { StreamsContext } from '../context.ts'
import type { Standstill } from './standstill.ts'
import type { LossReport } from './loss-report.ts'

/** Maximum number of disconnected subscriptions whose missed items are counted. Beyond it, the oldest is forgotten. */
const MAX_ABSENT = 1_024
/** Time for which a producer counts drops for an absent consumer, ms. By default, a consumer retries for as long. */
const AWAITED_MS = 300_000

/** A subscription that has ended, and whose consumer node is expected to subscribe again. */
interface EndedSubscription {
  readonly entry: PeerEntry
  readonly matches: Matcher | undefined
  /** The position after its last item. */
  readonly position: ItemPosition
  /** Number of items that were still unsent, if the consumer was too slow. */
  readonly lag: number | undefined
  /** False after a refusal. The producer then owes nothing, and only the consumer counts its missed items if it returns. */
  readonly isOwed: boolean
  readonly standstill: Standstill | undefined
}

/** How a new subscription continues the consumer's previous one. */
export interface Continuation {
  /** The position of its first item. */
  readonly from: ItemPosition
  /** Number of items that the consumer has missed for being slow. */
  readonly lag: number
  readonly standstill?: Standstill | undefined
}

interface Absence extends EndedSubscription {
  readonly awaitedUntil: number
  missed: number
  isReachable: boolean
  /** Number of items missed while the consumer seemed dead. They are reported only if it returns. */
  withheld: number
  /** Whether the subscription has added a loss to the report, and whether `flush` has reported it. */
  loss: 'none' | 'added' | 'reported'
}

/** Counts a producer's items between a consumer's subscriptions, so that both ends learn how many the consumer has missed. */
export class MissedItems {
  readonly #context: StreamsContext
  readonly #losses: LossReport
  readonly #absent = new Map<string, Absence>()
  /** The position of all subscriptions without a filter, which thus outlasts any absence. */
  readonly #all: { readonly series: number; index: number }

  constructor(context: StreamsContext, losses: LossReport) {
    this.#losses = losses
    this.#context = context
    this.#all = context.newSeries()
  }

  /** The absent consumers that have missed items. They learn of that only if they return. */
  get untold(): { readonly peerId: PeerId; readonly missed: number }[] {
    return [...this.#absent.values()]
      .filter(({ isOwed, missed }) => isOwed && missed > 0)
      .map(({ entry, missed }) => ({ peerId: entry.peerId, missed }))
  }

  /** Starts counting for the subscription with this key. */
  begin(key: string, ended: EndedSubscription): void {
    if (this.#absent.size >= MAX_ABSENT) this.#absent.delete(this.#absent.keys().next().value as string)
    this.#absent.set(key, {
      ...ended,
      awaitedUntil: this.#context.clock.monotonic() + AWAITED_MS,
      missed: 0,
      withheld: 0,
      isReachable: ended.entry.unreachableSince === undefined,
      loss: 'none',
    })
  }

  /** Notes that an ended subscription has lost items. */
  onLost(key: string, isReported: boolean): void {
    const absence = this.#absent.get(key)
    if (absence !== undefined) absence.loss = isReported ? 'reported' : 'added'
  }

  /** A lost connection fails one `flush`. A consumer that was too slow still runs, so its further losses are reported too. */
  onReported(): void {
    for (const absence of this.#absent.values())
      if (absence.loss === 'added') absence.loss = absence.lag === undefined ? 'reported' : 'none'
  }

  /** Counts an accepted datum. Returns the number of awaited subscriptions that miss it. */
  count(datum: unknown): number {
    this.#all.index += 1
    if (this.#absent.size === 0) return 0
    const now = this.#context.clock.monotonic()
    let awaited = 0
    for (const absence of this.#absent.values()) {
      if (absence.matches?.(datum) === false) continue
      absence.missed += 1
      if (!absence.isOwed || now >= absence.awaitedUntil) continue
      awaited += 1
      if (absence.loss === 'none' && absence.isReachable) absence.loss = 'added'
      if (absence.loss === 'none') absence.withheld += 1
      if (absence.loss === 'added') this.#losses.add(absence.entry.peerId, 1)
    }
    return awaited
  }

  /** Stops counting for a peer that has left the catalog or no longer consumes the stream. */
  review(stream: StreamId, peerId: PeerId, now: PeerEntry | undefined): void {
    for (const [key, absence] of this.#absent) {
      const { entry } = absence
      if (entry.peerId !== peerId) continue
      const hasStopped = entry.consumed?.has(stream) === true && now?.consumed?.has(stream) !== true
      if (hasStopped || now === undefined) this.#absent.delete(key)
      else absence.isReachable = now.unreachableSince === undefined
    }
  }

  /** Stops counting for this key, because it has a new subscription. */
  end(key: string, hasFilter: boolean): Continuation {
    const absence = this.#absent.get(key)
    this.#absent.delete(key)
    if (absence !== undefined && absence.withheld > 0) this.#losses.add(absence.entry.peerId, absence.withheld)
    const lag = absence?.lag === undefined ? 0 : absence.lag + absence.missed
    const standstill = absence?.standstill?.isSpent === true ? absence.standstill : undefined
    if (!hasFilter) return { from: { ...this.#all }, lag, standstill }
    const { series, index } = absence?.position ?? this.#context.newSeries()
    return { from: { series, index: index + (absence?.missed ?? 0) }, lag, standstill }
  }
}
