import { MosaikError } from '@mosaik/core'
import { logFailure } from '../guard.ts'
import { interfaceAddresses, sourceFor } from '../system.ts'
import { toNextTick } from '../timers.ts'
import type { HeartbeatInit } from './heartbeat.ts'
import type { PeerConnection } from './peer-connection.ts'

/** Interval at which the node checks for lost local addresses and for system sleep, ms. */
const POLL_MS = 500
/** Time within which a working connection responds to a probe, ms. */
const PROBE_MS = 1500
/**
 * Threshold for detecting system sleep, ms. Each check compares how far the wall clock and the monotonic clock have
 * advanced. If the wall clock has gained this much, the machine is assumed to have slept.
 */
const SLEPT_MS = 2000
/**
 * A protocol that no node serves. This node requests it to test a connection: the peer's refusal proves that data gets
 * through in both directions.
 */
const PROBE_PROTOCOL = '/mosaik/probe/1.0'

/**
 * Detects dead connections after the machine has lost an IP address or has slept. Missed heartbeats would reveal them
 * too, but later. Returns a function that stops watching.
 *
 * After either event, every connection is probed, and closed if it does not respond. A connection whose local IP
 * address has been replaced by another is closed without waiting for a response.
 */
export function watchNetworkChanges(
  { clock, logger, metrics, conns }: HeartbeatInit,
  hostsAt: typeof outerHosts = outerHosts,
  routeTo: typeof sourceFor = sourceFor,
): () => void {
  let hosts = hostsAt(clock.monotonic())
  let offset = clock.now() - clock.monotonic()
  let cancel = (): void => undefined
  let probingUntil = Number.NEGATIVE_INFINITY
  const endIfMoved = async (conn: PeerConnection): Promise<void> => {
    const [was, is] = await Promise.all([conn.source, routeTo(String(conn.connection.remoteAddr))])
    // `was` is the local address that the connection uses, and `is` is the one that would now be used to reach the
    // peer. Close the connection only if the old address is gone and another has replaced it. Without a replacement,
    // keep the connection: the old address may come back, for example after a cable was unplugged briefly.
    if (was === undefined || is === undefined || is === was || hosts.has(was) || !conn.usable) return
    metrics.lost('silent').add()
    conn.abort(new MosaikError('ERR_CLOSED', `the connection was closed because this host's address has changed from ${was} to ${is}`))
  }
  const probe = async (conn: PeerConnection): Promise<void> => {
    const controller = new AbortController()
    const { signal } = controller
    const stopTimer = clock.after(PROBE_MS, () => controller.abort())
    try {
      const stream = await conn.connection.newStream(PROBE_PROTOCOL, { signal, runOnLimitedConnection: true })
      stream.abort(new Error('the stream was opened only to test the connection'))
    } catch {
      // Act only if the probe timed out and the connection is still open. Any other error means that the peer has
      // refused the stream, which is expected and shows that the peer is alive.
      if (!signal.aborted || !conn.usable) return
      metrics.lost('silent').add()
      conn.abort(new MosaikError('ERR_TIMEOUT', `${conn.peer} did not answer within ${PROBE_MS} ms after this host's network changed`))
    } finally {
      stopTimer()
    }
  }
  const poll = (): void => {
    cancel = clock.after(toNextTick(clock.monotonic(), POLL_MS), poll)
    const before = { hosts, offset }
    hosts = hostsAt(clock.monotonic())
    offset = clock.now() - clock.monotonic()
    if (offset - before.offset > SLEPT_MS || hasLost(before.hosts, hosts)) {
      const usable = [...conns()].filter((conn) => conn.usable)
      logger.info('this host has lost an IP address or was asleep; probing %d connections to see whether they still work', usable.length)
      for (const conn of usable) void probe(conn)
      probingUntil = clock.monotonic() + PROBE_MS
    }
    // Close the connections whose local IP address has been replaced by a new one. Repeat this check for a while after
    // the network change, because the machine may get its new address a little later than it lost the old one.
    if (clock.monotonic() < probingUntil)
      for (const conn of conns()) endIfMoved(conn).catch(logFailure(logger, "checking a connection's local address"))
  }
  cancel = clock.after(toNextTick(clock.monotonic(), POLL_MS), poll)
  return () => cancel()
}

/**
 * Cached list of this machine's IP addresses. Listing them costs 0.1 ms, and all endpoints of a process poll at the
 * same time, so they share one result.
 */
let latest: { readonly at: number; readonly hosts: ReadonlySet<string> } = { at: Number.NEGATIVE_INFINITY, hosts: new Set() }

/** Returns this machine's IP addresses, except loopback and link-local ones. */
function outerHosts(now: number): ReadonlySet<string> {
  if (now - latest.at < POLL_MS / 2) return latest.hosts
  const outer = interfaceAddresses().filter(({ internal, address }) => !internal && !/^(?:fe80:|169\.254\.)/i.test(address))
  latest = { at: now, hosts: new Set(outer.map(({ address }) => address)) }
  return latest.hosts
}

function hasLost(before: ReadonlySet<string>, now: ReadonlySet<string>): boolean {
  return before !== now && [...before].some((host) => !now.has(host))
}
