/** Maximum number of addresses that one dial tries. */
export const MAX_CANDIDATES = 16

const PRIVATE_IP4 = /^\/ip4\/(?:10\.|192\.168\.|172\.(?:1[6-9]|2\d|3[01])\.|169\.254\.|100\.(?:6[4-9]|[7-9]\d|1[01]\d|12[0-7])\.)/
const PRIVATE_IP6 = /^\/ip6\/(?:f[cd][0-9a-f]{2}:|fe80:)/i
const LOOPBACK = /^\/(?:ip4\/127\.|ip6\/(?:::1|0:0:0:0:0:0:0:1)\/)/i

/** Classifies where an address leads: to this machine, a private network, the internet, or through a relay. */
export function distance(address: string): 'local' | 'private' | 'public' | 'relay' {
  if (address.includes('/p2p-circuit')) return 'relay'
  if (LOOPBACK.test(address) || /^\/(?:unix|memory)\//.test(address)) return 'local'
  return PRIVATE_IP4.test(address) || PRIVATE_IP6.test(address) ? 'private' : 'public'
}

const NEAR = { local: 0, private: 1, public: 2, relay: 3 } as const

/** Returns true for a near address: one on this machine or in a private network. */
export const isNear = (address: string): boolean => NEAR[distance(address)] <= NEAR.private

/** Returns true for an address of Mosaik's TLS transport (`…/tcp/<port>/tls`). */
export const isTlsText = (address: string): boolean => /^\/[^/]+\/[^/]+\/tcp\/\d+\/tls(?:\/p2p\/[^/]+)?$/.test(address)

/**
 * Returns true for a TLS address on this machine or in a private network. A dial to such an address fails unless TCP
 * connects within 250 ms.
 */
export const isNearTls = (address: string): boolean => isTlsText(address) && isNear(address)

/** Returns the host part of a direct address, such as `/ip4/10.0.0.1`. A relay address is returned whole. */
export const hostOf = (address: string): string => (distance(address) === 'relay' ? address : address.split('/', 3).join('/'))

/** True for a direct connection over TCP, with or without TLS. */
export const isTcpText = (address: string): boolean => /^\/[^/]+\/[^/]+\/tcp\/\d+(?:\/tls)?(?:\/p2p\/[^/]+)?$/.test(address)

/** Returns true for an IPv6 link-local address without a zone id. Such an address cannot be dialled. */
export const isZoneless = (address: string): boolean => /^\/ip6\/fe80:/i.test(address)

/** Returns true for a wildcard address (`0.0.0.0` or `::`). */
export const isUnspecified = (address: string): boolean => /^\/(?:ip4\/0\.0\.0\.0|ip6\/::|ip6\/0:0:0:0:0:0:0:0)(?:\/|$)/.test(address)

/**
 * Selects at most `max` addresses and keeps their order. It takes addresses of each kind (local, private, public,
 * relay) in turn, so that a machine's many private addresses cannot crowd out its only public one.
 */
export function spreadByDistance(addresses: readonly string[], max: number): string[] {
  const all = [...new Set(addresses)]
  if (all.length <= max) return all
  const count = { local: 0, private: 0, public: 0, relay: 0 }
  const turns = all.map((address) => ({ address, turn: count[distance(address)]++ }))
  const chosen = new Set(turns.toSorted((a, b) => a.turn - b.turn).slice(0, max))
  return turns.filter((each) => chosen.has(each)).map(({ address }) => address)
}

/**
 * Sorts a peer's addresses for dialling. Drops undialable addresses, and returns at most `MAX_CANDIDATES`.
 *
 * The sort criteria are, in order:
 * 1. Distance: local and private addresses come first, and relays last.
 * 2. Transport: among local and private addresses, TLS comes first because it is faster. Among public addresses, QUIC
 *    comes first because it copes with packet loss and NATs.
 * 3. IP version: IPv6 precedes IPv4.
 *
 * Addresses that tie keep their order.
 */
export function dialOrder(addresses: readonly string[]): string[] {
  const dialable = addresses.filter((address) => !isUnspecified(address) && !isZoneless(address))
  return spreadByDistance(dialable, MAX_CANDIDATES).toSorted(byPreference)
}

/** Compares two addresses by their place in `dialOrder`. */
export const byPreference = (a: string, b: string): number => rank(a) - rank(b)

const rank = (address: string): number => NEAR[distance(address)] * 8 + preference(address) * 2 + (address.startsWith('/ip6/') ? 0 : 1)

function preference(address: string): number {
  if (isTlsText(address)) return isNear(address) ? 0 : 2
  return address.includes('/quic-v1') ? 1 : 3
}

const PAUSES_MS = { local: 25, private: 100, public: 250, relay: 250 } as const

/**
 * Head start that a peer's TLS address gets before another transport is dialled, ms. It is longer than the usual delay
 * between dials, because TLS is preferred and the first connection to succeed is kept.
 */
const TLS_PAUSE_MS = 250

/**
 * Returns the delay between dialling `address` and dialling `next`, ms. It is about the time in which `address` should
 * respond.
 */
export const staggerMs = (address: string, next: string = address): number =>
  isTlsText(address) && !isTlsText(next) ? TLS_PAUSE_MS : PAUSES_MS[distance(address)]
