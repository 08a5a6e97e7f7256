/** The text of a *read key*, which lets a client read a group and nothing else. docs/protocol/steering.md has its format. */
import { blake3 } from '@noble/hashes/blake3.js'
import { MosaikError, type UniqueId } from '@mosaik/core'

export interface ReadKey {
  /** The hash of the group's secret, with which the group's id begins. */
  readonly hash: UniqueId
  /** The secret with which a reader proves its key. */
  readonly secret: UniqueId
  /** The Ed25519 key with which a reader checks that a peer has the full key. */
  readonly publicKey: UniqueId
  /** The first 8 hex digits of the id of the database or collection that the key is for, if it is for one. */
  readonly owner: string | undefined
}

const PREFIX = 'mosaik-read-'
const NO_OWNER = '00000000'
const FIELDS = /([\da-f]{64})([\da-f]{64})([\da-f]{64})([\da-f]{8})([\da-f]{8})(?![\da-f])/
/** Matches the remains of a read key, but not a secret such as `mosaik-read-model`. */
const REMAINS = /mosaik-read-(?:[\da-f]{8}|.{64})/is
const DAMAGED =
  'the secret looks like a read key, but it is incomplete, mistyped, or has other characters around it; copy the whole output of "mosaik read-key". If it is an ordinary secret, pass uniqueId(secret), which selects the same group'
const READ_ONLY = 'ReadOnly'

export function formatReadKey({ hash, secret, publicKey, owner = NO_OWNER }: ReadKey): string {
  const fields = hash + secret + publicKey + owner
  return PREFIX + fields + checksumOf(fields)
}

/** Returns undefined for an ordinary secret. Throws for a damaged read key, because as a secret it would select another group. */
export function parseReadKey(text: string): ReadKey | undefined {
  const [all, hash = '', secret = '', publicKey = '', owner = '', checksum] = FIELDS.exec(text) ?? []
  const hasFields = all !== undefined && checksum === checksumOf(hash + secret + publicKey + owner)
  if (hasFields && text === PREFIX + all)
    return {
      hash: hash as UniqueId,
      secret: secret as UniqueId,
      publicKey: publicKey as UniqueId,
      owner: owner === NO_OWNER ? undefined : owner,
    }
  if (hasFields || REMAINS.test(text)) throw new MosaikError('ERR_INVALID_OPTION', DAMAGED)
  return undefined
}

/** Returns the error for a call that a read key does not allow. `rest` completes the sentence "the key is read-only, so …". */
export function readOnlyError(rest: string): MosaikError {
  return new MosaikError('ERR_NOT_ALLOWED', `the key is read-only, so ${rest}`, { value: READ_ONLY })
}

export function isReadOnlyError(error: unknown): boolean {
  return MosaikError.is(error, 'ERR_NOT_ALLOWED') && error.value === READ_ONLY
}

function checksumOf(fields: string): string {
  return blake3(Buffer.from(fields), { dkLen: 4 }).toHex()
}
