export const REACHES = ['off', 'machine', 'lan', 'internet'] as const

/** How far a node looks for its network by the name alone. Each includes those before it. */
export type Reach = (typeof REACHES)[number]
/** `true` is `'internet'`, `false` is `'off'`. */
export type ZeroConfig = boolean | Reach

/** Ways of looking that are on. */
export interface Ways {
  readonly machine: boolean
  readonly mdns: boolean
  /** The Mainline DHT, the one of BitTorrent. */
  readonly mainline: boolean
  /** Whether a public table may be joined; whoever wants one joins it. */
  readonly publicTable: boolean
}

/** `mdns` wins over `asked`, and `limit` over both. */
export function waysOf(asked: ZeroConfig, mdns: boolean | undefined, limit: Reach): Ways {
  return {
    machine: includes(asked, 'machine') && includes(limit, 'machine'),
    mdns: (mdns ?? includes(asked, 'lan')) && includes(limit, 'lan'),
    mainline: includes(asked, 'internet') && includes(limit, 'internet'),
    publicTable: includes(limit, 'internet'),
  }
}

function includes(reach: ZeroConfig, needed: Reach): boolean {
  return typeof reach === 'boolean' ? reach : REACHES.indexOf(reach) >= REACHES.indexOf(needed)
}

/** Where peers are looked for without an address, in words. */
export const placesOf = ({ machine, mdns, mainline }: Ways): string[] => [
  ...(machine ? ['on this machine'] : []),
  ...(mdns ? ['on the local network (mDNS)'] : []),
  ...(mainline ? ['in the Mainline DHT'] : []),
]
