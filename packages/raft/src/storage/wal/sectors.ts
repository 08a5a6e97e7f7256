/** Size of the unit that a disk writes atomically. */
const SECTOR_BYTES = 512
/**
 * Bytes of log data in each disk sector. The remaining, last byte holds the marker `SECTOR_MARK`. An offset that counts
 * only log data, and not these markers, is called a logical offset.
 */
const LOG_BYTES = SECTOR_BYTES - 1
/**
 * Value of the last byte of every completely written sector. It lets recovery tell an unfinished sector from a
 * corrupted one, whatever the entries contain.
 *
 * An unfinished sector ends with a zero instead, because preallocated space is filled with zeros. The value is chosen
 * so that no single flipped bit turns it into zero, or zero into it.
 */
export const SECTOR_MARK = 0xa5

/** Converts a logical offset, which does not count the marker byte at the end of each sector, into a file offset. */
export function fileOffset(offset: number): number {
  return offset + Math.floor(offset / LOG_BYTES)
}

/** Returns the number of the sector that contains this offset into the log data (marker bytes not counted). */
export function sectorOf(offset: number): number {
  return Math.floor(offset / LOG_BYTES)
}

/** Returns the offset into the log data (marker bytes not counted) at which a sector ends. */
export function sectorEnd(sector: number): number {
  return (sector + 1) * LOG_BYTES
}

/**
 * Inserts a marker byte at the end of each disk sector of the data in `block`. When the file is read later, a marker
 * shows that its sector was written completely.
 *
 * The function works in place. Before the call, `block` holds `marks` spare bytes, one for each marker, followed by the
 * data. After the call, data and markers fill the whole block.
 *
 * `at` is the offset of the data in the segment file, not counting markers.
 */
export function insertMarks(block: Buffer, marks: number, at: number): void {
  let [from, to, length] = [marks, 0, LOG_BYTES - (at % LOG_BYTES)]
  for (; from + length <= block.length; length = LOG_BYTES) {
    block.copyWithin(to, from, from + length)
    to += length
    block[to++] = SECTOR_MARK
    from += length
  }
}

/**
 * Splits bytes that were read at file offset `at` into the log data and the marker byte that ends each sector. Does not
 * change `bytes`, because the `Disk` implementation may still own that memory.
 */
export function stripMarks(bytes: Buffer, at: number = 0): { readonly bytes: Buffer; readonly marks: Uint8Array } {
  const log = Buffer.allocUnsafe(bytes.length)
  const first = LOG_BYTES - (at % SECTOR_BYTES)
  const marks = new Uint8Array(bytes.length <= first ? 0 : Math.ceil((bytes.length - first) / SECTOR_BYTES))
  let [from, to, length, sector] = [0, 0, first, 0]
  for (; from < bytes.length; length = LOG_BYTES) {
    to += bytes.copy(log, to, from, Math.min(from + length, bytes.length))
    from += length
    if (from < bytes.length) marks[sector++] = bytes[from++] as number
  }
  return { bytes: log.subarray(0, to), marks }
}
