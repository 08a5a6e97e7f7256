/** Smaller integers have a shorter head, so an encoder that writes one with 64 bits means a bigint. */
const LEAST = 2n ** 32n

/**
 * Returns true if this 64-bit integer is ambiguous: other encoders write numbers from 2³² upwards in this form, and
 * release 0.1.0 wrote bigints in it.
 */
export function mayBeNumber(value: bigint): boolean {
  return (value < 0n ? -1n - value : value) >= LEAST && Number.isSafeInteger(Number(value))
}

/**
 * Returns a copy in which each ambiguous 64-bit integer is replaced by a float, which has the same size. `places` are
 * the offsets of all 64-bit integers.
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
