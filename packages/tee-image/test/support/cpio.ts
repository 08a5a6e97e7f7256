/** Files of a `newc` archive by their paths: mode and contents. */
export function readCpio(archive: Uint8Array): ReadonlyMap<string, { readonly mode: number; readonly data: Buffer }> {
  const bytes = Buffer.from(archive)
  const files = new Map<string, { mode: number; data: Buffer }>()
  for (let at = 0; ;) {
    const field = (index: number): number => Number.parseInt(bytes.toString('latin1', at + 6 + 8 * index, at + 14 + 8 * index), 16)
    const name = bytes.toString('utf8', at + 110, at + 109 + field(11))
    if (name === 'TRAILER!!!') return files
    const start = (at + 110 + field(11) + 3) & ~3
    files.set(name, { mode: field(1), data: bytes.subarray(start, start + field(6)) })
    at = (start + field(6) + 3) & ~3
  }
}
