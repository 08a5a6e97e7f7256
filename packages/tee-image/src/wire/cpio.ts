/** A file of an image. */
export interface FileEntry {
  readonly kind: 'file' | 'directory' | 'link'
  /** Permission bits. */
  readonly mode: number
  /** The content of a file, or the target of a symlink. */
  readonly data: Uint8Array
}

const MAGIC = '070701'
const KINDS: Readonly<Record<FileEntry['kind'], number>> = { file: 0o100000, directory: 0o040000, link: 0o120000 }
const TRAILER: FileEntry = { kind: 'file', mode: 0, data: new Uint8Array() }

/**
 * Writes a `newc` cpio archive, the format of a Linux initrd. The output is reproducible: paths are sorted, and it
 * contains no times, owners or inode numbers from the build machine. It is not compressed, because a compressor's
 * output depends on its version.
 */
export function writeCpio(files: ReadonlyMap<string, FileEntry>): Uint8Array {
  const paths = [...files.keys()].toSorted((a, b) => (a < b ? -1 : 1))
  const parts = paths.map((path, i) => writeEntry(path, files.get(path) as FileEntry, i + 1))
  return Buffer.concat([...parts, writeEntry('TRAILER!!!', TRAILER, 0)])
}

function writeEntry(path: string, { kind, mode, data }: FileEntry, inode: number): Buffer {
  const name = Buffer.from(`${path}\0`)
  const isTrailer = inode === 0
  const fields = [inode, isTrailer ? 0 : KINDS[kind] | mode, 0, 0, 1, 0, data.length, 0, 0, 0, 0, name.length, 0]
  const head = Buffer.concat([Buffer.from(MAGIC + fields.map((field) => field.toString(16).padStart(8, '0')).join('')), name])
  return Buffer.concat([padded(head), padded(data)])
}

function padded(bytes: Uint8Array): Buffer {
  return Buffer.concat([bytes, Buffer.alloc(-bytes.length & 3)])
}
