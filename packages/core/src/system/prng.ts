import { randomBytes } from 'node:crypto'
import type { Prng } from '../random/prng.ts'

const POOL_BYTES = 4096
const UINT32_RANGE = 2 ** 32
const FLOAT_BITS_LOW = 2 ** 26

/** The operating system's cryptographically secure random number generator. It is suitable for keys. */
export const systemPrng: Prng = createSystemPrng()

function createSystemPrng(): Prng {
  // A pool of random bytes serves 1024 numbers per system call. Bytes are never reused.
  let pool = new DataView(new ArrayBuffer(0))
  let next = 0
  const uint32 = (): number => {
    if (next === pool.byteLength) {
      const fresh = randomBytes(POOL_BYTES)
      pool = new DataView(fresh.buffer, fresh.byteOffset, fresh.byteLength)
      next = 0
    }
    const value = pool.getUint32(next)
    next += 4
    return value
  }
  return {
    uint32,
    // A double has 53 significant bits: 27 come from the first number and 26 from the second.
    float: () => ((uint32() >>> 5) * FLOAT_BITS_LOW + (uint32() >>> 6)) / (UINT32_RANGE * 2 ** 21),
    bytes: (length) => Uint8Array.from(randomBytes(length)),
  }
}
