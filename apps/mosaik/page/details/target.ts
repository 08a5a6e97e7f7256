import { referenceOf } from '../../src/monitor/collections.ts'
import type { PageCollection } from '../../src/ui/types.ts'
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

export function targetOf(collection: PageCollection): Target {
  const { kind, command } = collection
  return { group: referenceOf(collection), kind, name: displayName(collection), command }
}
