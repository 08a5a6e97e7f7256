import { generateKeyPairSync, randomBytes, sign, X509Certificate } from 'node:crypto'
import { createSecureContext, type SecureContext, type SecureContextOptions } from 'node:tls'
import { publicKeyFromProtobuf, publicKeyToProtobuf } from '@libp2p/crypto/keys'
import type { PeerId, PrivateKey } from '@libp2p/interface'
import { peerIdFromPublicKey } from '@libp2p/peer-id'

// This file creates and verifies certificates according to libp2p's TLS specification. `@libp2p/tls` does the same, but
// is too slow: it takes 0.2 s to load, and 6 ms to check each certificate.
//
// A certificate is self-signed with a fresh key, not with the node's own key. An extension ties the certificate to the
// node. It carries the node's public key, and the node's signature of the fresh key.

const SIGNED_PREFIX = Buffer.from('libp2p-tls-handshake:')
const TAG = {
  integer: 0x02,
  bits: 0x03,
  octets: 0x04,
  oid: 0x06,
  text: 0x0c,
  time: 0x18,
  sequence: 0x30,
  set: 0x31,
  version: 0xa0,
  extensions: 0xa3,
}
const OID = {
  /** Object identifier of libp2p's extension: 1.3.6.1.4.1.53594.1.1. */
  identity: Buffer.from('060a2b0601040183a25a0101', 'hex'),
  /** Object identifier of ecdsa-with-SHA256. */
  signature: Buffer.from('06082a8648ce3d040302', 'hex'),
  commonName: Buffer.from('0603550403', 'hex'),
}
const CRITICAL = Buffer.from('0101ff', 'hex')
const SERIAL_BYTES = 8

/** Creates a fresh key and a certificate that binds it to the node's key, both as PEM. */
export async function createCertificate(identity: PrivateKey): Promise<{ readonly key: string; readonly cert: string }> {
  const { privateKey, publicKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
  const fresh = publicKey.export({ type: 'spki', format: 'der' })
  const proof = der(
    TAG.sequence,
    der(TAG.octets, publicKeyToProtobuf(identity.publicKey)),
    der(TAG.octets, await identity.sign(Buffer.concat([SIGNED_PREFIX, fresh]))),
  )
  const algorithm = der(TAG.sequence, OID.signature)
  const name = der(TAG.sequence, der(TAG.set, der(TAG.sequence, OID.commonName, der(TAG.text, Buffer.from('libp2p')))))
  const serial = randomBytes(SERIAL_BYTES)
  // Clear the top bit, so that the DER integer is positive. Set the next bit, so that it has no leading zero byte.
  serial[0] = ((serial[0] as number) & 0x7f) | 0x40
  const content = der(
    TAG.sequence,
    der(TAG.version, der(TAG.integer, Uint8Array.of(2))),
    der(TAG.integer, serial),
    algorithm,
    name,
    // The certificate lives only as long as its process. It is valid at all times, so that no clock has to be correct.
    der(TAG.sequence, der(TAG.time, Buffer.from('19700101000000Z')), der(TAG.time, Buffer.from('99991231235959Z'))),
    name,
    fresh,
    der(TAG.extensions, der(TAG.sequence, der(TAG.sequence, OID.identity, der(TAG.octets, proof)))),
  )
  const signature = der(TAG.bits, Uint8Array.of(0), sign('sha256', content, privateKey))
  const cert = new X509Certificate(der(TAG.sequence, content, algorithm, signature)).toString()
  return { key: privateKey.export({ type: 'pkcs8', format: 'pem' }) as string, cert }
}

/**
 * Returns the peer id that a certificate proves. Rejects if the certificate is missing, malformed or not signed by that
 * peer.
 */
export async function verifyCertificate(certificate: X509Certificate | undefined): Promise<PeerId> {
  if (certificate === undefined) throw new Error('the peer presented no certificate in the TLS handshake')
  // Find libp2p's certificate extension by searching the raw bytes for its object id, instead of parsing the
  // certificate. The search could match in another field, but an attacker gains nothing from that. Whatever follows the
  // match must still hold a signature of the certificate's public key, and only the owner of the peer id can make that
  // signature.
  const at = certificate.raw.indexOf(OID.identity)
  if (at === -1) throw new Error('the TLS certificate names no peer id, because it lacks the libp2p extension')
  const behind = certificate.raw.subarray(at + OID.identity.length)
  const isCritical = behind.subarray(0, CRITICAL.length).equals(CRITICAL)
  const [extension] = read(TAG.octets, isCritical ? behind.subarray(CRITICAL.length) : behind)
  const [key, rest] = read(TAG.octets, read(TAG.sequence, extension)[0])
  const [signature] = read(TAG.octets, rest)
  const identity = publicKeyFromProtobuf(key)
  const fresh = certificate.publicKey.export({ type: 'spki', format: 'der' })
  if (!(await identity.verify(Buffer.concat([SIGNED_PREFIX, fresh]), signature)))
    throw new Error('the TLS certificate is not signed by the peer that it names')
  return peerIdFromPublicKey(identity)
}

/** Encodes one ASN.1 value in DER. */
function der(tag: number, ...parts: readonly Uint8Array[]): Buffer {
  const content = Buffer.concat(parts)
  const { length } = content
  if (length < 0x80) return Buffer.concat([Uint8Array.of(tag, length), content])
  return Buffer.concat([Uint8Array.of(tag, 0x82, length >> 8, length), content])
}

/**
 * Returns the content of the first DER value in `bytes`, and the bytes after it. Throws if the value is malformed or
 * has another tag.
 */
function read(tag: number, bytes: Buffer): readonly [Buffer, Buffer] {
  const [found, first = 0] = bytes
  const more = first < 0x80 ? 0 : first - 0x80
  const start = 2 + more
  if (found !== tag || more > 2 || bytes.length < start)
    throw new Error('the TLS certificate is malformed: its libp2p extension has an invalid DER tag or length')
  const length = more === 0 ? first : bytes.readUIntBE(2, more)
  if (bytes.length < start + length)
    throw new Error(`the TLS certificate is truncated: a DER value of ${length} bytes in its libp2p extension is incomplete`)
  return [bytes.subarray(start, start + length), bytes.subarray(start + length)]
}

/** The TLS configuration of this node, for both inbound and outbound connections. */
export interface TlsIdentity {
  readonly options: SecureContextOptions
  /** The secure context that is created from `options`, for dials. */
  readonly context: SecureContext
}

const VERSION = 'TLSv1.3'
/** Cipher suites, ordered by their speed on processors with AES instructions. */
const CIPHERS = 'TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384:TLS_CHACHA20_POLY1305_SHA256'

export async function createTlsIdentity(key: PrivateKey): Promise<TlsIdentity> {
  // No certificate authority is needed, because a peer's certificate itself proves the peer's id. The empty `ca` stops
  // Node from adding its root certificates.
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
