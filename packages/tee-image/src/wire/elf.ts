const MAGIC = 0x464c457f
const CLASS_64 = 2
const X86_64 = 62
const [LOAD, DYNAMIC, INTERPRETER] = [1, 2, 3]
const [NEEDED, STRING_TABLE] = [1, 5]
const PROGRAM_HEADER_BYTES = 56
const DYNAMIC_ENTRY_BYTES = 16

/** The shared libraries that a program depends on, and its dynamic loader. */
export interface Linkage {
  /** Absolute path of the dynamic loader. Undefined for static programs and for libraries. */
  readonly interpreter: string | undefined
  /** File names of the shared libraries that the program needs, without a directory. */
  readonly needed: readonly string[]
}

/** Returns whether the file is a program for a processor other than x86-64. Returns false for scripts. */
export function isForeign(file: Uint8Array): boolean {
  const bytes = Buffer.from(file.buffer, file.byteOffset, file.length)
  return bytes.length >= 20 && bytes.readUInt32LE(0) === MAGIC && bytes.readUInt16LE(18) !== X86_64
}

/** Reads a 64-bit little-endian ELF file. Returns undefined for any other file. */
export function readLinkage(file: Uint8Array): Linkage | undefined {
  const bytes = Buffer.from(file.buffer, file.byteOffset, file.length)
  if (bytes.length < 64 || bytes.readUInt32LE(0) !== MAGIC || bytes[4] !== CLASS_64) return undefined
  const [start, count] = [Number(bytes.readBigUInt64LE(32)), bytes.readUInt16LE(56)]
  const segments = Array.from({ length: count }, (_, i) => {
    const at = start + i * PROGRAM_HEADER_BYTES
    const [offset, address, size] = [8, 16, 32].map((field) => Number(bytes.readBigUInt64LE(at + field))) as [number, number, number]
    return { type: bytes.readUInt32LE(at), offset, address, size }
  })
  const textAt = (at: number): string => bytes.toString('utf8', at, bytes.indexOf(0, at))
  const interpreter = segments.find(({ type }) => type === INTERPRETER)
  const dynamic = segments.find(({ type }) => type === DYNAMIC)
  const entries = Array.from({ length: Math.floor((dynamic?.size ?? 0) / DYNAMIC_ENTRY_BYTES) }, (_, i) => {
    const at = (dynamic?.offset ?? 0) + i * DYNAMIC_ENTRY_BYTES
    return { tag: Number(bytes.readBigInt64LE(at)), value: Number(bytes.readBigUInt64LE(at + 8)) }
  })
  const strings = entries.find(({ tag }) => tag === STRING_TABLE)?.value ?? 0
  const segment = segments.find(({ type, address, size }) => type === LOAD && strings >= address && strings < address + size)
  const table = strings - (segment?.address ?? 0) + (segment?.offset ?? 0)
  return {
    interpreter: interpreter === undefined ? undefined : textAt(interpreter.offset),
    needed: entries.filter(({ tag }) => tag === NEEDED).map(({ value }) => textAt(table + value)),
  }
}
