/** How much bulk may be under way on a connection over TLS before the peer has read it. Small messages wait behind that at most. */
export const MIN_FLIGHT_BYTES: number = 512 * 1024
/** On a long and fast path. */
export const MAX_FLIGHT_BYTES: number = 16 * 1024 * 1024

/** How long bulk may hold up what comes behind it, beside half a round trip, ms. */
const TOLERATED_MS = 1
/** The quickest round trip is forgotten by this factor with each one, since a route may change. */
const FORGET = 1.01

export interface Flight {
  readonly limit: number
  /** Shortest time in which the peer has returned a mark, ms. */
  readonly quickest: number
}

export const NO_FLIGHT: Flight = Object.freeze({ limit: MIN_FLIGHT_BYTES, quickest: Number.POSITIVE_INFINITY })

/** After a mark has come back. `full`: the limit has held up something since the one before. */
export function afterEcho({ limit, quickest }: Flight, ms: number, full: boolean): Flight {
  const best = Math.min(quickest * FORGET, ms)
  if (ms > 2 * best + 2 * TOLERATED_MS) return { limit: Math.max(MIN_FLIGHT_BYTES, limit * 0.8), quickest: best }
  const grows = full && ms < 1.5 * best + TOLERATED_MS
  return { limit: grows ? Math.min(MAX_FLIGHT_BYTES, limit * 1.25) : limit, quickest: best }
}
