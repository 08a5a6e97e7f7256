/**
 * Smallest integer that needs CBOR's 64-bit form. Encoders write smaller numbers in a shorter form. If a smaller
 * integer arrives in the 64-bit form anyway, its sender must have meant a bigint.
 */
const LEAST = 2n ** 32n

/**
 * Returns true if it is unclear whether a 64-bit CBOR integer with this value was written as a number or as a bigint.
 *
 * Release 0.1.0 of Mosaik wrote bigints as 64-bit integers. Other CBOR encoders use the same form for numbers from 2³²
 * upwards. So a safe integer of that size could be either.
 */
export function mayBeNumber(value: bigint): boolean {
  return (value < 0n ? -1n - value : value) >= LEAST && Number.isSafeInteger(Number(value))
}

/**
 * Returns a copy of the CBOR bytes in which ambiguous 64-bit integers decode as numbers instead of bigints. An integer
 * is ambiguous if its sender may have meant either type (see `mayBeNumber`). The function rewrites each such integer as
 * a 64-bit float.
 *
 * `places` lists the offsets of all 64-bit integers in `bytes`.
 */
export function withNumbers(bytes: Uint8Array, places: readonly number[]): Uint8Array {
  const copy = new Uint8Array(bytes)
  const view = new DataView(copy.buffer)
  for (const at of places) {
    const argument = view.getBigUint64(at + 1)
    const value = copy[at] === 0x1b ? argument : -1n - argument
    if (!mayBeNumber(value)) continue
    view.setUint8(at, 0xfb)
    view.setFloat64(at + 1, Number(value))
  }
  return copy
}
