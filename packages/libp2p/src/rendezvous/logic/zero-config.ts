export const SCOPES = ['off', 'machine', 'lan', 'internet'] as const

/** How far a node looks for its network by the name alone. Each includes those before it. */
export type ZeroConfigScope = (typeof SCOPES)[number]
/** `true` is `'internet'`, `false` is `'off'`. */
export type ZeroConfig = boolean | ZeroConfigScope

/** Ways of looking that are on. */
export interface DiscoverySources {
  readonly machine: boolean
  readonly mdns: boolean
  /** The Mainline DHT, the one of BitTorrent. */
  readonly mainline: boolean
  /** Whether a public table may be joined; whoever wants one joins it. */
  readonly publicDht: boolean
}

/** `mdns` wins over `asked`, and `limit` over both. */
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

/** Where peers are looked for without an address, in words. */
export const describeSources = ({ machine, mdns, mainline }: DiscoverySources): string[] => [
  ...(machine ? ['on this machine'] : []),
  ...(mdns ? ['on the local network (mDNS)'] : []),
  ...(mainline ? ['in the Mainline DHT'] : []),
]
