/**
 * SQLite may store a whole number of a REAL column as a float or as an integer, and reads both as the same value. Which one it writes
 * depends on its version and on the statement. These functions bring a record into the form with integers.
 *
 * https://sqlite.org/fileformat2.html#record_format
 */

/** Sizes of the values of the serial types below 12. Higher types are texts and blobs. */
const SIZES = [0, 1, 2, 3, 4, 6, 8, 8, 0, 0, 0, 0]
const FLOAT = 7
const FLOAT_BYTES = 8
/** The type of the integer 0, which takes no bytes. The next type is that of 1. */
const ZERO = 8

/** Visits the floats of the record that begins at `from`. */
class Floats {
  readonly headerEnd: number
  /** Positions of the current float's type and value. */
  typeAt = 0
  valueAt = 0
  readonly #bytes: Buffer
  #nextType: number
  #nextValue: number

  constructor(bytes: Buffer, from: number) {
    this.#bytes = bytes
    this.#nextType = from
    this.headerEnd = from + this.#varint()
    this.#nextValue = this.headerEnd
  }

  next(): boolean {
    while (this.#nextType < this.headerEnd) {
      this.typeAt = this.#nextType
      this.valueAt = this.#nextValue
      const type = this.#varint()
      this.#nextValue += type < SIZES.length ? (SIZES[type] as number) : Math.floor((type - SIZES.length) / 2)
      if (type === FLOAT) return true
    }
    return false
  }

  #varint(): number {
    let value = 0
    do value = value * 128 + ((this.#bytes[this.#nextType] as number) & 127)
    while ((this.#bytes[this.#nextType++] as number) > 127)
    return value
  }
}

/** Whether SQLite may store this float as an integer. It does not if that would take eight bytes too. */
const isWhole = (value: number): boolean => Number.isInteger(value) && value >= -(2 ** 47) && value < 2 ** 47

function typeOfInteger(value: number): number {
  if (value === 0 || value === 1) return ZERO + value
  const magnitude = value < 0 ? -value - 1 : value
  if (magnitude < 2 ** 7) return 1
  if (magnitude < 2 ** 15) return 2
  if (magnitude < 2 ** 23) return 3
  return magnitude < 2 ** 31 ? 4 : 5
}

/** Returns false if the start of a record, between `from` and `to`, shows that the record has no whole float. */
export function mayHaveWholeReal(bytes: Buffer, from: number, to: number): boolean {
  const floats = new Floats(bytes, from)
  if (floats.headerEnd > to) return true
  while (floats.next()) if (floats.valueAt + FLOAT_BYTES > to || isWhole(bytes.readDoubleBE(floats.valueAt))) return true
  return false
}

/** Replaces the whole floats of the record at the start of `bytes` by integers, in place. Returns the record's new length. */
export function compactReals(bytes: Buffer, length: number): number {
  const floats = new Floats(bytes, 0)
  if (floats.headerEnd > length) throw new RangeError(`a row of ${length} bytes has a header of ${floats.headerEnd}`)
  let read = 0
  let written = 0
  while (floats.next()) {
    const value = bytes.readDoubleBE(floats.valueAt)
    if (!isWhole(value)) continue
    bytes.copyWithin(written, read, floats.valueAt)
    written += floats.valueAt - read
    read = floats.valueAt + FLOAT_BYTES
    const type = typeOfInteger(value)
    bytes[floats.typeAt] = type
    if (type < ZERO) written = bytes.writeIntBE(value, written, SIZES[type] as number)
  }
  bytes.copyWithin(written, read, length)
  return written + length - read
}
