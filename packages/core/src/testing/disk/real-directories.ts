import { closeSync, mkdtempSync, openSync, readdirSync, renameSync, rmSync, writeSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Disk } from '../../io/disk.ts'

/** The directories of all disks. Those of a disk that is never closed are removed when the process exits. */
const all = new Set<string>()

const removeAll = (): void => all.forEach(removeDirectory)

function removeDirectory(path: string): void {
  rmSync(path, { recursive: true, force: true })
  all.delete(path)
  if (all.size === 0) process.off('exit', removeAll)
}

/** The temporary directories that stand for directories of one simulated disk. See `Disk.realDirectory`. */
export class RealDirectories {
  readonly #paths = new Map<string, string>()
  readonly #users = new Map<string, () => void>()

  /** Returns the directory for `path`, which is empty unless it `isKept`. */
  open(path: string, isKept: boolean, onKilled: () => void): string {
    const known = this.#paths.get(path)
    this.#users.set(path, onKilled)
    if (known !== undefined && isKept) return known
    if (known !== undefined) removeDirectory(known)
    const real = mkdtempSync(join(tmpdir(), 'mosaik-sim-'))
    if (all.size === 0) process.on('exit', removeAll)
    all.add(real)
    this.#paths.set(path, real)
    return real
  }

  killUsers(): void {
    for (const onKilled of this.#users.values()) onKilled()
    this.#users.clear()
  }

  close(): void {
    this.killUsers()
    this.#paths.forEach(removeDirectory)
    this.#paths.clear()
  }
}

/** See `Disk.realFiles`. Each call is synchronous, because virtual time does not wait for real I/O. */
export const REAL_FILES: NonNullable<Disk['realFiles']> = {
  open: async (path) => {
    const fd = openSync(path, 'wx', 0o600)
    return {
      write: async (offset, bytes) => void writeSync(fd, bytes, 0, bytes.length, offset),
      datasync: async () => {},
      close: async () => closeSync(fd),
    }
  },
  list: async (directory) => readdirSync(directory).sort(),
  rename: async (from, to) => renameSync(from, to),
  remove: async (path) => rmSync(path),
  syncDirectory: async () => {},
}
