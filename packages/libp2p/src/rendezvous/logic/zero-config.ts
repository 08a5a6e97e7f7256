export const SCOPES = ['off', 'machine', 'lan', 'internet'] as const

/**
 * How far a node searches for peers when it knows only the network's name. Each scope includes the ones before it in
 * `SCOPES`.
 */
export type ZeroConfigScope = (typeof SCOPES)[number]
/**
 * Where a node looks for peers when it knows only the network's name. `true` means `'internet'`, and `false` means
 * `'off'`.
 */
export type ZeroConfig = boolean | ZeroConfigScope

/** The discovery sources that are enabled. */
export interface DiscoverySources {
  readonly machine: boolean
  readonly mdns: boolean
  /** Whether BitTorrent's Mainline DHT is used. */
  readonly mainline: boolean
  /**
   * Whether the node may join the public Kademlia DHT. This is only a permission: the node does not join that DHT
   * unless it is asked to.
   */
  readonly publicDht: boolean
}

/**
 * Returns the discovery sources to enable. `asked` is the option `zeroConfig`. The option `mdns`, if set, overrides
 * `asked` for mDNS only. `limit` is the widest scope allowed, and sources beyond it stay off.
 */
export function discoverySourcesOf(asked: ZeroConfig, mdns: boolean | undefined, limit: ZeroConfigScope): DiscoverySources {
  return {
    machine: includes(asked, 'machine') && includes(limit, 'machine'),
    mdns: (mdns ?? includes(asked, 'lan')) && includes(limit, 'lan'),
    mainline: includes(asked, 'internet') && includes(limit, 'internet'),
    publicDht: includes(limit, 'internet'),
  }
}

function includes(scope: ZeroConfig, needed: ZeroConfigScope): boolean {
  return typeof scope === 'boolean' ? scope : SCOPES.indexOf(scope) >= SCOPES.indexOf(needed)
}

/** Returns a phrase for each enabled way of finding peers, for use in error messages. */
export const describeSources = ({ machine, mdns, mainline }: DiscoverySources): string[] => [
  ...(machine ? ['on this host'] : []),
  ...(mdns ? ['on the local network (mDNS)'] : []),
  ...(mainline ? ['in the Mainline DHT'] : []),
]
