import { HOLDING_COUNTS } from '../harness/holdings.ts'
import type { CoordinationRun } from '../harness/run.ts'

/** The invariants of the `locks` simulation, and the guarantee that each one checks. */
export const LOCK_RULES = {
  'tokens-grow': 'a token is greater than that of every earlier grant in its lineage, and in others up to clock error (LockHolder.token)',
  'grants-keep-order': 'requests are granted in the order in which the leader received them (LocksWriter.acquire)',
  'free-locks-are-granted': 'a request waits only for a holder, an earlier request or the leases of another lineage (LocksWriter)',
  'holders-tell-the-truth': 'holders() lists the holders that have a lock, and none that has released it (LocksReader.holders)',
  'merges-fence': 'after a merge, only holders of the continuing lineage with a token above those of the other keep a lock (defineLocks)',
  'quorum-waits': 'with `quorum`, no lineage in memory and no child grants a lock in its first 20 s (defineLocks)',
  'release-ends': 'release() aborts the signal, and returns within `leaseTimeout` (HeldLock.release)',
} as const

/** The situations that the `locks` simulation counts. */
export const LOCK_COUNTS = [
  'grants',
  'grants after a wait',
  'locks shared',
  'grants in two lineages at once',
  'locks taken over from a killed holder',
  'requests given up',
  'tries refused',
  'locks lost in a merge',
  ...HOLDING_COUNTS,
] as const

export type LocksRun = CoordinationRun<keyof typeof LOCK_RULES, (typeof LOCK_COUNTS)[number]>
