import type { CollectionKind } from '../machine/types.ts'
import { CELL, ONCE } from './cell/kind.ts'
import type { Kind } from './kind.ts'
import { LOCKS } from './locks/kind.ts'
import { MAP } from './map/kind.ts'
import { PRIORITY_QUEUE } from './priority-queue/kind.ts'
import { SET } from './set/kind.ts'
import { TOPIC } from './topic/kind.ts'
import { VEC } from './vec/kind.ts'
import { WORK_QUEUE } from './work-queue/kind.ts'

export const COLLECTION_KINDS: Readonly<Record<CollectionKind, Kind>> = {
  map: MAP,
  vec: VEC,
  set: SET,
  cell: CELL,
  once: ONCE,
  'priority-queue': PRIORITY_QUEUE,
  locks: LOCKS,
  'work-queue': WORK_QUEUE,
  topic: TOPIC,
}
