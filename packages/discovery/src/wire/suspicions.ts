import { canonical, decodeCanonical } from '@mosaik/core'
import { KEY_DIGITS } from '../logic/catalog/statement.ts'
import type { ReportedSuspicion } from '../logic/suspicions.ts'
import { MAX_SUSPICIONS_PER_MESSAGE } from './limits.ts'
import { asBytes, asList, asTime } from './primitives.ts'

const KEY_BYTES = KEY_DIGITS / 2
/**
 * Length of the shortened version id in a suspicion (a report that a peer may be down), in bytes. The id identifies one
 * version of that peer's catalog entry.
 */
const STATEMENT_BYTES = 8
const STATEMENT_DIGITS = 2 * STATEMENT_BYTES
const SUSPICION_BYTES = KEY_BYTES + STATEMENT_BYTES + 8 + 4
const MAX_AGE = 2 ** 32 - 1
export const MAX_SUSPICION_MESSAGE_BYTES: number = MAX_SUSPICIONS_PER_MESSAGE * SUSPICION_BYTES + 64

/**
 * Shortens the version id of a catalog entry to the prefix that is sent in a suspicion (a report that a peer is
 * unreachable).
 */
export function abbreviated(statementId: string): string {
  return statementId.slice(0, STATEMENT_DIGITS)
}

/**
 * Encodes suspicions (reports that a peer is unreachable). The result is a CBOR list whose only item is a byte string.
 * For each suspicion, that string holds the following, with numbers in big-endian order:
 * - the suspected peer's hashed id (16 bytes);
 * - the version id of that peer's catalog entry (first 8 bytes);
 * - `since`, the time at which the connection to the peer was lost (u64, ms);
 * - `age`, the time for which the sender has known of the suspicion (u32, ms).
 */
export function encodeSuspicions(suspicions: readonly ReportedSuspicion[]): Uint8Array {
  const bytes = new Uint8Array(suspicions.length * SUSPICION_BYTES)
  const view = new DataView(bytes.buffer)
  for (const [i, { key, statement, since, age }] of suspicions.entries()) {
    const at = i * SUSPICION_BYTES
    bytes.set(Uint8Array.fromHex(key + statement), at)
    view.setBigUint64(at + KEY_BYTES + STATEMENT_BYTES, BigInt(Math.floor(since)))
    view.setUint32(at + SUSPICION_BYTES - 4, Math.min(MAX_AGE, Math.max(0, Math.floor(age))))
  }
  return canonical([bytes])
}

/** Decodes a message, ignoring further list items, which later versions may add. Throws `ERR_PROTOCOL`. */
export function decodeSuspicions(message: Uint8Array): ReportedSuspicion[] {
  const [list] = asList(decodeCanonical(message), 'losses', 1, Number.POSITIVE_INFINITY)
  const bytes = asBytes(list, 'losses', MAX_SUSPICIONS_PER_MESSAGE * SUSPICION_BYTES, SUSPICION_BYTES)
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength)
  return Array.from({ length: bytes.length / SUSPICION_BYTES }, (_, i) => {
    const at = i * SUSPICION_BYTES
    const digits = bytes.subarray(at, at + KEY_BYTES + STATEMENT_BYTES).toHex()
    return {
      key: digits.slice(0, KEY_DIGITS),
      statement: digits.slice(KEY_DIGITS),
      since: asTime(Number(view.getBigUint64(at + KEY_BYTES + STATEMENT_BYTES)), 'since'),
      age: view.getUint32(at + SUSPICION_BYTES - 4),
    }
  })
}
