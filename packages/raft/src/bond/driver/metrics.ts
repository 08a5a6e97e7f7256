import { CloseReasons } from '@mosaik/core'
import type { Counter, Gauge, Metrics } from '@mosaik/core'
import { GroupCloseReasons } from '../wire/protocol.ts'

/**
 * The names of the known close reasons, each of which gets its own metric series. A peer can send any name, so all
 * names outside this set are counted together as `other`.
 */
const NAMES: ReadonlySet<string> = new Set([...Object.values(CloseReasons), ...Object.values(GroupCloseReasons)].map(({ name }) => name))

/** Metrics of a node's bonds, labelled by network and, where it applies, by close reason. */
export class BondMetrics {
  readonly bonds: Gauge
  /** Number of channels that are up, one for each pair of group and peer. */
  readonly channels: Gauge
  readonly invalidProofs: Counter
  /** Number of times a peer was refused because of its tickets. A peer counts again only when the reason changes. */
  readonly refusedTickets: Counter
  /** Number of outgoing frames dropped because the send queue was full. */
  readonly lostFrames: Counter
  readonly heartbeats: Counter
  readonly sentBytes: Counter
  readonly receivedBytes: Counter
  readonly dials: Counter
  /**
   * Number of probably misconfigured peers: they use the same group key as a group on this node, but different
   * settings.
   */
  readonly configMismatches: Counter
  readonly #metrics: Metrics
  readonly #network: string

  constructor(metrics: Metrics, network: string) {
    this.#metrics = metrics
    this.#network = network
    const labels = { network }
    this.bonds = metrics.gauge('mosaik.groups.bonds.active', labels)
    this.channels = metrics.gauge('mosaik.groups.bonds.groups', labels)
    this.invalidProofs = metrics.counter('mosaik.groups.proofs.invalid', labels)
    this.refusedTickets = metrics.counter('mosaik.groups.tickets.refused', labels)
    this.lostFrames = metrics.counter('mosaik.groups.frames.lost', labels)
    this.heartbeats = metrics.counter('mosaik.groups.heartbeats.sent', labels)
    this.sentBytes = metrics.counter('mosaik.groups.bytes.sent', labels)
    this.receivedBytes = metrics.counter('mosaik.groups.bytes.received', labels)
    this.dials = metrics.counter('mosaik.groups.dials', labels)
    this.configMismatches = metrics.counter('mosaik.groups.misfits', labels)
  }

  /** Counts a bond that has ended, by the name of its close reason. */
  ended(name: string): void {
    this.#metrics.counter('mosaik.groups.bonds.ended', this.#because(name)).add()
  }

  /**
   * Counts a channel (one group's share of the link to a peer) that either side has refused or closed. `name` is the
   * name of the close reason, and becomes a label of the metric.
   */
  groupEnded(name: string): void {
    this.#metrics.counter('mosaik.groups.bonds.groups.ended', this.#because(name)).add()
  }

  #because(name: string): { readonly network: string; readonly reason: string } {
    return { network: this.#network, reason: NAMES.has(name) ? name : 'other' }
  }
}
