import { Tagged } from 'cborg'
import { refuseCca } from '../logic/refusal.ts'
import type { CcaMeasurements } from '../types.ts'
import { readCbor, readCoseSign1 } from './cose.ts'
import type { CoseSign1 } from './cose.ts'

/**
 * An Arm CCA token (draft-ffm-rats-cca-token): the platform's claims and the realm's claims, each signed with its own
 * key.
 */
export interface CcaToken {
  /**
   * Version of the token format: 1 for earlier drafts of the specification (CBOR tag 399), and 2 for the current one
   * (CBOR tag 907).
   */
  readonly version: 1 | 2
  readonly platform: CcaPlatform
  readonly realm: CcaRealm
}

export interface CcaPlatform {
  readonly sign: CoseSign1
  /**
   * Hash of the public key of the realm (the protected virtual machine). By signing this hash, the platform vouches for
   * that key.
   */
  readonly challenge: Uint8Array
  readonly instanceId: string
  readonly implementationId: string
  readonly lifecycle: number
  /** Measurements of the platform's software components, as hex. */
  readonly software: readonly string[]
}

export interface CcaRealm {
  readonly sign: CoseSign1
  readonly challenge: Uint8Array
  readonly measurements: CcaMeasurements
  /**
   * The realm's public key as encoded in the token: a COSE_Key or, in earlier drafts of the specification, a bare
   * elliptic curve point.
   */
  readonly key: Uint8Array
  /**
   * The hash algorithm that ties the realm (the protected virtual machine) to its platform. Hashing the realm's public
   * `key` with it must give the `challenge` value in the platform's signed token.
   */
  readonly keyHash: 'sha256' | 'sha384' | 'sha512'
}

const MAX_BYTES = 64 * 1024
const COLLECTIONS: Readonly<Record<number, 1 | 2>> = { 399: 1, 907: 2 }
const [PLATFORM, REALM] = [44234, 44241]
const HASHES = { 'sha-256': 'sha256', 'sha-384': 'sha384', 'sha-512': 'sha512' } as const
const REPORT_DATA_BYTES = 64

export function readCcaToken(bytes: Uint8Array): CcaToken {
  if (bytes.length > MAX_BYTES) refuseCca('malformed', `the token has ${bytes.length} bytes; the limit is ${MAX_BYTES}`)
  try {
    const collection = readCbor(bytes, ...Object.keys(COLLECTIONS).map(Number))
    const version = collection instanceof Tagged ? COLLECTIONS[collection.tag] : undefined
    if (version === undefined) return refuseCca('unsupported', 'expected a platform token and a realm token under CBOR tag 907 or 399')
    const parts = new Claims((collection as Tagged).value)
    const part = (key: number): Uint8Array => (version === 1 ? parts.bytes(key) : bytesOf((parts.get(key) as readonly unknown[])[1]))
    return { version, platform: platformOf(readCoseSign1(part(PLATFORM))), realm: realmOf(readCoseSign1(part(REALM))) }
  } catch (error) {
    if ((error as { code?: unknown }).code === 'ERR_ATTESTATION') throw error
    return refuseCca('malformed', (error as Error).message)
  }
}

function platformOf(sign: CoseSign1): CcaPlatform {
  const claims = new Claims(readCbor(sign.payload))
  return {
    sign,
    challenge: claims.bytes(10),
    instanceId: claims.bytes(256).toHex(),
    implementationId: claims.bytes(2396).toHex(),
    lifecycle: claims.number(2395),
    software: claims.list(2399).map((component) => new Claims(component).bytes(2).toHex()),
  }
}

function realmOf(sign: CoseSign1): CcaRealm {
  const claims = new Claims(readCbor(sign.payload))
  const challenge = claims.bytes(10)
  if (challenge.length !== REPORT_DATA_BYTES)
    throw new Error(`the realm's challenge has ${challenge.length} bytes, not ${REPORT_DATA_BYTES}`)
  const rems = claims.list(44239).map((register) => bytesOf(register).toHex())
  const [rem0 = '', rem1 = '', rem2 = '', rem3 = ''] = rems
  const algorithm = claims.get(44240) as keyof typeof HASHES
  return {
    sign,
    challenge,
    measurements: { rim: claims.bytes(44238).toHex(), rem0, rem1, rem2, rem3, personalization: claims.bytes(44235).toHex() },
    key: claims.bytes(44237),
    keyHash: Object.hasOwn(HASHES, algorithm)
      ? HASHES[algorithm]
      : refuseCca('unsupported', `the realm token names the unknown hash algorithm ${JSON.stringify(algorithm)}`),
  }
}

/** Typed access to a CBOR map with integer keys. */
class Claims {
  readonly #map: ReadonlyMap<unknown, unknown>

  constructor(value: unknown) {
    if (!(value instanceof Map)) throw new Error("the token's claims are not a CBOR map")
    this.#map = value
  }

  get(key: number): unknown {
    if (!this.#map.has(key)) throw new Error(`the token's claim ${key} is missing`)
    return this.#map.get(key)
  }

  bytes(key: number): Uint8Array {
    return bytesOf(this.get(key), key)
  }

  number(key: number): number {
    const value = this.get(key)
    if (!Number.isSafeInteger(value)) throw new Error(`the token's claim ${key} is not a whole number`)
    return value as number
  }

  list(key: number): readonly unknown[] {
    const value = this.get(key)
    if (!Array.isArray(value)) throw new Error(`the token's claim ${key} is not a list`)
    return value
  }
}

function bytesOf(value: unknown, key?: number): Uint8Array {
  if (value instanceof Uint8Array) return value
  throw new Error(key === undefined ? 'a part of the token is not a byte string' : `the token's claim ${key} is not a byte string`)
}
