import { MosaikError } from '@mosaik/core'
import { lstatSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { isOutOfResources } from '../logic/system-error.ts'

/** File systems date changes in steps of up to this, ms. */
const TICK_MS = 1_000

/**
 * The files by which processes of one user find each other: few, small and local, so no call is worth a thread. `ifChanged` and `write` throw
 * `ERR_STORAGE` where others may write.
 */
export class MachineDirectory {
  readonly #path: string
  #changedAt = 0
  #readAt = 0

  /** The same for all processes of a user, whatever `TMPDIR`, `HOME` or their session say. `MOSAIK_MACHINE_DIR` names another one. */
  constructor() {
    const user = process.getuid?.()
    this.#path = process.env['MOSAIK_MACHINE_DIR'] || (user === undefined ? join(tmpdir(), 'mosaik') : join('/tmp', `mosaik-${user}`))
  }

  /** Calls `read` with the file names unless they are unchanged since the last call that succeeded. A missing directory counts as empty. */
  ifChanged(read: (names: ReadonlySet<string>) => void): void {
    const readAt = Date.now()
    try {
      const changedAt = this.#inspect()
      if (changedAt === this.#changedAt && this.#readAt > changedAt + TICK_MS) return
      read(new Set(readdirSync(this.#path)))
      this.#changedAt = changedAt
      this.#readAt = readAt
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return read(new Set())
      throw error
    }
  }

  /** Makes a file, and the directory unless it exists. */
  write(name: string, text: string): void {
    mkdirSync(this.#path, { recursive: true, mode: 0o700 })
    this.#inspect()
    try {
      writeFileSync(join(this.#path, name), text, { flag: 'wx', mode: 0o600 })
    } catch (error) {
      this.remove(name) // a full disk has room for its name
      throw error
    }
  }

  /** Returns '' for a file that has just been removed. Throws when the process is out of file descriptors or memory. */
  read(name: string): string {
    try {
      return readFileSync(join(this.#path, name), 'utf8')
    } catch (error) {
      if (isOutOfResources(error)) throw error
      return ''
    }
  }

  /** A file that cannot be removed stays. */
  remove(name: string): void {
    try {
      rmSync(join(this.#path, name), { force: true })
    } catch {
      // It is of no use to anybody, and does no harm.
    }
  }

  /** When the names in it last changed, ms since the epoch. */
  #inspect(): number {
    const found = lstatSync(this.#path)
    const user = process.getuid?.() // undefined on Windows, where it is below a directory of the user's
    const mode = found.mode & 0o777
    let fault: string | undefined
    if (!found.isDirectory()) fault = 'is not a directory'
    else if (user !== undefined && found.uid !== user) fault = `belongs to user ${found.uid}, not to user ${user}`
    else if (user !== undefined && (mode & 0o022) !== 0) fault = `can be written by others (mode ${mode.toString(8)} instead of 700)`
    if (fault === undefined) return found.mtimeMs
    const what = `${this.#path}, by which processes of this machine find each other, ${fault}`
    throw new MosaikError('ERR_STORAGE', `${what}; remove it, name another in MOSAIK_MACHINE_DIR, or set MOSAIK_ZERO_CONFIG=off`, {
      value: this.#path,
    })
  }
}
