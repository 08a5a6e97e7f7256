import { type Clock, createWatch, isAddress, joinAddress, type Logger, mapWatch, type Watch, type WatchSource } from '@mosaik/core'
import { dialAddresses } from '@mosaik/core/internal'
import { guarded } from '../guard.ts'
import type { Libp2pNode } from '../node.ts'
import type { ResolvedOptions } from '../options.ts'
import { interfacesFailure } from '../system.ts'
import { toNextTick } from '../timers.ts'
import { distance, isTlsText, isUnspecified, isZoneless, spreadByDistance } from './logic/dial-order.ts'
import { dialableOf } from './target.ts'

/** Interval at which the machine's network interfaces are polled, ms. */
const REFRESH_MS = 5000
/** Maximum number of addresses that a node advertises. */
const MAX_ADDRESSES = 32

/** The addresses at which this node can be dialled. */
export interface OwnAddresses {
  readonly watch: WatchSource<readonly string[]>
  /** True while this node has a public address or a relay address. */
  readonly online: WatchSource<boolean>
  /** Advertises additional addresses, replacing those that `source` announced before. */
  announce(source: string, addresses: readonly string[]): void
  close(reason: Error): void
}

/**
 * Tracks the addresses at which a started node can be dialled. They come from two sources:
 * - the node's listeners, on the network interfaces that the machine currently has;
 * - additional addresses that are announced for the node.
 */
export function watchAddresses(node: Libp2pNode, options: ResolvedOptions, clock: Clock, logger: Logger): OwnAddresses {
  const { id } = options
  const announced = new Map<string, readonly string[]>()
  const watch = createWatch<readonly string[]>([])
  const online = mapWatch(watch as Watch<readonly string[]>, (addresses) => addresses.some(reachesOut))
  const refresh = (): void => {
    const own = node.internals.addressManager
      .getAddressesWithMetadata()
      .filter(({ verified, type }) => verified || type === 'transport')
      .map(({ multiaddr }) => multiaddr.toString())
    const all = own.filter((address) => !isUnspecified(address) && !isZoneless(address))
    // Put the additional addresses that were passed to `announce` right after the first address. Some peers keep only
    // the first few addresses of a node, and would otherwise drop them.
    all.splice(1, 0, ...[...announced.values()].flat())
    // Put TLS addresses last. A node of an earlier release may have no TLS transport, and such a node ignores the whole
    // list if it has no transport for the first address.
    const ordered = [...all.filter((address) => !isTlsText(address)), ...all.filter(isTlsText)]
    const next = spreadByDistance(
      ordered.map((address) => joinAddress(address, id)),
      MAX_ADDRESSES,
    )
    if (next.join() === watch.value.join()) return
    node.setAdvertised(next)
    watch.set(Object.freeze(next))
  }
  const onChange = guarded(logger, 'updating the addresses of this node', refresh)
  const reportInterfaces = interfacesReporter(options, logger)
  let cancel = (): void => undefined
  const poll = (): void => {
    cancel = clock.after(toNextTick(clock.monotonic(), REFRESH_MS), poll)
    refresh()
    reportInterfaces()
  }
  const events = node.libp2p as unknown as EventTarget
  const changes = ['transport:listening', 'transport:close', 'self:peer:update']
  for (const change of changes) events.addEventListener(change, onChange)
  poll()
  return {
    watch,
    online,
    announce: (source, addresses) => {
      // Drop malformed addresses. Some addresses come from relays and peers, and a single malformed one would make this
      // node's whole catalog entry invalid.
      const valid = addresses.filter((address) => isAddress(address) && dialableOf([address]).length > 0)
      if (valid.length < addresses.length)
        logger.info(
          'ignoring %d malformed addresses that were reported for this node (source: %s)',
          addresses.length - valid.length,
          source,
        )
      announced.set(source, valid)
      refresh()
    },
    close: (reason) => {
      cancel()
      for (const change of changes) events.removeEventListener(change, onChange)
      watch.close(reason)
    },
  }
}

/**
 * Returns a function to call on each poll of the network interfaces. When listing the interfaces starts to fail, that
 * function logs one message. The level is `warn` if mDNS or a wildcard listen address needs the list, and `info`
 * otherwise.
 */
function interfacesReporter({ listen, mdns }: ResolvedOptions, logger: Logger): () => void {
  const level = mdns || listen.some(isUnspecified) ? 'warn' : 'info'
  let last: Error | undefined
  let isFailing = false
  return () => {
    const failure = interfacesFailure()
    if (failure !== last && !isFailing) {
      const advice = "if this persists, add this host's IP address to the option listen or announce"
      logger[level]('cannot list the network interfaces (%s); using the last known addresses, or loopback; %s', failure?.message, advice)
    }
    isFailing = failure !== last
    last = failure
  }
}

const reachesOut = (address: string): boolean => ['public', 'relay'].includes(distance(address))

/**
 * Returns true if dialling `address` would reach one of this node's own listeners. Announced addresses do not count,
 * because they may belong to a load balancer that also leads to other nodes.
 *
 * @param bound the listeners' addresses, one for each interface
 * @param listen the option `listen`
 */
export function isOwnAddress(address: string, bound: readonly string[], listen: readonly string[]): boolean {
  // If this node listens on 0.0.0.0, treat every address in 127.0.0.0/8 as its own. Such a listener accepts connections
  // to all of them, but `bound` lists only the addresses of interfaces. This matters on Debian, which resolves a
  // machine's own name to 127.0.1.1.
  const isOnWildcard = (each: string): boolean =>
    each.startsWith('/ip4/127.') && listen.includes(each.replace(/^\/ip4\/[^/]+/, '/ip4/0.0.0.0'))
  return dialAddresses(address).some((each) => bound.includes(each) || isOnWildcard(each))
}
