import { X509Certificate } from 'node:crypto'
import type { KeyObject } from 'node:crypto'
import { bytesOf, childrenOf, derContentOf, serialOf, oidOf, readDer, SEQUENCE } from './der.ts'
import type { DerValue } from './der.ts'
import { isSignedOnce } from './signature.ts'

/** A parsed X.509 certificate. */
export interface Certificate {
  readonly x509: X509Certificate
  readonly key: KeyObject
  /** Common name of the subject; empty when there is none. */
  readonly name: string
  /** Serial number as hex, in the form that `RevocationList.revokes` takes. */
  readonly serial: string
  readonly notBefore: number
  readonly notAfter: number
  /** The subject's name as DER. */
  readonly subject: Uint8Array
  /** Values of extensions by their object identifiers. */
  readonly extensions: ReadonlyMap<string, Uint8Array>
}

const MAX_CERTIFICATES = 8
const MAX_BYTES = 16 * 1024
/**
 * Maximum number of entries in each cache of parsed certificates. A machine presents the same certificates with each
 * ticket, and parsing one takes longer than verifying it.
 */
const MAX_REMEMBERED = 256
const EXTENSIONS = 0xa3
const PEM = /\s*-----BEGIN CERTIFICATE-----([A-Za-z0-9+/=\s]+)-----END CERTIFICATE-----[\s\0]*/y
const certificates = new Map<string, Certificate>()
const issuers = new WeakMap<Certificate, WeakMap<Certificate, boolean>>()
const chains = new Map<string, readonly Certificate[]>()

/** Parses a DER certificate. Returns undefined unless the bytes are exactly one certificate. */
export function readCertificate(der: Uint8Array): Certificate | undefined {
  return der.length > MAX_BYTES ? undefined : remembered(certificates, textOf(der), () => parse(Buffer.from(der)))
}

/**
 * Parses a certificate chain given as PEM or as concatenated DER. Returns undefined if a certificate is invalid, or if
 * there are more than 8.
 */
export function readCertificates(chain: Uint8Array | string): readonly Certificate[] | undefined {
  const text = typeof chain === 'string' ? chain : textOf(chain)
  const read = (): readonly Certificate[] | undefined => {
    const parts = typeof chain !== 'string' && chain[0] === SEQUENCE ? splitDer(chain) : splitPem(text)
    const all = parts?.map(readCertificate)
    return all?.every((one) => one !== undefined) === true ? all : undefined
  }
  return text.length > MAX_BYTES ? read() : remembered(chains, text, read)
}

/**
 * Returns the cached value for `text`, or calls `read` and caches its result. The least recently used entry is evicted.
 */
function remembered<T>(known: Map<string, T>, text: string, read: () => T | undefined): T | undefined {
  const value = known.get(text) ?? read()
  if (value === undefined) return undefined
  known.delete(text)
  known.set(text, value)
  if (known.size > MAX_REMEMBERED) known.delete(known.keys().next().value as string)
  return value
}

/**
 * Returns whether `certificate` names `issuer` as its issuer, by name and key identifier. Does not verify the
 * signature.
 */
export function isNamedIssuer(issuer: Certificate, certificate: Certificate): boolean {
  const known = issuers.getOrInsertComputed(certificate, () => new WeakMap())
  return known.getOrInsertComputed(issuer, () => certificate.x509.checkIssued(issuer.x509))
}

export function isSignedBy(certificate: Certificate, issuer: Certificate): boolean {
  return isSignedOnce(certificate, issuer.key, () => {
    try {
      return certificate.x509.verify(issuer.key)
    } catch {
      return false // Verification throws if the issuer's key is of the wrong type.
    }
  })
}

function parse(der: Buffer): Certificate | undefined {
  try {
    const x509 = new X509Certificate(der)
    if (!der.equals(x509.raw)) return undefined // Reject trailing bytes, and PEM text embedded in the input.
    const fields = childrenOf(childrenOf(readDer(der))[0])
    return {
      x509,
      key: x509.publicKey,
      name: /^CN=(.*)$/m.exec(x509.subject)?.[1] ?? '',
      serial: serialOf(fields[1]),
      notBefore: x509.validFromDate.getTime(),
      notAfter: x509.validToDate.getTime(),
      subject: bytesOf(fields[5]),
      extensions: extensionsOf(fields.at(-1)),
    }
  } catch {
    return undefined
  }
}

/**
 * Parses a certificate's extensions. `field` is the last field of the certificate's signed part. If that field lacks
 * the DER tag for extensions, the certificate has none.
 */
function extensionsOf(field: DerValue | undefined): ReadonlyMap<string, Uint8Array> {
  if (field?.tag !== EXTENSIONS) return new Map()
  return new Map(
    childrenOf(childrenOf(field)[0]).map((extension) => {
      const parts = childrenOf(extension)
      return [oidOf(parts[0]), derContentOf(parts.at(-1))]
    }),
  )
}

function splitPem(text: string): Uint8Array[] | undefined {
  const parts: Uint8Array[] = []
  for (PEM.lastIndex = 0; PEM.lastIndex < text.length;) {
    const base64 = PEM.exec(text)?.[1]
    if (base64 === undefined || parts.length === MAX_CERTIFICATES) return undefined
    parts.push(Buffer.from(base64, 'base64'))
  }
  return parts.length === 0 ? undefined : parts
}

function splitDer(chain: Uint8Array): Uint8Array[] | undefined {
  const parts: Uint8Array[] = []
  for (let rest = chain; rest.length > 0; rest = rest.subarray(parts.at(-1)?.length)) {
    const [, size = 0, high = 0, low = 0] = rest
    // Certificates are between 256 and 65 535 bytes long, so their DER length always has two bytes.
    if (size !== 0x82 || parts.length === MAX_CERTIFICATES) return undefined
    parts.push(rest.subarray(0, 4 + high * 256 + low))
  }
  return parts
}

function textOf(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('latin1')
}
