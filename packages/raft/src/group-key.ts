import { MosaikError, randomId, type TicketValidator, toBytes, uniqueId, type UniqueId } from '@mosaik/core'
import { check, isBytes, otherCopyError, perProcess } from '@mosaik/core/internal'

/**
 * The secret that the members of a group share. It is never sent over the network. The object is opaque: printing or
 * copying it does not reveal the secret.
 */
export interface GroupKey {
  readonly '~groupKey': true
}

const secrets = perProcess('group keys', () => new WeakMap<GroupKey, UniqueId>())

/**
 * Derives a group key from a text or bytes. Everyone with the same secret gets the same key, so choose a secret that
 * cannot be guessed. A text of 64 hex digits is used as it is; anything else is hashed. Throws `ERR_INVALID_OPTION` for
 * an empty secret.
 */
export function groupKey(secret: string | Uint8Array): GroupKey {
  if (isBytes(secret)) {
    if (secret.length === 0) throw new MosaikError('ERR_INVALID_OPTION', 'the secret of a group key is empty; give at least one byte')
    return keyOf(uniqueId(secret))
  }
  return keyOf(uniqueId(checkSecret(secret)))
}

/** Returns a new group key of 32 random bytes. */
export function randomGroupKey(): GroupKey {
  return keyOf(randomId())
}

/**
 * Derives a group key from a ticket validator's secret, so that everyone who has that secret has the key.
 *
 * Throws `ERR_INVALID_OPTION` if the validator has no secret, or has an `id`. Its signature is then public, so anyone
 * could compute the key. `groupKey(validator.signature)` is the same key, for a program that adds an `id` later.
 */
export function groupKeyFrom(validator: TicketValidator): GroupKey {
  if (typeof validator?.signature !== 'string' || validator.secret !== true) {
    throw new MosaikError(
      'ERR_INVALID_OPTION',
      'groupKeyFrom needs a validator that has a secret and no id, since anyone could compute a key from public values; otherwise use groupKey(secret) or randomGroupKey()',
    )
  }
  return keyOf(uniqueId(validator.signature))
}

/**
 * Returns a copy of the key's 32 secret bytes, for use inside this package. Throws `ERR_INVALID_OPTION` if `key` is not
 * a group key.
 */
export function secretOf(key: GroupKey): Uint8Array {
  const secret = secrets.get(key)
  if (secret === undefined) {
    // Give a specific error if the key was created by an installed copy of another release of this library. Such a
    // key has the `~groupKey` property and is frozen. The check for being frozen rules out a mere clone of a key, which
    // has the property too.
    if (key?.['~groupKey'] && Object.isFrozen(key)) throw otherCopyError('the group key')
    throw new MosaikError('ERR_INVALID_OPTION', 'key must be made by groupKey(secret), randomGroupKey() or groupKeyFrom(validator)')
  }
  return toBytes(secret)
}

function checkSecret(secret: string): string {
  try {
    return check.text<string>('secret', secret)
  } catch {
    // The original error is dropped, because its message would show the secret.
    throw new MosaikError('ERR_INVALID_OPTION', 'the secret of a group key must be a non-empty string or bytes')
  }
}

function keyOf(secret: UniqueId): GroupKey {
  const key: GroupKey = Object.freeze({ '~groupKey': true as const })
  secrets.set(key, secret)
  return key
}
