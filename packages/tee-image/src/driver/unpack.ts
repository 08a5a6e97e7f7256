import xz from 'xz-decompress'
import { createHash } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import { gunzipSync, zstdDecompressSync } from 'node:zlib'
import { MosaikError } from '@mosaik/core'
import { unpackTar } from 'modern-tar'
import { readPkgInfo } from '../wire/apk-index.ts'
import { readControl } from '../wire/apt-index.ts'
import { readAr } from '../wire/ar.ts'
import type { FileEntry } from '../wire/cpio.ts'
import { readGzipMembers } from '../wire/gzip.ts'

/** A package file, taken apart. */
export interface Unpacked {
  readonly name: string
  readonly version: string
  /** By their paths, without a leading slash. */
  readonly files: ReadonlyMap<string, FileEntry>
}

const GZIP = 0x8b1f
const ZSTD = 0xb528
const XZ = 0x37fd

/** A package of Debian, Ubuntu or Alpine. Throws an `Error` for anything else. */
export async function unpackPackage(file: Uint8Array): Promise<Unpacked> {
  const members = readAr(file)
  return members === undefined ? unpackApk(file) : unpackDeb(members)
}

/** Contents of what gzip, zstd or xz has compressed; anything else as it is. */
export async function decompressed(bytes: Uint8Array): Promise<Uint8Array> {
  const magic = (bytes[0] ?? 0) + 256 * (bytes[1] ?? 0)
  if (magic === GZIP) return gunzipSync(bytes)
  if (magic === ZSTD) return zstdDecompressSync(bytes)
  if (magic !== XZ) return bytes
  const stream = new xz.XzReadableStream(new Blob([Uint8Array.from(bytes)]).stream())
  return new Uint8Array(await new Response(stream).arrayBuffer())
}

/** Files of a tar archive by their paths without a leading slash. Devices are left out: the kernel creates them. Throws an `Error` for anything else. */
export async function readTar(archive: Uint8Array): Promise<Map<string, FileEntry>> {
  const files = new Map<string, FileEntry>()
  for (const { header, data = new Uint8Array() } of await unpackTar(archive, { strict: true })) {
    const { mode = 0o644, type = 'file', linkname = '' } = header
    const name = pathOf(header.name)
    if (name === '') continue
    if (type === 'file') files.set(name, { kind: 'file', mode, data })
    if (type === 'directory') files.set(name, { kind: 'directory', mode, data: new Uint8Array() })
    if (type === 'symlink') files.set(name, { kind: 'link', mode: 0o777, data: Buffer.from(linkname) })
    const original = type === 'link' ? files.get(pathOf(linkname)) : undefined
    if (original !== undefined) files.set(name, original)
  }
  return files
}

async function unpackDeb(members: ReadonlyMap<string, Buffer>): Promise<Unpacked> {
  const [control, data] = await Promise.all(
    ['control.tar', 'data.tar'].map(async (part) => {
      const name = [...members.keys()].find((one) => one.startsWith(part))
      if (name === undefined) throw new Error(`it has no ${part}`)
      return readTar(await decompressed(members.get(name) as Buffer))
    }),
  )
  return { ...readControl(textOf(control, 'control')), files: data ?? new Map() }
}

/** A signature, a description with the checksum of the files, the files. */
async function unpackApk(file: Uint8Array): Promise<Unpacked> {
  const [control, data] = readGzipMembers(file).slice(-2)
  if (control === undefined || data === undefined) throw new Error('it is not a package')
  const { dataHash, ...described } = readPkgInfo(textOf(await readTar(control.content), '.PKGINFO'))
  if (dataHash !== createHash('sha256').update(data.bytes).digest('hex')) throw new Error('its files have another checksum than it says')
  return { ...described, files: await readTar(data.content) }
}

function textOf(files: ReadonlyMap<string, FileEntry> | undefined, name: string): string {
  return Buffer.from(files?.get(name)?.data ?? []).toString()
}

function pathOf(name: string): string {
  return name
    .split('/')
    .filter((part) => part !== '' && part !== '.')
    .join('/')
}

/** Files of a tar archive, which may be compressed with gzip, zstd or xz, by their path without a leading slash. */
export async function readRootfs(path: string): Promise<Map<string, FileEntry>> {
  try {
    return await readTar(await decompressed(await readFile(path)))
  } catch (cause) {
    throw new MosaikError('ERR_INVALID_OPTION', `base.rootfs cannot be read as a tar archive: ${(cause as Error).message}`, { cause })
  }
}
