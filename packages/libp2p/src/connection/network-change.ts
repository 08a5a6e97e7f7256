import { MosaikError } from '@mosaik/core'
import { logFailure } from '../guard.ts'
import { interfaceAddresses, sourceFor } from '../system.ts'
import { toNextTick } from '../timers.ts'
import type { HeartbeatInit } from './heartbeat.ts'
import type { PeerConnection } from './peer-connection.ts'

/** How often a node looks whether its machine has moved, ms. */
const POLL_MS = 500
/** A connection that works answers within this time, ms. */
const PROBE_MS = 1500
/** The machine was asleep when its date has moved on by this much more than its clock, ms. */
const SLEPT_MS = 2000
/** No node serves this protocol. The refusal shows that the connection works. */
const PROBE_PROTOCOL = '/mosaik/probe/1.0'

/**
 * Probes every connection when the machine has lost an address or was asleep, and ends those that do not answer: sooner than their silence
 * would show. One whose own address has been replaced ends at once. Returns what stops it.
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
    // Without another route the address may return, as after a cable was pulled for a moment.
    if (was === undefined || is === undefined || is === was || hosts.has(was) || !conn.usable) return
    metrics.lost('silent').add()
    conn.abort(new MosaikError('ERR_CLOSED', `this machine has moved from ${was} to ${is}`))
  }
  const probe = async (conn: PeerConnection): Promise<void> => {
    const controller = new AbortController()
    const { signal } = controller
    const stopTimer = clock.after(PROBE_MS, () => controller.abort())
    try {
      const stream = await conn.connection.newStream(PROBE_PROTOCOL, { signal, runOnLimitedConnection: true })
      stream.abort(new Error('this was a probe'))
    } catch {
      if (!signal.aborted || !conn.usable) return // refused, as it should be, or gone
      metrics.lost('silent').add()
      conn.abort(new MosaikError('ERR_TIMEOUT', `${conn.peer} did not answer within ${PROBE_MS} ms after this machine had moved`))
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
      logger.info('this machine has lost an address or was asleep; probing %d connections', usable.length)
      for (const conn of usable) void probe(conn)
      probingUntil = clock.monotonic() + PROBE_MS
    }
    // The new address and its route may come a moment after the old one went.
    if (clock.monotonic() < probingUntil) for (const conn of conns()) endIfMoved(conn).catch(logFailure(logger, 'a route check'))
  }
  cancel = clock.after(toNextTick(clock.monotonic(), POLL_MS), poll)
  return () => cancel()
}

/** Read once for all endpoints of a process, which look at the same moments: a read costs 0.1 ms. */
let latest: { readonly at: number; readonly hosts: ReadonlySet<string> } = { at: Number.NEGATIVE_INFINITY, hosts: new Set() }

/** The addresses of this machine that others may use. */
function outerHosts(now: number): ReadonlySet<string> {
  if (now - latest.at < POLL_MS / 2) return latest.hosts
  const outer = interfaceAddresses().filter(({ internal, address }) => !internal && !/^(?:fe80:|169\.254\.)/i.test(address))
  latest = { at: now, hosts: new Set(outer.map(({ address }) => address)) }
  return latest.hosts
}

function hasLost(before: ReadonlySet<string>, now: ReadonlySet<string>): boolean {
  return before !== now && [...before].some((host) => !now.has(host))
}
