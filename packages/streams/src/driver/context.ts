import { type CloseReason, CloseReasons, createLink, type PeerId, shortId, type StreamId } from '@mosaik/core'
import { warnWhenLate } from '@mosaik/core/internal'
import { type Discovery, PeerContext, type PeerEntry } from '@mosaik/discovery'
import type { PeerRequirements } from '@mosaik/discovery/internal'
import type { ItemPosition } from '../wire/messages.ts'
import { INVITE_PROTOCOL, StreamCloseReasons } from '../wire/protocol.ts'
import type { ChannelContext } from './channel.ts'
import { StreamMetrics } from './metrics.ts'
import { ConsumerDialer } from './producer/consumer-dialer.ts'
import { Redialer } from './redialer.ts'
import { TicketRefusals } from './ticket-refusals.ts'

/**
 * The result of checking a peer against rules and tickets. Either the peer is allowed `until` a time (ms since the
 * epoch), or it is refused with a `reason`.
 */
export type AdmissionDecision =
  | { readonly allowed: true; readonly until: number | 'never' }
  | { readonly allowed: false; readonly reason: CloseReason }

/**
 * Timeout for syncing catalogs with a peer, in ms. A subscribe request from that peer may be waiting for the sync to
 * finish.
 */
const SYNC_MS = 10_000

/** The state and services that all producers and consumers of one node share. */
export class StreamsContext extends PeerContext implements ChannelContext {
  readonly metrics: StreamMetrics
  readonly ticketRefusals: TicketRefusals
  readonly redialer: Redialer
  readonly consumerDialer: ConsumerDialer = new ConsumerDialer(this)
  /** The peers that no producer reports as unconnected: a warning has named them, or they have subscribed or answered a producer's dial. */
  readonly excusedPeers: Set<PeerId> = new Set()

  /** Returns the warning for a stream whose send waits while its only consumer is on this node, or else undefined. */
  readonly #describeLocalWait: (stream: StreamId) => string | undefined

  constructor(discovery: Discovery, describeLocalWait: (stream: StreamId) => string | undefined) {
    super(discovery, 'mosaik:streams', SYNC_MS)
    this.#describeLocalWait = describeLocalWait
    this.metrics = new StreamMetrics(this.endpoint.metrics, shortId(this.endpoint.networkId))
    this.ticketRefusals = new TicketRefusals(this.logger, this.metrics)
    this.redialer = new Redialer(this.endpoint)
  }

  /**
   * Checks a peer against every rule and ticket validator. A rule that throws refuses the peer. Refused tickets are
   * logged and counted.
   */
  checkPeer(rules: PeerRequirements, entry: PeerEntry): AdmissionDecision {
    return this.#decide(rules, entry, (error) => this.ticketRefusals.report(rules, entry, error))
  }

  /** Like `checkPeer`, but does not log or count refused tickets. */
  allows(rules: PeerRequirements, entry: PeerEntry): boolean {
    return this.#decide(rules, entry, () => {}).allowed
  }

  /** Returns the first position of a new series. */
  newSeries(): ItemPosition {
    return { series: this.prng.uint32() * 2 ** 20 + (this.prng.uint32() >>> 12), index: 0 }
  }

  /** Asks a peer to retry its subscriptions to this node. If that fails, the peer retries by its backoff. */
  async invite(peerId: PeerId): Promise<void> {
    try {
      await createLink(await this.endpoint.open(peerId, INVITE_PROTOCOL), { clock: this.clock }).close(CloseReasons.Success)
    } catch (error) {
      this.logger.debug('could not invite %s to subscribe again: %o', peerId, error)
    }
  }

  #decide(rules: PeerRequirements, entry: PeerEntry, onTickets: (error: unknown) => void): AdmissionDecision {
    const broken = rules.require.length === 0 ? undefined : this.brokenRule(rules, this.viewOf(entry))
    if (broken !== undefined) return refused(broken)
    try {
      return { allowed: true, until: this.ticketsHold(rules.tickets, entry) }
    } catch (error) {
      onTickets(error)
      return refused(error instanceof Error ? error.message : String(error))
    }
  }

  /**
   * Schedules a warning in case a wait takes too long. `what` returns the text of the warning, or undefined to suppress
   * it. Returns a function that cancels the warning. If only `includeLocal` is missing, both ends of the stream have the
   * same text, which is logged once, also on a node without peers.
   */
  warnIfLate(stream: StreamId, what: () => string | undefined): () => void {
    const { clock, logger } = this.endpoint
    const { catalog, bootstrapAddresses: bootstrap } = this.discovery
    const local = (): string | undefined => this.#describeLocalWait(stream)
    const isAlone = (): boolean => catalog.value.size === 0 && local() === undefined
    return warnWhenLate({ clock, logger, bootstrap, isAlone, what: () => local() ?? what() })
  }
}

function refused(detail: string): AdmissionDecision {
  return { allowed: false, reason: { ...StreamCloseReasons.NotAllowed, detail } }
}
