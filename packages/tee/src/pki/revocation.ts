import { compareBytes } from '@mosaik/core/internal'
import type { Refuse } from '../logic/refusal.ts'
import type { Certificate } from './certificate.ts'
import { bytesOf, childrenOf, derContentOf, firstChildOf, INTEGER, serialOf, readDer, SEQUENCE, derTimeOf } from './der.ts'
import { isSignature, isSignedOnce } from './signature.ts'

/** A parsed certificate revocation list (RFC 5280 section 5). */
export interface RevocationList {
  readonly signed: Uint8Array
  readonly signature: Uint8Array
  /** The issuer's name as DER. */
  readonly issuer: Uint8Array
  readonly thisUpdate: number
  readonly nextUpdate: number
  /** Returns whether the list contains this serial number, given as hex like `Certificate.serial`. */
  revokes(serial: string): boolean
}

/** Parses a revocation list. Throws an `Error` unless the bytes are exactly one list with a `nextUpdate` time. */
export function readRevocationList(der: Uint8Array): RevocationList {
  // Copy the bytes so that the caller cannot change them after the signature check. That check runs only once, but
  // every lookup reads serial numbers from these bytes.
  const [list, , signature] = childrenOf(readDer(Buffer.from(der)))
  const fields = childrenOf(list)
  // A revocation list may begin with an optional version field. Skip it if it is present.
  const first = fields[0]?.tag === INTEGER ? 1 : 0
  const [, issuer, thisUpdate, nextUpdate, entries] = fields.slice(first)
  const serials = entries?.tag === SEQUENCE ? childrenOf(entries).map(firstChildOf) : []
  if (serials.some(({ tag }) => tag !== INTEGER)) throw new Error('a serial number in the revocation list is not an integer')
  return {
    signed: bytesOf(list),
    signature: derContentOf(signature).subarray(1), // Skip the bit string's first byte, which counts its unused bits.
    issuer: bytesOf(issuer),
    thisUpdate: derTimeOf(thisUpdate),
    nextUpdate: derTimeOf(nextUpdate),
    revokes: (serial) => {
      // Compare the last byte of each serial number first, which rules out nearly all entries. Converting every serial
      // number to hex would take about a fifth as long as verifying a signature.
      const last = Number.parseInt(serial.slice(-2) || '0', 16)
      return serials.some((node) => node.source[node.end - 1] === last && serialOf(node) === serial)
    },
  }
}

/**
 * Checks a revocation list. Refuses it with `bad-crl` if `issuer` has not signed it, and with `stale-collateral` if it
 * is not valid at `now`.
 */
export function checkRevocationList(list: RevocationList, issuer: Certificate, now: number, refuse: Refuse): void {
  if (compareBytes(list.issuer, issuer.subject) !== 0) refuse('bad-crl', `the revocation list was not issued by ${issuer.name}`)
  if (!isSignedOnce(list, issuer.key, () => isSignature(list.signature, list.signed, issuer.key)))
    refuse('bad-crl', `the revocation list is not signed by ${issuer.name}`)
  if (now < list.thisUpdate)
    refuse('stale-collateral', `the revocation list of ${issuer.name} becomes valid in ${list.thisUpdate - now} ms`)
  if (now >= list.nextUpdate)
    refuse('stale-collateral', `the revocation list of ${issuer.name} expired ${now - list.nextUpdate} ms ago; fetch a new one`)
}
