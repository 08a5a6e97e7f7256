import { createHash } from 'node:crypto'
import { MosaikError } from '@mosaik/core'

const MZ = 0x5a4d
const PE = 0x4550
const PE32_PLUS = 0x20b
const SECTION_HEADER_BYTES = 40
const MAX_SECTIONS = 96

/**
 * Returns the SHA-384 of an EFI program as the firmware measures it (Authenticode). The hash excludes the program's
 * checksum and signatures. Throws `ERR_INVALID_OPTION` for other files.
 */
export function hashProgram(file: Uint8Array): Uint8Array {
  const bytes = Buffer.from(file.buffer, file.byteOffset, file.length)
  try {
    return hashParts(bytes)
  } catch (cause) {
    throw new MosaikError(
      'ERR_INVALID_OPTION',
      `kernel is not an EFI program: ${(cause as Error).message}; use a kernel with the EFI stub`,
      { cause },
    )
  }
}

function hashParts(bytes: Buffer): Uint8Array {
  const pe = bytes.readUInt32LE(0x3c)
  if (bytes.readUInt16LE(0) !== MZ || bytes.readUInt32LE(pe) !== PE) throw new Error('the file has no PE header')
  const [count, optional] = [bytes.readUInt16LE(pe + 6), pe + 24]
  if (count > MAX_SECTIONS) throw new Error(`the PE file has ${count} sections; the limit is ${MAX_SECTIONS}`)
  const checksum = optional + 64
  const signatures = optional + (bytes.readUInt16LE(optional) === PE32_PLUS ? 144 : 128)
  const headers = bytes.readUInt32LE(optional + 60)
  const signatureBytes = bytes.readUInt32LE(signatures + 4)
  const hash = createHash('sha384')
  hash.update(bytes.subarray(0, checksum))
  hash.update(bytes.subarray(checksum + 4, signatures))
  hash.update(bytes.subarray(signatures + 8, headers))
  let hashed = headers
  const table = optional + bytes.readUInt16LE(pe + 20)
  const sections = Array.from({ length: count }, (_, i) => {
    const at = table + i * SECTION_HEADER_BYTES
    return { size: bytes.readUInt32LE(at + 16), start: bytes.readUInt32LE(at + 20) }
  })
  for (const { size, start } of sections.filter((one) => one.size > 0).toSorted((a, b) => a.start - b.start)) {
    if (start + size > bytes.length) throw new Error('a PE section extends beyond the end of the file')
    hash.update(bytes.subarray(start, start + size))
    hashed += size
  }
  const rest = bytes.length - signatureBytes
  if (rest > hashed) hash.update(bytes.subarray(hashed, rest))
  return hash.digest()
}
