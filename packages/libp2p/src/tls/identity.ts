import type { PrivateKey } from '@libp2p/interface'
import { createSecureContext, type SecureContext, type SecureContextOptions } from 'node:tls'
import { createCertificate } from './certificate.ts'

/** What both ends of a TLS connection are set up with. */
export interface Identity {
  readonly options: SecureContextOptions
  /** The same, ready for dials. */
  readonly context: SecureContext
}

const VERSION = 'TLSv1.3'
/** The quickest first where the processor has AES. */
const CIPHERS = 'TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384:TLS_CHACHA20_POLY1305_SHA256'

export async function createIdentity(key: PrivateKey): Promise<Identity> {
  // The certificate itself proves a peer's id. Without an empty `ca`, Node would add its root certificates.
  const options = {
    ...(await createCertificate(key)),
    minVersion: VERSION,
    maxVersion: VERSION,
    ciphers: CIPHERS,
    ca: [],
  } satisfies SecureContextOptions
  let context: SecureContext | undefined
  return {
    options,
    get context() {
      return (context ??= createSecureContext(options))
    },
  }
}
