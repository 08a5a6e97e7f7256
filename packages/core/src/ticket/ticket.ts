import { inspect } from 'node:util'
import { isBytes } from '../check/bytes.ts'
import { MosaikError } from '../check/error.ts'
import { check } from '../check/options.ts'
import type { NetworkId, PeerId, UniqueId } from '../id/types.ts'
import { deriveId, uniqueId } from '../id/unique-id.ts'
import type { Logger } from '../log/logger.ts'

/**
 * An opaque credential that a peer publishes in its catalog entry, where every node in the network can read it. Its
 * `id` is blake3(class ‖ data).
 */
export interface Ticket {
  readonly id: UniqueId
  readonly class: UniqueId
  /** The credential itself. If the ticket comes from `createTicket`, each access returns a new copy. */
  readonly data: Uint8Array
}

/** The time at which a ticket expires, in milliseconds since the epoch, or `'never'`. */
export type Expiration = number | 'never'

/** The context of a validation: the peer that presents the ticket, its network, and the current time. */
export interface TicketHolder {
  readonly peerId: PeerId
  readonly networkId: NetworkId
  /** Current time in milliseconds since the epoch. */
  readonly now: number
  /** Logger for warnings that the validator has for the operator. */
  readonly logger?: Logger
}

/**
 * Validates the tickets of one class (a kind of ticket, such as JWT). `signature` is part of the id of each group
 * that uses the validator. It is the validator's `id`, or else a fingerprint of all its options.
 */
export interface TicketValidator {
  readonly class: UniqueId
  readonly signature: UniqueId
  /**
   * True if the validator's `signature` is derived from a secret, so that outsiders cannot compute it. Only then can
   * `groupKeyFrom` use the signature to make a group key.
   */
  readonly secret?: boolean
  /**
   * Validates a ticket's data synchronously and returns its expiration. Throws `ERR_INVALID_TICKET`, with the reason,
   * if the ticket is invalid.
   */
  validate(data: Uint8Array, holder: TicketHolder): Expiration
}

/** A validator that was created with an `id`. Its policy can change while nodes use it. */
export interface UpdatableValidator<Options> extends TicketValidator {
  /**
   * Replaces the options that you pass, each as a whole, and keeps the others. `undefined` restores an option's default.
   * Everything that uses this validator drops the peers that no longer pass, and tries refused peers again. The change
   * is neither stored nor sent to other processes. Throws `ERR_INVALID_OPTION`, and then changes nothing.
   */
  update(changes: { readonly [Name in keyof Options]?: Options[Name] | undefined }): void
}

/**
 * Creates a ticket of the class `cls` (an id or a name) that holds a copy of `data`. Tickets with the same class and
 * data have the same id. Throws `ERR_INVALID_OPTION` for invalid arguments.
 */
export function createTicket(cls: string, data: Uint8Array | string): Ticket {
  if (typeof data !== 'string' && !isBytes(data))
    throw new MosaikError('ERR_INVALID_OPTION', 'the data of a ticket must be text or a Uint8Array')
  const bytes = typeof data === 'string' ? new TextEncoder().encode(data) : Uint8Array.from(data)
  const id = uniqueId(check.text<string>('class', cls))
  const ticket: Ticket = {
    id: deriveId(id, bytes),
    class: id,
    // Each access returns a copy. The catalog hands the same ticket object to validators and applications, and none of
    // them may be able to change the bytes for the others.
    get data() {
      return bytes.slice()
    },
  }
  return Object.freeze(Object.defineProperty(ticket, inspect.custom, { value: () => ({ ...ticket }) }))
}
