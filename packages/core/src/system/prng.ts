import { randomBytes } from 'node:crypto'
import type { Prng } from '../random/prng.ts'

const POOL_BYTES = 4096
/** A leader draws this many for each `time` entry. A secret key is longer, so no copy of one stays in the pool. */
const MAX_POOLED_BYTES = 16
const UINT32_RANGE = 2 ** 32
const FLOAT_BITS_LOW = 2 ** 26

/** The operating system's cryptographically secure random number generator. It is suitable for keys. */
export const systemPrng: Prng = createSystemPrng()

function createSystemPrng(): Prng {
  // A pool of random bytes serves 1024 numbers per system call. Bytes are never reused.
  let pool = new DataView(new ArrayBuffer(0))
  let next = 0
  /** Returns the offset of `length` unused bytes in the pool. */
  const take = (length: number): number => {
    if (next + length > pool.byteLength) {
      const fresh = randomBytes(POOL_BYTES)
      pool = new DataView(fresh.buffer, fresh.byteOffset, fresh.byteLength)
      next = 0
    }
    next += length
    return next - length
  }
  const uint32 = (): number => {
    const at = take(4)
    return pool.getUint32(at)
  }
  const bytes = (length: number): Uint8Array => {
    if (!Number.isInteger(length) || length < 0 || length > MAX_POOLED_BYTES) return Uint8Array.from(randomBytes(length))
    const at = take(length)
    return new Uint8Array(pool.buffer, pool.byteOffset + at, length).slice()
  }
  return {
    uint32,
    // A double has 53 significant bits: 27 come from the first number and 26 from the second.
    float: () => ((uint32() >>> 5) * FLOAT_BITS_LOW + (uint32() >>> 6)) / (UINT32_RANGE * 2 ** 21),
    bytes,
  }
}
