import type { StreamsContext } from './context.ts'

/** Longest time for which readiness waits for one peer, ms. The peer may have died, or its rules may refuse this node. */
const WAIT_MS = 3_000

/** A producer or consumer that knows which peers should connect to it. */
export interface Awaiting {
  readonly name: string
  missingPeers(): readonly string[]
}

/** Decides for which subscriptions a node's readiness still waits. */
export class AwaitedPeers {
  readonly #context: StreamsContext
  /** The monotonic time at which each wait ends, or `-Infinity` once that has been logged. */
  readonly #deadlines = new WeakMap<Awaiting, ReadonlyMap<string, number>>()

  constructor(context: StreamsContext) {
    this.#context = context
  }

  reasons(end: Awaiting): string[] {
    const { clock, logger, discovery } = this.#context
    const [now, before] = [clock.monotonic(), this.#deadlines.get(end)]
    const missing = [...end.missingPeers(), ...(discovery.isBootstrapping === true ? ['the bootstrap nodes'] : [])]
    const deadlines = new Map(missing.map((peer) => [peer, before?.get(peer) ?? now + WAIT_MS]))
    this.#deadlines.set(end, deadlines)
    return [...deadlines].flatMap(([peer, deadline]) => {
      if (deadline > now) return `the stream ${end.name} is connecting to ${peer}`
      if (deadline > -Infinity) logger.info('the stream %s has not connected to %s, and readiness no longer waits for that', end.name, peer)
      deadlines.set(peer, -Infinity)
      return []
    })
  }
}
