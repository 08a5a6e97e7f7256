import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { readEntries, type ReadEntries, type ReadRules } from '../src/data/files/read.ts'

export type ReadOptions = Partial<ReadRules> & { readonly name?: string }

/** Reads this content as an import does. The default is a map, from a file whose name does not indicate the format. */
export async function read(content: string | Uint8Array, { name = 'file', ...rules }: ReadOptions = {}): Promise<ReadEntries> {
  const directory = mkdtempSync(join(tmpdir(), 'mosaik-transfer-'))
  try {
    writeFileSync(join(directory, name), content)
    return await readEntries(join(directory, name), {
      kind: 'map',
      key: 'key',
      isText: false,
      signal: new AbortController().signal,
      ...rules,
    })
  } finally {
    rmSync(directory, { recursive: true })
  }
}
