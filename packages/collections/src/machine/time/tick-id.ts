/** The facts that a leader packs into a tick's id, for later leaders. The state machine only compares ids. */
export interface TickLabel {
  /** A wall time that is not before the tick's time, ms. 0 if the leader could not tell. */
  readonly wall: number
  /** Whether the collection had several members, so that one clock is not enough to measure a downtime. */
  readonly isShared: boolean
  /** Whether another tick follows even if no timer runs, and no call enters the log before it unless this tick is recent. */
  readonly isFollowed: boolean
}

/** Ids below this one are random numbers, which the logs of release 0.5 hold. */
const FIRST_LABELLED = 2 ** 33
const FOLLOWED = 512
const SHARED = 1_024
const WALL_UNIT = 2_048

/** Returns an id that has `label`, ends in 9 bits of `random`, and differs from `previous`. */
export function tickIdOf({ wall, isShared, isFollowed }: TickLabel, random: number, previous: number): number {
  const timed = FIRST_LABELLED + Math.ceil(wall) * WALL_UNIT
  const base = (Number.isSafeInteger(timed) ? timed : FIRST_LABELLED) + (isShared ? SHARED : 0) + (isFollowed ? FOLLOWED : 0)
  const id = base + (random % FOLLOWED)
  return id === previous ? base + ((random + 1) % FOLLOWED) : id
}

export function labelOfTick(id: number): TickLabel | undefined {
  if (id < FIRST_LABELLED) return undefined
  return { wall: Math.floor((id - FIRST_LABELLED) / WALL_UNIT), isShared: id % WALL_UNIT >= SHARED, isFollowed: id % SHARED >= FOLLOWED }
}
