import { MosaikError } from '@mosaik/core'
import type { Clock, Logger } from '@mosaik/core'
import { toNextTick } from '../timers.ts'
import { checkLiveness, MIN_ANSWER_MS, TICK_MS, TICKS_PER_BEAT } from './logic/liveness.ts'
import type { NetworkMetrics } from '../metrics.ts'
import type { PeerConnection } from './peer-connection.ts'

export interface HeartbeatInit {
  readonly clock: Clock
  readonly logger: Logger
  readonly metrics: NetworkMetrics
  readonly conns: () => Iterable<PeerConnection>
  readonly onSuspect?: (conn: PeerConnection) => void
}

/**
 * Sends heartbeats on every verified outbound connection, and checks all verified connections for silence. Returns a
 * function that stops the heartbeats.
 */
export function startHeartbeat({ clock, logger, metrics, conns, onSuspect }: HeartbeatInit): () => void {
  let due = 0
  let cancel = (): void => undefined
  const arm = (): void => {
    const now = clock.monotonic()
    const wait = toNextTick(now, TICK_MS)
    due = now + wait
    cancel = clock.after(wait, tick)
  }
  const tick = (): void => {
    const now = clock.monotonic()
    const late = Math.max(0, now - due)
    const beats = Math.round(due / TICK_MS) % TICKS_PER_BEAT === 0
    arm()
    for (const conn of conns()) {
      if (!conn.usable) continue
      const hasData = conn.noteData(now - late - TICK_MS)
      // The acceptor also replies to data. On a slow link the dialer's heartbeats wait behind that data, and the dialer
      // would otherwise hear nothing meanwhile.
      if (conn.connection.direction === 'outbound' ? beats : hasData) conn.control?.send({ type: 'beat' })
      checkControl(conn, now, late)
      checkConnection(conn, now, late)
    }
  }
  // Data shows that the peer is alive, but only a reply to a heartbeat shows that the path works in both directions.
  const checkControl = (conn: PeerConnection, now: number, late: number): void => {
    const [liveness, verdict] = checkLiveness(conn.controlLiveness, now, late)
    conn.controlLiveness = liveness
    if (verdict === 'suspect') onSuspect?.(conn)
  }
  const checkConnection = (conn: PeerConnection, now: number, late: number): void => {
    const [liveness, verdict] = checkLiveness(conn.liveness, now, late)
    conn.liveness = liveness
    const silence = Math.round(now - liveness.lastReceivedAt)
    if (verdict === 'suspect') {
      metrics.suspects.add()
      logger.info('peer %s has been silent for %d ms', conn.peer, silence)
    } else if (verdict === 'recovered') {
      logger.info('%s is responding again', conn.peer)
    } else if (verdict === 'dead') {
      metrics.lost('silent').add()
      conn.abort(new MosaikError('ERR_TIMEOUT', `the connection was closed because ${conn.peer} was silent for ${silence} ms`))
    }
  }
  arm()
  return () => cancel()
}

/**
 * Replies to the dialer's heartbeat. Replies are rate-limited, so that a flood of heartbeats cannot make this node send
 * a flood of replies.
 */
export function answerBeat(conn: PeerConnection, now: number): void {
  if (!conn.usable || conn.connection.direction === 'outbound' || now - conn.answeredAt < MIN_ANSWER_MS) return
  conn.answeredAt = now
  conn.control?.send({ type: 'beat' })
}
