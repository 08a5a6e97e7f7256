import { readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { brotliDecompressSync } from 'node:zlib'
import { root } from '../workspace.ts'

/** Writes the previous release into a directory, and returns the path of its module. */
export function unpackPrevious(directory: string): string {
  const path = join(directory, 'previous.mjs')
  writeFileSync(path, brotliDecompressSync(readFileSync(join(import.meta.dirname, 'previous.mjs.br'))))
  symlinkSync(join(root, 'node_modules'), join(directory, 'node_modules'), 'junction') // for QUIC's binary
  return path
}
