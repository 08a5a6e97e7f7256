/** The data directories of a release, kept as one JSON file. */
import { globSync, mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { brotliCompressSync, brotliDecompressSync } from 'node:zlib'

export function packStores(directory: string, file: string): void {
  const paths = globSync('**', { cwd: directory }).filter((path) => statSync(join(directory, path)).isFile())
  const files = paths.map((path) => [path, brotliCompressSync(readFileSync(join(directory, path))).toString('base64')])
  writeFileSync(file, `${JSON.stringify(Object.fromEntries(files), undefined, 2)}\n`)
}

export function unpackStores(file: string, directory: string): void {
  for (const [path, content] of Object.entries(JSON.parse(readFileSync(file, 'utf8')) as Record<string, string>)) {
    mkdirSync(dirname(join(directory, path)), { recursive: true })
    writeFileSync(join(directory, path), brotliDecompressSync(Buffer.from(content, 'base64')), { mode: 0o600 })
  }
}

/** Returns the data that the frozen logs give with this version of SQLite. It differs in one time, which is 00:00:00 from 3.54 on. */
export function asReplayed(data: unknown): unknown {
  using db = new DatabaseSync(':memory:')
  const midnight = String(db.prepare("SELECT time('2024-01-01 24:00:00') AS time").get()?.['time'])
  return JSON.parse(JSON.stringify(data).replaceAll(',24:00:00,', `,${midnight},`))
}
