import { bounded } from '../../groups/invariants/bounded.ts'
import { callOrder, currentReads, ownIndex } from '../../groups/invariants/calls.ts'
import { exactlyOnce } from '../../groups/invariants/exactly-once.ts'
import { nothingLost } from '../../groups/invariants/nothing-lost.ts'
import { sameState } from '../../groups/invariants/same-state.ts'
import { surprises } from '../../groups/invariants/surprises.ts'
import type { CollectionInvariant } from '../world/collections-sim.ts'
import { changes } from './changes.ts'
import { linearizableKeys } from './linearizable.ts'
import { models } from './models.ts'
import { onceForEver } from './once.ts'
import { onlineIsCurrent } from './online.ts'
import { forwards, replicas } from './replicas.ts'
import { asWritten, ownWrites, reaching } from './writes.ts'

/** The safety invariants, which must hold at every moment. The liveness goals are in `liveness.ts`. */
export const COLLECTION_INVARIANTS: readonly CollectionInvariant[] = [
  sameState, replicas, forwards, models, linearizableKeys, onceForEver, exactlyOnce, ownIndex, callOrder, currentReads,
  asWritten, ownWrites, reaching, onlineIsCurrent, nothingLost, changes, bounded, surprises,
] // prettier-ignore
