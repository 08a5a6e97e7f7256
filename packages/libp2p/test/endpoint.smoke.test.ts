import { conformance } from './support/conformance.ts'

conformance('QUIC', () => ({ listen: ['/ip4/127.0.0.1/udp/0/quic-v1'] }))
conformance('TLS', () => ({ listen: ['/ip4/127.0.0.1/tcp/0/tls'] }))
