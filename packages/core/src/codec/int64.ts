/**
 * Smallest integer that needs CBOR's 64-bit form. If a smaller integer was written in that form, the writer meant a
 * bigint.
 */
const LEAST = 2n ** 32n

/**
 * Returns true if a 64-bit CBOR integer with this value could be either a number or a bigint. Other encoders write
 * numbers from 2³² upwards as 64-bit integers, whereas release 0.1.0 wrote bigints that way.
 */
export function mayBeNumber(value: bigint): boolean {
  return (value < 0n ? -1n - value : value) >= LEAST && Number.isSafeInteger(Number(value))
}

/**
 * Makes ambiguous 64-bit integers (see `mayBeNumber`) decode as numbers instead of bigints. Returns a copy of the CBOR
 * bytes with those integers rewritten as 64-bit floats. `places` lists the offsets of all 64-bit integers.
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
