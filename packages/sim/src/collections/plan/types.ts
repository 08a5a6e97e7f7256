import type { MembershipPlan, MembersPlan } from '../../groups/plan/types.ts'

export const KINDS = ['map', 'vec', 'set', 'cell', 'once', 'queue'] as const
export type KindName = (typeof KINDS)[number]

export interface CollectionPlan extends MembershipPlan {
  readonly kind: KindName
  /** The keys that clients write: either all strings or all numbers. */
  readonly keys: readonly (string | number)[]
  /** The capacity, if the collection is a priority queue. */
  readonly capacity: number | undefined
  /** The `sync.fetchBatchSize` option, or undefined for its default. */
  readonly fetchBatchSize: number | undefined
}

export interface CollectionsPlan extends MembersPlan {
  readonly groups: readonly CollectionPlan[]
}
