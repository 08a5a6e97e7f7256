import { inspect } from 'node:util'
import { isBytes } from '../check/bytes.ts'
import { MosaikError } from '../check/error.ts'
import { check } from '../check/options.ts'
import type { NetworkId, PeerId, UniqueId } from '../id/types.ts'
import { deriveId, uniqueId } from '../id/unique-id.ts'
import type { Logger } from '../log/logger.ts'

/** An opaque credential in a peer's entry. Public: everyone in the network can read it. `id` = blake3(class ‖ data). */
export interface Ticket {
  readonly id: UniqueId
  readonly class: UniqueId
  /** A new copy on each access, if `createTicket` made the ticket. */
  readonly data: Uint8Array
}

/** Milliseconds since the epoch, or never. */
export type Expiration = number | 'never'

/** Whose ticket is judged, where and when. */
export interface TicketHolder {
  readonly peerId: PeerId
  readonly networkId: NetworkId
  readonly now: number
  /** Where a validator may say what the operator should know. */
  readonly logger?: Logger
}

/** Judges tickets of one class. `signature` names the validator and every option of it without ambiguity. */
export interface TicketValidator {
  readonly class: UniqueId
  readonly signature: UniqueId
  /** True when `signature` depends on a secret, so that it can serve as one. */
  readonly secret?: boolean
  /** Synchronous. Throws (`ERR_INVALID_TICKET` with the reason) when the ticket does not hold. */
  validate(data: Uint8Array, holder: TicketHolder): Expiration
}

/** A ticket of a class (an id or a name) with this content, copied. The same class and content make the same id. Throws `ERR_INVALID_OPTION`. */
export function createTicket(cls: string, data: Uint8Array | string): Ticket {
  if (typeof data !== 'string' && !isBytes(data))
    throw new MosaikError('ERR_INVALID_OPTION', 'the data of a ticket must be text or a Uint8Array')
  const bytes = typeof data === 'string' ? new TextEncoder().encode(data) : Uint8Array.from(data)
  const id = uniqueId(check.text<string>('class', cls))
  const ticket: Ticket = {
    id: deriveId(id, bytes),
    class: id,
    // Catalogs share their tickets with validators and applications.
    get data() {
      return bytes.slice()
    },
  }
  return Object.freeze(Object.defineProperty(ticket, inspect.custom, { value: () => ({ ...ticket }) }))
}
