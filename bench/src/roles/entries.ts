// The test data for collections. An entry has 100 bytes in canonical encoding: a key of 16 characters and a value of
// 81. Collections without keys get strings of the same 100 bytes.

/** Number of distinct keys that writes cycle through. */
export const KEYS = 100_000
/** Number of entries in a batch. */
export const BATCH = 1_000
export const ENTRY_BYTES = 100

const VALUE_CHARACTERS = 81
const TEXT_CHARACTERS = 98
const VALUES = 1_024
/**
 * This number is coprime to every power of ten, so its multiples modulo such a power visit every remainder in a
 * scattered order.
 */
const STRIDE = 618_033

export type Entry = readonly [key: string, value: string]

const values = Array.from({ length: VALUES }, (_, n) => `${n}`.padStart(VALUE_CHARACTERS, '.'))

/** Returns the `n`th element of a permutation of the numbers below `count`, which must be a power of ten. */
export const scattered = (n: number, count: number): number => (n * STRIDE) % count

export const keyOf = (n: number): string => `account:${String(n).padStart(8, '0')}`
/** Returns the key as a flat string, as if decoded from bytes, so that a read does not pay for flattening it. */
export const flatKeyOf = (n: number): string => Buffer.from(keyOf(n), 'latin1').toString('latin1')
export const valueOf = (n: number): string => values[n % VALUES] as string
export const textOf = (n: number): string => keyOf(n).padEnd(TEXT_CHARACTERS, '.')

/**
 * Creates all items before the measurement, and returns functions that cycle through them: singly, or in batches of a
 * thousand.
 */
export function rounds<T>(make: (n: number) => T): { one(): T; many(): readonly T[] } {
  const all = Array.from({ length: KEYS }, (_, n) => make(scattered(n, KEYS)))
  const lists = Array.from({ length: KEYS / BATCH }, (_, n) => all.slice(n * BATCH, (n + 1) * BATCH))
  let one = 0
  let many = 0
  return {
    one: () => all[(one = (one + 1) % all.length)] as T,
    many: () => lists[(many = (many + 1) % lists.length)] as readonly T[],
  }
}
