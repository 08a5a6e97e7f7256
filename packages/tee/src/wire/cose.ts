import { canonical } from '@mosaik/core'
import { decode, Tagged } from 'cborg'

/** A parsed COSE_Sign1 message (RFC 9052 section 4.2): its payload, its signature, and the bytes that are signed. */
export interface CoseSign1 {
  readonly payload: Uint8Array
  /** The hash function of the signature algorithm that the message names in its protected (signed) header. */
  readonly hash: 'sha256' | 'sha384'
  readonly signed: Uint8Array
  /** The ECDSA values r and s, concatenated. */
  readonly signature: Uint8Array
}

const SIGN1 = 18
const ALGORITHM = 1
/** Hash functions of the supported COSE algorithms, ES256 and ES384. */
const HASHES: Readonly<Record<number, 'sha256' | 'sha384'>> = { [-7]: 'sha256', [-35]: 'sha384' }

/**
 * Decodes CBOR, with maps as `Map`. Throws an `Error` for invalid CBOR, and for any tag that is not listed in `tags`.
 */
export function readCbor(bytes: Uint8Array, ...tags: readonly number[]): unknown {
  const readers = Object.fromEntries(tags.map((tag) => [tag, Tagged.decoder(tag)]))
  return decode(bytes, { useMaps: true, rejectDuplicateMapKeys: true, tags: readers })
}

/** Parses a COSE_Sign1 message. Throws an `Error` if it is invalid or uses an unsupported algorithm. */
export function readCoseSign1(bytes: Uint8Array): CoseSign1 {
  const value = readCbor(bytes, SIGN1)
  const [header, , payload, signature] = (value instanceof Tagged ? value.value : []) as readonly unknown[]
  if (!(header instanceof Uint8Array) || !(payload instanceof Uint8Array) || !(signature instanceof Uint8Array))
    throw new Error('expected a COSE_Sign1 message')
  const algorithm = (readCbor(header) as ReadonlyMap<unknown, unknown>).get(ALGORITHM)
  const hash = HASHES[Number(algorithm)]
  if (hash === undefined)
    throw new Error(`the COSE message is signed with the algorithm ${String(algorithm)}; expected one of ${Object.keys(HASHES).join(', ')}`)
  return { payload, hash, signed: canonical(['Signature1', header, new Uint8Array(), payload]), signature }
}
