import type { CollectionState } from '../../src/monitor/index.ts'
import { referenceOf } from '../../src/monitor/collections.ts'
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

const COMMANDS: Readonly<Record<string, readonly [name: string, action: string]>> = {
  map: ['map', 'get KEY'],
  vec: ['vec', 'get INDEX'],
  set: ['set', 'ls'],
  'priority-queue': ['queue', 'get KEY'],
  'work-queue': ['jobs', 'get ID'],
}

export function targetOf(collection: CollectionState): Target {
  const { kind, database } = collection
  const name = displayName(collection)
  const [command, action] = COMMANDS[kind] ?? [kind, 'get']
  const place = database === undefined ? '' : ` --database ${displayName(database)}`
  return { group: referenceOf(collection), kind, name, command: `mosaik ${command} ${name} ${action}${place}` }
}
