import type { PeerId } from '../id/types.ts'
import type { Logger } from '../log/logger.ts'

type Direction = 'inbound' | 'outbound'

interface Limit {
  /** Most open streams of one protocol. It is below `all`, so that one protocol shuts out no other. */
  readonly each: number
  readonly all: number
}

/** The transports allow 1 024 streams in each direction. The rest is for the control stream, gossip and NAT traversal. */
const PER_CONNECTION: Limit = { each: 900, all: 1_000 }
const INBOUND_PER_NODE: Limit = { each: 16_384, all: 20_480 }
const ADVICE = 'use fewer streams and standalone groups, such as one stream with `where` filters, or one database'

export interface StreamRefusal {
  /** The label of the metric. */
  readonly reason: 'peer-limit' | 'limit'
  readonly message: string
}

/** The open streams that count towards one limit. */
class StreamCounts {
  readonly #limit: Limit
  readonly #byProtocol = new Map<string, number>()
  #total = 0
  /** The limits that have been reported, in words. */
  readonly #reported = new Set<string>()

  constructor(limit: Limit) {
    this.#limit = limit
  }

  /** Returns the limit that a further stream would exceed, in words. */
  reached(protocol: string): string | undefined {
    const { each, all } = this.#limit
    if ((this.#byProtocol.get(protocol) ?? 0) >= each) return `${each} open streams of ${protocol}`
    return this.#total >= all ? `${all} open streams` : undefined
  }

  /** Returns true once for each limit, until the streams have fallen well below it. */
  shouldReport(limit: string): boolean {
    const isNew = !this.#reported.has(limit)
    this.#reported.add(limit)
    return isNew
  }

  add(protocol: string, change: 1 | -1): void {
    const count = (this.#byProtocol.get(protocol) ?? 0) + change
    if (count === 0) this.#byProtocol.delete(protocol)
    else this.#byProtocol.set(protocol, count)
    this.#total += change
    if (this.#reported.size > 0 && this.#total < this.#limit.each / 2) this.#reported.clear()
  }
}

/**
 * Counts the open streams of an endpoint, real or simulated, and warns when they reach a limit. The opening node checks too,
 * because its transport would make the streams of all protocols wait.
 */
export class StreamLimits {
  readonly #logger: Logger
  readonly #inbound = new StreamCounts(INBOUND_PER_NODE)
  readonly #connections = new WeakMap<object, Record<Direction, StreamCounts>>()

  constructor(logger: Logger) {
    this.#logger = logger
  }

  /** Returns why a further stream may not be opened, or undefined if it may. */
  refusal(connection: object, peer: PeerId, protocol: string, direction: Direction): StreamRefusal | undefined {
    for (const counts of this.#countsOf(connection, direction)) {
      const limit = counts.reached(protocol)
      if (limit === undefined) continue
      const isOfNode = counts === this.#inbound
      const ends = direction === 'outbound' ? `to ${peer}` : `from ${isOfNode ? 'all peers' : peer}`
      const message = `this node has reached its limit of ${limit} ${ends}`
      if (counts.shouldReport(limit)) this.#logger.warn('%s, so further ones do not connect; %s', message, ADVICE)
      return { reason: isOfNode ? 'limit' : 'peer-limit', message }
    }
    return undefined
  }

  /** Counts a stream. Returns a function that must be called once when it has closed, or has failed to open. */
  count(connection: object, protocol: string, direction: Direction): () => void {
    const all = this.#countsOf(connection, direction)
    for (const counts of all) counts.add(protocol, 1)
    return () => {
      for (const counts of all) counts.add(protocol, -1)
    }
  }

  #countsOf(connection: object, direction: Direction): StreamCounts[] {
    const counts = this.#connections.getOrInsertComputed(connection, () => ({
      inbound: new StreamCounts(PER_CONNECTION),
      outbound: new StreamCounts(PER_CONNECTION),
    }))
    return direction === 'inbound' ? [counts.inbound, this.#inbound] : [counts.outbound]
  }
}
