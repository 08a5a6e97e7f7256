/** Interval at which connections are checked for silence, ms. */
export const TICK_MS = 2500
/**
 * Interval between two heartbeats, in multiples of `TICK_MS`. The dialer of a connection sends the heartbeats, and the
 * acceptor replies.
 */
export const TICKS_PER_BEAT = 2
/** Minimum time between two replies to heartbeats, ms. Heartbeats that arrive sooner get no reply. */
export const MIN_ANSWER_MS = 1000
/** Silence after which a peer is suspected to have failed, ms. The suspicion is logged and counted. */
export const SUSPECT_MS = 7500
/** Silence after which a peer is considered dead and its connection is closed, ms. */
export const DEAD_MS = 15_000

export interface Liveness {
  /** Time at which the last sign of life was received, by this node's monotonic clock. */
  readonly lastReceivedAt: number
  readonly suspect: boolean
}

export type LivenessVerdict = 'well' | 'suspect' | 'recovered' | 'dead'

/**
 * Checks how long a peer has been silent; called every `TICK_MS`. `late` is the time in ms by which the timer fired
 * late. This node was not reading during that time, so it does not count as silence of the peer.
 */
export function checkLiveness(state: Liveness, now: number, late: number): readonly [Liveness, LivenessVerdict] {
  const lastReceivedAt = Math.min(now, state.lastReceivedAt + late)
  const silence = now - lastReceivedAt
  if (silence >= DEAD_MS) return [{ lastReceivedAt, suspect: true }, 'dead']
  if (silence >= SUSPECT_MS) return [{ lastReceivedAt, suspect: true }, state.suspect ? 'well' : 'suspect']
  return [{ lastReceivedAt, suspect: false }, state.suspect ? 'recovered' : 'well']
}
