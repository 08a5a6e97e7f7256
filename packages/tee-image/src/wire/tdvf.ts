import { MosaikError } from '@mosaik/core'

/** A part of TDX firmware that is put into the guest's memory before it starts. */
export interface FirmwareSection {
  readonly data: Uint8Array
  /** Address of the section in the guest's memory. */
  readonly address: number
  /** Size of the section in memory, in bytes. Any space after the data is filled with zeros. */
  readonly size: number
  /**
   * True if the guest's measurement covers the section's content. Otherwise it covers only the fact that the section
   * exists.
   */
  readonly isMeasured: boolean
}

const TABLE_END = 0x20
/** The GUID 96b582de-1fb2-45f7-baea-a366c55a082d, which ends the firmware's table of GUIDs. */
const FOOTER = 'de82b596b21ff745baeaa366c55a082d'
/** The GUID e47a6535-984a-4798-865e-4685a7bf8ec2, which identifies the TDX metadata. */
const TDX_METADATA = '35657ae44a989847865e4685a7bf8ec2'
const GUID_BYTES = 16
const ENTRY_BYTES = GUID_BYTES + 2
const SIGNATURE = 'TDVF'
const DESCRIPTOR_BYTES = 16
const SECTION_BYTES = 32
const MAX_SECTIONS = 64
/**
 * Maximum size of a firmware section, in bytes. The limit is generous: all sections together normally fill only a few
 * MiB of the guest's memory.
 */
const MAX_SECTION_BYTES = 2 ** 28
const MEASURED = 1
/**
 * Attribute bit of a firmware section that is added to memory only when the guest requests it. Such a section is never
 * measured.
 */
const ADDED_LATER = 2

/**
 * Returns the firmware's sections in the order of its metadata (TDX Virtual Firmware Design Guide, section 11). Throws
 * `ERR_INVALID_OPTION` for other files.
 */
export function readFirmware(file: Uint8Array): readonly FirmwareSection[] {
  const bytes = Buffer.from(file.buffer, file.byteOffset, file.length)
  const start = bytes.length - metadataOffset(bytes)
  if (start < 0 || start + DESCRIPTOR_BYTES > bytes.length || bytes.toString('latin1', start, start + 4) !== SIGNATURE) {
    return refuse('the file has no TDX metadata')
  }
  const count = bytes.readUInt32LE(start + 12)
  if (count > MAX_SECTIONS || start + DESCRIPTOR_BYTES + count * SECTION_BYTES > bytes.length)
    return refuse(`the TDX metadata lists ${count} sections, more than the file holds or the limit of ${MAX_SECTIONS} allows`)
  const sections = Array.from({ length: count }, (_, i) => readSection(bytes, start + DESCRIPTOR_BYTES + i * SECTION_BYTES))
  return sections.filter((section) => section !== undefined)
}

/**
 * Returns the distance of the TDX metadata from the end of the firmware file.
 *
 * The distance is stored in a table near the end of the file. The table ends `TABLE_END` bytes before the end, just
 * before the processor's reset vector. This function reads the table backwards from there, and looks for the entry with
 * the GUID `TDX_METADATA`.
 */
function metadataOffset(bytes: Buffer): number {
  const end = bytes.length - TABLE_END
  if (end < ENTRY_BYTES || bytes.toString('hex', end - GUID_BYTES, end) !== FOOTER) return refuse('the file has no table of GUIDs')
  const start = Math.max(0, end - bytes.readUInt16LE(end - ENTRY_BYTES))
  for (let at = end - ENTRY_BYTES; at - ENTRY_BYTES >= start;) {
    const length = bytes.readUInt16LE(at - ENTRY_BYTES)
    if (length < ENTRY_BYTES) break
    if (bytes.toString('hex', at - GUID_BYTES, at) === TDX_METADATA && length >= ENTRY_BYTES + 4) return bytes.readUInt32LE(at - length)
    at -= length
  }
  return refuse("the firmware's table of GUIDs has no TDX metadata")
}

function readSection(bytes: Buffer, at: number): FirmwareSection | undefined {
  const [offset, length, attributes] = [bytes.readUInt32LE(at), bytes.readUInt32LE(at + 4), bytes.readUInt32LE(at + 28)]
  const [address, size] = [Number(bytes.readBigUInt64LE(at + 8)), Number(bytes.readBigUInt64LE(at + 16))]
  if (offset + length > bytes.length || length > size)
    return refuse('a firmware section is larger than the file, or than its space in memory')
  if (size > MAX_SECTION_BYTES) return refuse(`a firmware section has ${size} bytes; the limit is ${MAX_SECTION_BYTES}`)
  if ((attributes & ADDED_LATER) !== 0) return undefined
  return { data: bytes.subarray(offset, offset + length), address, size, isMeasured: (attributes & MEASURED) !== 0 }
}

function refuse(why: string): never {
  throw new MosaikError('ERR_INVALID_OPTION', `firmware is not for TDX guests: ${why}; pass an OVMF file of 2022 or newer`)
}
