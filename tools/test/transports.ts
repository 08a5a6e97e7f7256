/**
 * Listen addresses for the processes of a campaign. A killed peer is noticed at once over TLS and after seconds over
 * QUIC, so each transport has its own races.
 */
export const LOOPBACK = { tls: '/ip4/127.0.0.1/tcp/0/tls', quic: '/ip4/127.0.0.1/udp/0/quic-v1' } as const

/** Returns the listen address for a value of the flag `--transport`. */
export function loopbackOf(transport: string): string {
  if (transport === 'tls' || transport === 'quic') return LOOPBACK[transport]
  throw new Error(`--transport is '${transport}'; it must be tls or quic`)
}
