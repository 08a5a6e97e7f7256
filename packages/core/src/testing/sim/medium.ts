import type { SimHost } from './host.ts'
import type { SimNetwork } from './network.ts'
import type { Timeline } from './timeline.ts'
import { digestBytes, type RunningTrace } from './trace.ts'

/** Sizes of a QUIC version probe and of its response, bytes. */
const [PROBE_BYTES, RESPONSE_BYTES] = [1200, 48]
/** Size of a request for a connection, and of its refusal, bytes. */
const KNOCK_BYTES = 60

/**
 * The state that all endpoints of a simulation share: virtual time, the network, the event trace and the idle timeout.
 */
export class Medium {
  readonly timeline: Timeline
  readonly network: SimNetwork
  readonly trace: RunningTrace
  /** The killed processes whose hosts still run, by address. Such a host refuses the port until a new process listens there. */
  readonly closedPorts: Map<string, SimHost> = new Map()
  readonly #idleMs: number

  constructor(timeline: Timeline, network: SimNetwork, trace: RunningTrace, idleMs: number) {
    this.timeline = timeline
    this.network = network
    this.trace = trace
    this.#idleMs = idleMs
  }

  /**
   * Sends one packet outside any connection. Returns its arrival time, or undefined if it is lost because the route is
   * blocked.
   */
  datagram(from: SimHost, to: SimHost, kind: string, size: number, task: () => void): number | undefined {
    const { network, timeline, trace } = this
    if (from.state !== 'running' || network.isBlocked(from, to)) return undefined
    const at = network.arrival(from, to, size, timeline.now)
    timeline.at(at, to, kind, () => {
      trace.note({ time: timeline.now, kind, from: from.label, to: to.label, size, digest: 0 })
      task()
    })
    return at
  }

  /** Probes the host of a process. The host responds also while that process is paused. */
  probe(from: SimHost, to: SimHost, onResponse: () => void): void {
    const { network, timeline, trace } = this
    if (network.isBlocked(from, to)) return
    timeline.at(network.arrival(from, to, PROBE_BYTES, timeline.now), undefined, 'probe', () => {
      trace.note({ time: timeline.now, kind: 'probe', from: from.label, to: to.label, size: PROBE_BYTES, digest: 0 })
      if (to.state === 'dead' || network.isBlocked(to, from)) return
      timeline.at(network.arrival(to, from, RESPONSE_BYTES, timeline.now), from, 'probe-response', onResponse)
    })
  }

  /** Asks for a connection to an address, and calls `onRefused` a round trip later if the port there is closed. */
  knock(from: SimHost, address: string, onRefused: () => void): void {
    const { network, timeline, trace, closedPorts } = this
    const to = closedPorts.get(address)
    if (to === undefined || network.isBlocked(from, to)) return
    timeline.at(network.arrival(from, to, KNOCK_BYTES, timeline.now), undefined, 'knock', () => {
      trace.note({ time: timeline.now, kind: 'knock', from: from.label, to: to.label, size: KNOCK_BYTES, digest: 0 })
      if (!closedPorts.has(address) || network.isBlocked(to, from)) return
      timeline.at(network.arrival(to, from, KNOCK_BYTES, timeline.now), from, 'port-refused', onRefused)
    })
  }

  /**
   * Returns the time after which a silent connection counts as lost, in ms. This is the idle timeout plus a random
   * extra of up to one seventh of it. The extra allows for a keep-alive packet that may still be in flight.
   */
  idleMs(host: SimHost): number {
    return this.#idleMs * (1 + host.prng.float() / 7)
  }

  /**
   * Returns how long a node takes to notice that a running peer has dropped their connection, in ms. The node sends its
   * next keep-alive within a second. The peer rejects it, and the rejection arrives one round trip later.
   */
  refusedMs(a: SimHost, b: SimHost): number {
    return this.network.roundTrip(a, b) / 1000 + a.prng.float() * 1000
  }

  /** Records an action of the test, such as a crash or a partition, in the trace. */
  record(kind: string, from: string, to = '', detail = ''): void {
    this.trace.note({ time: this.timeline.now, kind, from, to, size: 0, digest: digestBytes(new TextEncoder().encode(detail)) })
  }
}
