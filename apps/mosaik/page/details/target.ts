import { referenceOf } from '../../src/monitor/collections.ts'
import type { Listing, PageCollection } from '../../src/ui/types.ts'
import type { Live } from '../live.ts'
import { displayName } from '../parts.tsx'

/** The collection that a panel reads and writes. */
export interface Target {
  /** Its reference in requests. */
  readonly group: string
  readonly kind: string
  readonly name: string
  /** The command that prints one of its values in full. */
  readonly command: string
}

/** Returns the target with the command for the opened entry or job, once the server has sent it. */
export function withCommand(target: Target, { value, contact }: Live<Listing>): Target {
  // While the page waits, the value is still that of the entry which was open before.
  return contact === 'waiting' || value?.command === undefined ? target : { ...target, command: value.command }
}

export function targetOf(collection: PageCollection): Target {
  const { kind, command } = collection
  return { group: referenceOf(collection), kind, name: displayName(collection), command }
}
