import { MAX_MESSAGE_BYTES } from '../link/link.ts'
import { NotData } from './data-form.ts'

/**
 * The encoders abandon a value a quarter above its limit. Their callers check the exact limits afterwards, and can then tell by
 * how much a value misses them.
 */
export const ABANDON_FACTOR = 1.25

/**
 * Size at which the encoders abandon a value that must fit into a message. A value can be small in memory and still have
 * a huge encoding, because a shared part is written each time that it occurs.
 */
export const ABANDONED_BYTES: number = ABANDON_FACTOR * MAX_MESSAGE_BYTES

/** Thrown by an encoder that has abandoned a value at the size `reached`. */
export class TooLarge extends NotData {
  constructor(reached: number) {
    super(`has more than ${reached / ABANDON_FACTOR} encoded bytes, counting a shared part each time that it occurs; split it`)
  }
}

/**
 * Returns the most that a full buffer should grow to. That is just beyond `limit`, where it then has to grow again, so no
 * write needs a check of its own. Throws `TooLarge` if the `certain` bytes of the encoding already exceed the limit.
 */
export function growthCap(certain: number, limit: number): number {
  if (certain > limit) throw new TooLarge(limit)
  return limit + 1_024
}
