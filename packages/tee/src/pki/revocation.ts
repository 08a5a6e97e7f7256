import { compareBytes } from '@mosaik/core'
import type { Refuse } from '../logic/refusal.ts'
import type { Certificate } from './certificate.ts'
import { bytesOf, childrenOf, contentOf, firstOf, INTEGER, numberOf, readDer, SEQUENCE, timeOf } from './der.ts'
import { isSignature, isSignedOnce } from './signature.ts'

/** A certificate revocation list (RFC 5280 section 5), read once. */
export interface RevocationList {
  readonly signed: Uint8Array
  readonly signature: Uint8Array
  /** The issuer's name as DER. */
  readonly issuer: Uint8Array
  readonly thisUpdate: number
  readonly nextUpdate: number
  /** Takes hex digits, as certificates have them. */
  revokes(serial: string): boolean
}

/** Throws an `Error` for anything but one whole list that says when the next one comes. */
export function readRevocationList(der: Uint8Array): RevocationList {
  const [list, , signature] = childrenOf(readDer(Buffer.from(der))) // a copy: the signature is checked once, and serial numbers are read later
  const fields = childrenOf(list)
  const first = fields[0]?.tag === INTEGER ? 1 : 0 // the version may be left out
  const [, issuer, thisUpdate, nextUpdate, entries] = fields.slice(first)
  const serials = entries?.tag === SEQUENCE ? childrenOf(entries).map(firstOf) : []
  if (serials.some(({ tag }) => tag !== INTEGER)) throw new Error('a serial number is not an integer')
  return {
    signed: bytesOf(list),
    signature: contentOf(signature).subarray(1), // behind the number of unused bits
    issuer: bytesOf(issuer),
    thisUpdate: timeOf(thisUpdate),
    nextUpdate: timeOf(nextUpdate),
    revokes: (serial) => {
      // Making text of every number would cost a fifth of a signature check; the last byte rules out nearly all.
      const last = Number.parseInt(serial.slice(-2) || '0', 16)
      return serials.some((node) => node.source[node.end - 1] === last && numberOf(node) === serial)
    },
  }
}

/** Refuses a list that this authority has not signed (`bad-crl`), or that is not valid now (`stale-collateral`). */
export function checkRevocationList(list: RevocationList, issuer: Certificate, now: number, refuse: Refuse): void {
  if (compareBytes(list.issuer, issuer.subject) !== 0) refuse('bad-crl', `the revocation list has another issuer than ${issuer.name}`)
  if (!isSignedOnce(list, issuer.key, () => isSignature(list.signature, list.signed, issuer.key)))
    refuse('bad-crl', `the revocation list is not signed by ${issuer.name}`)
  if (now < list.thisUpdate)
    refuse('stale-collateral', `the revocation list of ${issuer.name} is valid only in ${list.thisUpdate - now} ms`)
  if (now >= list.nextUpdate)
    refuse('stale-collateral', `the revocation list of ${issuer.name} expired ${now - list.nextUpdate} ms ago; fetch a new one`)
}
