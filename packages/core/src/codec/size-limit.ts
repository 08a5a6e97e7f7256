import { MAX_MESSAGE_BYTES } from '../link/link.ts'
import { NotData } from './data-form.ts'

/**
 * Size at which the encoders abandon a value that must fit into a message. A value can be small in memory and still have
 * a huge encoding, because a shared part is written each time that it occurs.
 *
 * The size is a quarter above the limit of a message. The callers check their exact limits afterwards, and can then tell
 * by how much a value misses them.
 */
export const ABANDONED_BYTES: number = 1.25 * MAX_MESSAGE_BYTES

/** Thrown by an encoder that has reached its limit. */
export class TooLarge extends NotData {
  constructor() {
    super(`has more than ${MAX_MESSAGE_BYTES} encoded bytes, counting a shared part each time that it occurs; split it`)
  }
}

/**
 * Returns the most that a full buffer should grow to. That is just beyond `limit`, where it then has to grow again, so no
 * write needs a check of its own. Throws `TooLarge` if the `certain` bytes of the encoding already exceed the limit.
 */
export function growthCap(certain: number, limit: number): number {
  if (certain > limit) throw new TooLarge()
  return limit + 1_024
}
