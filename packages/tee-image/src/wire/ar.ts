const MAGIC = '!<arch>\n'
const HEADER_BYTES = 60

/**
 * Returns the members of an `ar` archive, such as a Debian package, by name. Returns undefined for other file types,
 * and throws an `Error` for a corrupt archive.
 */
export function readAr(file: Uint8Array): ReadonlyMap<string, Buffer> | undefined {
  const bytes = Buffer.from(file.buffer, file.byteOffset, file.length)
  if (bytes.toString('latin1', 0, MAGIC.length) !== MAGIC) return undefined
  const members = new Map<string, Buffer>()
  for (let at = MAGIC.length; at + HEADER_BYTES <= bytes.length;) {
    const field = (start: number, end: number): string => bytes.toString('latin1', at + start, at + end).trim()
    const [name, size] = [field(0, 16).replace(/\/$/, ''), Number(field(48, 58))]
    const start = at + HEADER_BYTES
    if (!Number.isSafeInteger(size) || start + size > bytes.length) throw new Error(`the member ${name} of the ar archive is incomplete`)
    members.set(name, bytes.subarray(start, start + size))
    at = start + size + (size % 2)
  }
  return members
}
