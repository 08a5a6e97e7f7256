import { shortId, warnWhenLate } from '@mosaik/core'
import type { CloseReason, PeerId } from '@mosaik/core'
import { PeerContext } from '@mosaik/discovery'
import type { Discovery, PeerEntry } from '@mosaik/discovery'
import type { PeerRules } from '../config.ts'
import type { PeerView } from '../types.ts'
import { StreamCloseReasons } from '../wire/protocol.ts'
import type { ChannelContext } from './channel.ts'
import { StreamMetrics } from './metrics.ts'
import { Redialer } from './redialer.ts'
import { TicketRefusals } from './ticket-refusals.ts'

/** What rules and tickets say of a peer: fine until then (ms since the epoch), or refused with this. */
export type AdmissionDecision =
  | { readonly allowed: true; readonly until: number | 'never' }
  | { readonly allowed: false; readonly reason: CloseReason }

/** A consumer node waits for its answer meanwhile. */
const SYNC_MS = 10_000

/** One node's discovery as streams use it. */
export class StreamsContext extends PeerContext implements ChannelContext {
  readonly metrics: StreamMetrics
  readonly ticketRefusals: TicketRefusals
  readonly redialer: Redialer

  constructor(discovery: Discovery) {
    super(discovery, 'mosaik:streams', SYNC_MS)
    this.metrics = new StreamMetrics(this.endpoint.metrics, shortId(this.endpoint.networkId))
    this.ticketRefusals = new TicketRefusals(this.logger, this.metrics)
    this.redialer = new Redialer(this.endpoint)
  }

  rttOf(peerId: PeerId): number | undefined {
    return peerId === this.endpoint.id ? 0 : this.discovery.rtt(peerId)
  }

  viewOf(entry: PeerEntry): PeerView {
    return { ...entry, rtt: this.rttOf(entry.peerId) }
  }

  /** Does this peer satisfy every rule and every validator now? A rule that throws says no. Tells of tickets that it refuses. */
  checkPeer(rules: PeerRules, entry: PeerEntry): AdmissionDecision {
    return this.#decide(rules, entry, (error) => this.ticketRefusals.report(rules, entry, error))
  }

  /** The same for a question that decides nothing yet. */
  allows(rules: PeerRules, entry: PeerEntry): boolean {
    return this.#decide(rules, entry, () => {}).allowed
  }

  #decide(rules: PeerRules, entry: PeerEntry, onTickets: (error: unknown) => void): AdmissionDecision {
    if (rules.require.length > 0) {
      const view = this.viewOf(entry)
      for (const rule of rules.require) {
        try {
          if (rule(view) !== true) return refused('its entry does not satisfy `require`')
        } catch (error) {
          this.logger.warn('a require rule threw for %s, which is refused: %o', entry.peerId, error)
          return refused('`require` failed')
        }
      }
    }
    try {
      return { allowed: true, until: this.ticketsHold(rules.tickets, entry) }
    } catch (error) {
      onTickets(error)
      return refused(error instanceof Error ? error.message : String(error))
    }
  }

  /** Warns when something is waited for in vain; `what` says what, or undefined: nothing any more. Returns what ends that. */
  warnIfLate(what: () => string | undefined): () => void {
    const { clock, logger } = this.endpoint
    return warnWhenLate({ clock, logger, isAlone: () => this.discovery.catalog.value.size === 0, what })
  }

  /** Sees to it that the round trip has been measured (at most 1 s) and is measured again from time to time, if any rule might ask for it. */
  async measured(rules: PeerRules, peerId: PeerId): Promise<void> {
    if (rules.require.length === 0 || peerId === this.endpoint.id) return
    await this.discovery.measureRtt(peerId).catch((error: unknown) => this.logger.debug('no round trip to %s: %o', peerId, error))
  }
}

function refused(detail: string): AdmissionDecision {
  return { allowed: false, reason: { ...StreamCloseReasons.NotAllowed, detail } }
}
