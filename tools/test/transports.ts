/** Where the processes of a campaign listen. Over TLS a killed peer is noticed at once, over QUIC after seconds: each has races of its own. */
export const LOOPBACK = { tls: '/ip4/127.0.0.1/tcp/0/tls', quic: '/ip4/127.0.0.1/udp/0/quic-v1' } as const

/** For the flag `--transport`. */
export function loopbackOf(transport: string): string {
  if (transport === 'tls' || transport === 'quic') return LOOPBACK[transport]
  throw new Error(`--transport is '${transport}'; it must be tls or quic`)
}
