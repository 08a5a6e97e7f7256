import { constants, write } from 'node:fs'
import { lstat, mkdir, open, readdir, rename, rm, rmdir, stat, statfs } from 'node:fs/promises'
import type { FileHandle } from 'node:fs/promises'
import { dirname, isAbsolute, resolve } from 'node:path'
import type { Disk, DiskFile } from '../io/disk.ts'
import { lock } from './lock.ts'

const FLAGS = {
  create: constants.O_RDWR | constants.O_CREAT | constants.O_EXCL,
  read: constants.O_RDONLY,
  write: constants.O_RDWR,
} as const
/**
 * True where an `O_DSYNC` write is as durable as `datasync`. On macOS it is not, because the data stays in the drive's
 * cache.
 */
const HAS_SYNCED_WRITES = process.platform === 'linux'

/** The real file system. Only `lock` blocks the event loop, for about as long as opening a file takes. */
export const systemDisk: Disk = {
  absolute,
  makeDirectory,
  list: async (directory) => (await readdir(directory)).toSorted(),
  open: async (path, mode) => systemFile(path, await open(path, FLAGS[mode], 0o600)),
  rename,
  remove: async (path) => ((await lstat(path)).isDirectory() ? rmdir(path) : rm(path)),
  syncDirectory,
  lock,
  space: async (directory) => {
    const [{ dev }, { bavail, blocks, bsize }] = await Promise.all([stat(directory), statfs(directory)])
    return { device: String(dev), free: bavail * bsize, size: blocks * bsize }
  },
}

function systemFile(path: string, handle: FileHandle): DiskFile {
  let synced: Promise<FileHandle> | undefined
  const writeAll = async (offset: number, bytes: Uint8Array): Promise<void> => {
    let written = 0
    while (written < bytes.length) {
      written += (await handle.write(bytes, written, bytes.length - written, offset + written)).bytesWritten
    }
  }
  return {
    size: async () => (await handle.stat()).size,
    read: async (offset, length) => {
      const buffer = Buffer.allocUnsafeSlow(length)
      let filled = 0
      while (filled < length) {
        const { bytesRead } = await handle.read(buffer, filled, length - filled, offset + filled)
        if (bytesRead === 0) break
        filled += bytesRead
      }
      return buffer.subarray(0, filled)
    },
    write: writeAll,
    writeDurably: async (offset, bytes) => {
      if (!HAS_SYNCED_WRITES) {
        await writeAll(offset, bytes)
        return handle.datasync()
      }
      const { fd } = await (synced ??= open(path, constants.O_WRONLY | constants.O_DSYNC))
      await writeTo(fd, offset, bytes)
    },
    truncate: (size) => handle.truncate(size),
    datasync: () => handle.datasync(),
    close: async () => {
      await (await synced?.catch(() => undefined))?.close()
      await handle.close()
    },
  }
}

/**
 * Writes all of `bytes` to a file. It uses Node's callback API, because a small write costs twice as much with the
 * promise API.
 */
function writeTo(fd: number, offset: number, bytes: Uint8Array): Promise<void> {
  return new Promise((done, reject) => {
    const next = (written: number): void => {
      write(fd, bytes, written, bytes.length - written, offset + written, (error, count) => {
        if (error !== null) reject(error)
        else if (written + count < bytes.length) next(written + count)
        else done()
      })
    }
    next(0)
  })
}

/**
 * Creates a directory and its missing parents, one at a time. It avoids the `recursive` option of `mkdir`, which
 * misreports a read-only file system as a missing parent.
 */
async function makeDirectory(path: string): Promise<void> {
  try {
    await mkdir(path)
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException
    const parent = dirname(path)
    if (code === 'ENOENT' && parent !== path) {
      await makeDirectory(parent)
      return makeDirectory(path)
    }
    // Even if the directory exists, `mkdir` may report a read-only file system or a missing permission instead of
    // EEXIST.
    const isThere = await stat(path).then(
      (found) => found.isDirectory(),
      () => false,
    )
    if (isThere) return
    throw error
  }
  await syncDirectory(dirname(path))
}

/**
 * Makes changes to a directory's entries durable. Does nothing on Windows, which cannot sync a directory. Its file
 * systems journal such changes anyway.
 */
async function syncDirectory(path: string): Promise<void> {
  if (process.platform === 'win32') return
  const handle = await open(path, constants.O_RDONLY)
  try {
    await handle.sync()
  } finally {
    await handle.close()
  }
}

/**
 * Makes a path absolute, without collapsing any `..` in it. Collapsing could change the meaning: if `link` is a
 * symbolic link, `link/..` is the parent of the link's target, not the directory that contains `link`.
 */
function absolute(path: string): string {
  if (isAbsolute(path)) return path
  return path.includes('..') && process.platform !== 'win32' ? `${process.cwd()}/${path}` : resolve(path)
}
