const QUIC = '/ip4/127.0.0.1/udp/0/quic-v1'
export const TLS = '/ip4/127.0.0.1/tcp/0/tls'
/** A node's default transports, on loopback only. Nodes that listen on both use TLS. */
export const LISTEN: readonly string[] = [QUIC, TLS]
