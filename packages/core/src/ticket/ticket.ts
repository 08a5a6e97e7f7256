import { inspect } from 'node:util'
import { isBytes } from '../check/bytes.ts'
import { check } from '../check/options.ts'
import { MosaikError } from '../check/error.ts'
import { deriveId, uniqueId } from '../id/unique-id.ts'
import type { Ticket } from './types.ts'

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
