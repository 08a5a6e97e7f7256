import { crc32 } from 'node:zlib'

/** Length up to which a text of ASCII is quicker to sum here than through a call of `crc32`. */
const SHORT_TEXT = 40
const CRC_OF_BYTE = Int32Array.from({ length: 256 }, (_, byte) => ~crc32(Uint8Array.of(byte), 0xffff_ffff))

function crcOf(data: string | Uint8Array, start: number): number {
  if (typeof data !== 'string' || data.length > SHORT_TEXT) return crc32(data, start)
  let crc = ~start
  for (let i = 0; i < data.length; i++) {
    const code = data.charCodeAt(i)
    if (code > 127) return crc32(data, start)
    crc = (CRC_OF_BYTE[(crc ^ code) & 255] as number) ^ (crc >>> 8)
  }
  return ~crc
}

function dataOf(value: unknown): string | Uint8Array {
  if (typeof value === 'string') return value
  // A number gives the same digits as a bigint, and much faster.
  if (typeof value === 'bigint' && Number.isSafeInteger(Number(value))) return String(Number(value))
  return ArrayBuffer.isView(value) ? (value as Uint8Array) : String(value)
}

/** Continues `sum` over `length` values, of which those beyond the list are NULL. Members compare it, so it is a format. */
export function rowChecksum(values: readonly unknown[], sum: number, length: number = values.length): number {
  for (let i = 0; i < length; i++) {
    const value = values[i] ?? null
    if (value !== null) {
      const data = dataOf(value)
      sum += typeof value === 'string' ? 1 : 2
      if (data.length > 0) sum = crcOf(data, sum >>> 0)
    }
    // A CRC is linear, so without this step the changes of two rows could cancel out.
    sum = Math.imul(sum ^ (sum >>> 15), 0x85ebca6b) + 1
  }
  return sum
}
