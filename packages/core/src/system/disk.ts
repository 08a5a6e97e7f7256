import { constants, type Stats } from 'node:fs'
import { lstat, mkdir, readdir, rename, rm, rmdir, stat, statfs } from 'node:fs/promises'
import { dirname, isAbsolute, resolve } from 'node:path'
import { bytesOfVolume } from '../io/disk-space.ts'
import type { Disk, DiskFile } from '../io/disk.ts'
import { besidePool, type FileCall, inPool } from './file-threads.ts'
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
  open: (path, mode, options) => openFile(path, FLAGS[mode], options?.isUrgent === true ? besidePool : inPool),
  rename,
  remove: (path) => besidePool('unlink', path).catch(async () => ((await lstat(path)).isDirectory() ? rmdir(path) : rm(path))),
  syncDirectory,
  lock,
  space: async (directory) => {
    const [{ dev }, counts] = await Promise.all([stat(directory), statfs(directory)])
    return { device: String(dev), ...bytesOfVolume(counts) }
  },
}

async function openFile(path: string, flags: number, call: FileCall): Promise<DiskFile> {
  const fd = await call<number>('open', path, flags, 0o600)
  let synced: Promise<number> | undefined
  let closed: Promise<void> | undefined
  const running = new Set<Promise<unknown>>()
  // The system reuses the number of a closed descriptor, so no call may overlap with `close` or follow it.
  const whileOpen = async <Result>(work: () => Promise<Result>): Promise<Result> => {
    if (closed !== undefined) throw Object.assign(new Error(`EBADF: ${path} is closed`), { code: 'EBADF' })
    const result = work()
    running.add(result)
    try {
      return await result
    } finally {
      running.delete(result)
    }
  }
  const write = async (to: number, offset: number, bytes: Uint8Array): Promise<void> => {
    for (let done = 0; done < bytes.length;) done += await call<number>('write', to, bytes, done, bytes.length - done, offset + done)
  }
  const writeDurably = async (offset: number, bytes: Uint8Array): Promise<void> => {
    if (HAS_SYNCED_WRITES) return write(await (synced ??= call('open', path, constants.O_WRONLY | constants.O_DSYNC)), offset, bytes)
    await write(fd, offset, bytes)
    await call('fdatasync', fd)
  }
  const close = async (): Promise<void> => {
    await Promise.allSettled(running)
    const second = await synced?.catch(() => undefined)
    try {
      if (second !== undefined) await call('close', second)
    } finally {
      await call('close', fd)
    }
  }
  return {
    size: () => whileOpen(async () => (await inPool<Stats>('fstat', fd)).size),
    read: (offset, length) => whileOpen(() => read(fd, offset, length)),
    write: (offset, bytes) => whileOpen(() => write(fd, offset, bytes)),
    writeDurably: (offset, bytes) => whileOpen(() => writeDurably(offset, bytes)),
    truncate: (size) => whileOpen(() => call('ftruncate', fd, size)),
    datasync: () => whileOpen(() => call('fdatasync', fd)),
    close: () => (closed ??= close()),
  }
}

async function read(fd: number, offset: number, length: number): Promise<Uint8Array> {
  const buffer = Buffer.allocUnsafeSlow(length)
  let filled = 0
  while (filled < length) {
    const count = await inPool<number>('read', fd, buffer, filled, length - filled, offset + filled)
    if (count === 0) break
    filled += count
  }
  return buffer.subarray(0, filled)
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
  const fd = await besidePool<number>('open', path, constants.O_RDONLY)
  try {
    await besidePool('fsync', fd)
  } catch (cause) {
    const { code } = cause as NodeJS.ErrnoException
    if (code !== 'EINVAL' && code !== 'ENOTSUP') throw cause
    const advice = "use a local disk or a block volume, instead of a network share or a virtual machine's shared folder"
    const message = `the file system of ${path} cannot sync a directory (${code}), so a power cut could lose its files; ${advice}`
    throw Object.assign(new Error(message, { cause }), { code, syscall: 'fsync' })
  } finally {
    await besidePool('close', fd)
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
