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

/** An unpacked package. */
export interface Unpacked {
  readonly name: string
  readonly version: string
  /** The package's files by path, without a leading slash. */
  readonly files: ReadonlyMap<string, FileEntry>
}

const GZIP = 0x8b1f
const ZSTD = 0xb528
const XZ = 0x37fd

/** Unpacks a Debian, Ubuntu or Alpine package. Throws an `Error` for any other file. */
export async function unpackPackage(file: Uint8Array): Promise<Unpacked> {
  const members = readAr(file)
  return members === undefined ? unpackApk(file) : unpackDeb(members)
}

/** Decompresses gzip, zstd or xz data. Returns other data unchanged. */
export async function decompressed(bytes: Uint8Array): Promise<Uint8Array> {
  const magic = (bytes[0] ?? 0) + 256 * (bytes[1] ?? 0)
  if (magic === GZIP) return gunzipSync(bytes)
  if (magic === ZSTD) return zstdDecompressSync(bytes)
  if (magic !== XZ) return bytes
  const stream = new xz.XzReadableStream(new Blob([Uint8Array.from(bytes)]).stream())
  return new Uint8Array(await new Response(stream).arrayBuffer())
}

/**
 * Returns the files of a tar archive by path, without a leading slash. Device files are skipped, because the kernel
 * creates them. Throws an `Error` for an invalid archive.
 */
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
      if (name === undefined) throw new Error(`the Debian package has no ${part}`)
      return readTar(await decompressed(members.get(name) as Buffer))
    }),
  )
  return { ...readControl(textOf(control, 'control')), files: data ?? new Map() }
}

/**
 * Unpacks an Alpine package. It has three parts: a signature, the metadata, and the files. The metadata contains the
 * checksum of the files.
 */
async function unpackApk(file: Uint8Array): Promise<Unpacked> {
  const [control, data] = readGzipMembers(file).slice(-2)
  if (control === undefined || data === undefined) throw new Error('the file is not a package for Debian, Ubuntu or Alpine')
  const { dataHash, ...described } = readPkgInfo(textOf(await readTar(control.content), '.PKGINFO'))
  if (dataHash !== createHash('sha256').update(data.bytes).digest('hex'))
    throw new Error('the files of the Alpine package do not match the checksum in its metadata')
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

/**
 * Reads a tar archive, optionally compressed with gzip, zstd or xz. Returns its files by path, without a leading slash.
 */
export async function readRootfs(path: string): Promise<Map<string, FileEntry>> {
  try {
    return await readTar(await decompressed(await readFile(path)))
  } catch (cause) {
    throw new MosaikError('ERR_INVALID_OPTION', `base.rootfs cannot be read as a tar archive: ${(cause as Error).message}`, { cause })
  }
}
