import { createPrivateKey, createPublicKey, generateKeyPairSync, sign } from 'node:crypto'
import type { KeyObject } from 'node:crypto'
import { formatTimestamp } from '../wire/timestamps.ts'

/** The fields of a mock certificate. */
export interface CertificateFields {
  subject: string
  issuer: string
  serial: number
  notBefore: number
  notAfter: number
  isAuthority: boolean
  /** The subject's key. */
  key: KeyObject
  /** The issuer's key, which signs the certificate. */
  signer: KeyObject
  /** Extensions, as pairs of object identifier and DER value. */
  extensions: readonly (readonly [id: string, value: Uint8Array])[]
}

/** The fields of a mock revocation list. */
export interface ListFields {
  issuer: string
  thisUpdate: number
  nextUpdate: number
  serials: readonly number[]
  signer: KeyObject
}

const ECDSA_WITH_SHA256 = '1.2.840.10045.4.3.2'
const COMMON_NAME = '2.5.4.3'
const BASIC_CONSTRAINTS = '2.5.29.19'
const KEY_USAGE = '2.5.29.15'
const SIGNS_CERTIFICATES_AND_LISTS = 0x06
const SIGNS = 0x80
const TRUE = Uint8Array.of(1, 1, 0xff)

/** Encodes a DER value with this identifier byte. The contents may have up to 64 KiB. */
export function der(tag: number, ...contents: readonly Uint8Array[]): Uint8Array {
  const content = Buffer.concat(contents)
  const { length } = content
  const head = length < 0x80 ? [length] : length < 0x100 ? [0x81, length] : [0x82, length >> 8, length & 0xff]
  return Uint8Array.from(Buffer.concat([Uint8Array.of(tag, ...head), content]))
}

export function sequence(...contents: readonly Uint8Array[]): Uint8Array {
  return der(0x30, ...contents)
}

/** Encodes an integer of up to 32 bits. */
export function integer(value: number): Uint8Array {
  const bytes = Buffer.alloc(5)
  bytes.writeUInt32BE(value, 1)
  const first = bytes.findIndex((byte, i) => i === 4 || byte !== 0 || (bytes[i + 1] ?? 0) >= 0x80)
  return der(2, bytes.subarray(first))
}

export function octets(value: Uint8Array): Uint8Array {
  return der(4, value)
}

/** Encodes an object identifier given in dotted decimal notation. Its first two numbers share one byte. */
export function oid(id: string): Uint8Array {
  const [first = 0, second = 0, ...others] = id.split('.').map(Number)
  return der(6, Uint8Array.from([40 * first + second, ...others].flatMap(base128)))
}

/** Generates a private key. */
export function newKey(namedCurve: 'P-256' | 'P-384' = 'P-256'): KeyObject {
  return generateKeyPairSync('ec', { namedCurve }).privateKey
}

export function keyBytes(key: KeyObject): Uint8Array {
  return Uint8Array.from(key.export({ type: 'pkcs8', format: 'der' }))
}

export function keyFrom(bytes: Uint8Array): KeyObject {
  return createPrivateKey({ key: Buffer.from(bytes), type: 'pkcs8', format: 'der' })
}

export function writeCertificate(fields: CertificateFields): Uint8Array {
  const { key, isAuthority } = fields
  const usage = Uint8Array.of(0, isAuthority ? SIGNS_CERTIFICATES_AND_LISTS : SIGNS)
  const extensions = [
    sequence(oid(BASIC_CONSTRAINTS), TRUE, octets(isAuthority ? sequence(TRUE) : sequence())),
    sequence(oid(KEY_USAGE), TRUE, octets(der(3, usage))),
    ...fields.extensions.map(([id, value]) => sequence(oid(id), octets(value))),
  ]
  return signed(
    fields.signer,
    der(0xa0, integer(2)),
    integer(fields.serial),
    sequence(oid(ECDSA_WITH_SHA256)),
    nameOf(fields.issuer),
    sequence(time(fields.notBefore), time(fields.notAfter)),
    nameOf(fields.subject),
    createPublicKey(key).export({ type: 'spki', format: 'der' }),
    der(0xa3, sequence(...extensions)),
  )
}

export function writeList({ issuer, thisUpdate, nextUpdate, serials, signer }: ListFields): Uint8Array {
  const entries = serials.map((serial) => sequence(integer(serial), time(thisUpdate)))
  return signed(
    signer,
    integer(1),
    sequence(oid(ECDSA_WITH_SHA256)),
    nameOf(issuer),
    time(thisUpdate),
    time(nextUpdate),
    ...(entries.length > 0 ? [sequence(...entries)] : []),
  )
}

export function pem(certificate: Uint8Array): string {
  const lines =
    Buffer.from(certificate)
      .toString('base64')
      .match(/.{1,64}/g) ?? []
  return `-----BEGIN CERTIFICATE-----\n${lines.join('\n')}\n-----END CERTIFICATE-----\n`
}

/** Encodes a number in 7-bit groups, most significant first. All bytes but the last have the high bit set. */
function base128(number: number): readonly number[] {
  const digits = [number & 0x7f]
  for (let rest = Math.floor(number / 128); rest > 0; rest = Math.floor(rest / 128)) digits.unshift((rest & 0x7f) | 0x80)
  return digits
}

function signed(key: KeyObject, ...fields: readonly Uint8Array[]): Uint8Array {
  const content = sequence(...fields)
  return sequence(content, sequence(oid(ECDSA_WITH_SHA256)), der(3, Uint8Array.of(0), sign('sha256', content, key)))
}

function nameOf(common: string): Uint8Array {
  return sequence(der(0x31, sequence(oid(COMMON_NAME), der(0x0c, Buffer.from(common)))))
}

function time(at: number): Uint8Array {
  return der(0x18, Buffer.from(formatTimestamp(at).replaceAll(/[-:T]/g, '')))
}
