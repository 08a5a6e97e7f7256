import type { WriteId } from '../../../logic/stamps/stamp-table.ts'

/** Number of sessions whose sums a counter keeps apart. The next session folds the sums into a new base. */
export const MAX_SHARES = 256

/** The sum of one client session's increments, with the stamp of the latest of them. */
export interface Share extends WriteId {
  readonly sum: number
}

/**
 * Records the increments that produced a number, so that a merge can add the increments of two lineages. Like stamps, it is kept
 * beside the state, and has no effect on the value until a merge.
 */
export interface MapCounter {
  /** The stamp of the value that the increments began from. Undefined if they began from a missing entry. */
  readonly base: WriteId | undefined
  /** One share for each session, in the order of their first increments. */
  readonly shares: readonly Share[]
}

export function stampsOf({ base, shares }: MapCounter): readonly WriteId[] {
  return base === undefined ? shares : [base, ...shares]
}

/**
 * Unites two counters with the same base by keeping each session's later share. `gain` is what the incoming shares add
 * to the value of `ours`.
 */
export function unite(ours: MapCounter, theirs: MapCounter): { readonly counter: MapCounter; readonly gain: number } {
  const shares = new Map(ours.shares.map((share) => [share.session, share]))
  let gain = 0
  for (const share of theirs.shares) {
    const own = shares.get(share.session)
    if (own !== undefined && own.number >= share.number) continue
    gain += share.sum - (own?.sum ?? 0)
    shares.set(share.session, share)
  }
  return { counter: { base: ours.base, shares: [...shares.values()] }, gain }
}
