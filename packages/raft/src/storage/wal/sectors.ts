/** What a disk writes as one. */
const SECTOR_BYTES = 512
/** Bytes of the log in a sector; its last byte is a mark. */
const LOG_BYTES = SECTOR_BYTES - 1
/**
 * Last byte of every sector that has been written to its end. Room that was taken ahead is zero, and no single flipped bit turns one into
 * the other: so whatever an entry holds, a sector that was never written whole differs from one that was damaged later.
 */
export const SECTOR_MARK = 0xa5

/** Where a byte of the log stands in its file. */
export function fileOffset(offset: number): number {
  return offset + Math.floor(offset / LOG_BYTES)
}

/** Number of the sector with this byte of the log. */
export function sectorOf(offset: number): number {
  return Math.floor(offset / LOG_BYTES)
}

/** Where the part of the log in this sector ends. */
export function sectorEnd(sector: number): number {
  return (sector + 1) * LOG_BYTES
}

/** Makes room for marks: bytes of the log that go to `at` begin behind the first `marks` bytes of `block`, which is filled in the end. */
export function insertMarks(block: Buffer, marks: number, at: number): void {
  let [from, to, length] = [marks, 0, LOG_BYTES - (at % LOG_BYTES)]
  for (; from + length <= block.length; length = LOG_BYTES) {
    block.copyWithin(to, from, from + length)
    to += length
    block[to++] = SECTOR_MARK
    from += length
  }
}

/** The log's bytes and the marks, of what was read at `at` of a file. Leaves `bytes` alone, which may be the disk's own memory. */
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
