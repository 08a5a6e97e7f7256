// The test data for collections. An entry has 100 bytes in canonical encoding: a key of 16 characters and a value of 81.

/** Number of distinct keys that writes cycle through. */
const KEYS = 100_000
const VALUE_CHARACTERS = 81
const VALUES = 1_024
/**
 * This number is coprime to every power of ten, so its multiples modulo such a power visit every remainder in a
 * scattered order.
 */
const STRIDE = 618_033

const values = Array.from({ length: VALUES }, (_, n) => `${n}`.padStart(VALUE_CHARACTERS, '.'))

/** Returns the `n`th element of a permutation of the numbers below `count`, which must be a power of ten. */
const scattered = (n: number, count: number): number => (n * STRIDE) % count

export const keyOf = (n: number): string => `account:${String(n).padStart(8, '0')}`
export const valueOf = (n: number): string => values[n % VALUES] as string
/** Creates all items before the measurement, and returns a function that cycles through them. */
export function rounds<T>(make: (n: number) => T): () => T {
  const all = Array.from({ length: KEYS }, (_, n) => make(scattered(n, KEYS)))
  let at = 0
  return () => all[(at = (at + 1) % all.length)] as T
}
