import type { Clock, ConnectionInfo, Logger } from '@mosaik/core'
import { HostProber } from '@mosaik/core/internal'
import type { DialAddressBook } from '../dial/logic/address-book.ts'
import { distance, hostOf } from '../dial/logic/dial-order.ts'
import { logFailure } from '../guard.ts'
import { listenerAnswers } from '../transport/probes.ts'
import type { PeerConnection } from './peer-connection.ts'

/** Time for which a probe's socket waits, ms. A host that is further away is never taken for silent. */
const PROBE_SOCKET_MS = 900
/** Maximum number of a host's ports that are probed. */
const MAX_PROBED_PORTS = 4
const DIRECT_PORT = /^(\/ip[46]\/[^/]+\/(?:tcp|udp)\/\d+)(?:\/tls|\/quic-v1)?(?:\/p2p\/[^/]+)?$/

/**
 * Returns the ports at which the peer of a connection listens, on the host that the connection leads to. QUIC's come first,
 * since their probes cost the peer's event loop nothing. A relay's responses would say nothing about the peer, and this
 * node's own machine cannot vanish.
 */
export function probedPorts({ address, direction }: ConnectionInfo, known: readonly string[]): string[] {
  if (!DIRECT_PORT.test(address) || distance(address) === 'local') return []
  const onHost = (direction === 'outbound' ? [address, ...known] : known).filter((each) => hostOf(each) === hostOf(address))
  const ports = [...new Set(onHost.flatMap((each) => DIRECT_PORT.exec(each)?.[1] ?? []))].slice(0, MAX_PROBED_PORTS)
  return ports.sort((a, b) => Number(a.includes('/tcp/')) - Number(b.includes('/tcp/')))
}

export function createHostProber(conn: PeerConnection, book: DialAddressBook, clock: Clock, logger: Logger): HostProber {
  const info = { address: conn.connection.remoteAddr.toString(), direction: conn.connection.direction }
  return new HostProber({
    clock,
    addresses: () => (conn.usable ? probedPorts(info, book.get(conn.peer)) : []),
    probe: (address, onResponse) => {
      listenerAnswers(address, PROBE_SOCKET_MS).then((has) => has && onResponse(), logFailure(logger, "probing a peer's host"))
    },
    progress: () => conn.receivedBytes,
  })
}
