// oxlint-disable-next-line no-restricted-imports -- the numbers of errors are constants of the platform
import { constants } from 'node:os'
import type { Clock } from '../time/clock.ts'
import type { Disk } from './disk.ts'

/** Pauses before the further attempts on a busy file, ms. Their sum is below the time after which a write counts as stalled. */
const BUSY_PAUSES_MS = [10, 20, 40, 80, 160, 320]
const MAX_CAUSES = 8

/**
 * A kind of error that can pass without a change to the stored data:
 * - `full`: the disk has no free space, or a quota is exceeded.
 * - `busy`: another program has the file open.
 * - `denied`: a permission is missing. Windows also reports some busy files in this way.
 * - `read-only`: the file system is mounted so, perhaps after an error of the device.
 * - `failing`: the device has failed, or the process has run out of a resource.
 */
export type DiskTrouble = 'full' | 'busy' | 'denied' | 'read-only' | 'failing'

const TROUBLES = new Map<unknown, DiskTrouble>([
  ['ENOSPC', 'full'],
  ['EDQUOT', 'full'],
  ['EFBIG', 'full'],
  ['EBUSY', 'busy'],
  ['EAGAIN', 'busy'],
  ['EPERM', 'denied'],
  ['EACCES', 'denied'],
  ['EROFS', 'read-only'],
  ...['EIO', 'EMFILE', 'ENFILE', 'ENOMEM', 'ESTALE', 'ETIMEDOUT'].map((code) => [code, 'failing'] as const),
])

/** Node has no `code` for these two errors, so only their negated numbers in `errno` identify them. */
const TROUBLES_BY_ERRNO = new Map<unknown, DiskTrouble>([
  [-constants.errno.EDQUOT, 'full'],
  [-constants.errno.ESTALE, 'failing'],
])

/** Classifies the system error among `error` and its causes. Returns undefined if there is none that can pass. */
export function diskTroubleOf(error: unknown): DiskTrouble | undefined {
  let cause = error
  for (let depth = 0; depth < MAX_CAUSES && cause instanceof Error; depth++) {
    const { code, errno } = cause as { code?: unknown; errno?: unknown }
    const trouble = TROUBLES.get(code) ?? TROUBLES_BY_ERRNO.get(errno)
    if (trouble !== undefined) return trouble
    cause = cause.cause
  }
  return undefined
}

/** Whether a call may have failed only because another program, such as a virus scanner, has the file open. */
export function isFileBusy(error: unknown): boolean {
  const trouble = diskTroubleOf(error)
  return trouble === 'busy' || trouble === 'denied'
}

/**
 * Returns a disk that tries again to open, rename or remove a busy file. That is safe, because the refused call has had
 * no effect. Writes and syncs are never repeated: after a failed sync, the next one can succeed without storing the data.
 */
export function retryingBusyFiles(disk: Disk, clock: Clock): Disk {
  const retried = async <T>(call: () => Promise<T>): Promise<T> => {
    for (const ms of BUSY_PAUSES_MS) {
      try {
        return await call()
      } catch (error) {
        if (!isFileBusy(error)) throw error
      }
      await new Promise<void>((resolve) => clock.after(ms, resolve))
    }
    return call()
  }
  return {
    makeDirectory: (path) => disk.makeDirectory(path),
    list: (directory) => disk.list(directory),
    open: (...args) => retried(() => disk.open(...args)),
    rename: (from, to) => retried(() => disk.rename(from, to)),
    remove: (path) => retried(() => disk.remove(path)),
    syncDirectory: (path) => disk.syncDirectory(path),
    lock: (path) => disk.lock(path),
  }
}
