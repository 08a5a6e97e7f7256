import type { Clock, Disk, DiskFile } from '@mosaik/core'
import type { ReleasesRun } from './run.ts'

/** What the oracle knows about the state in a volume, or in the memory of a process. */
export class StateCopy {
  /** Whether a process has been ready with it. */
  hasState = false
  /** The keys that it has ever held. */
  readonly keys: Set<string> = new Set()
}

/** A persistent volume, which can fill up or fail. */
export class Volume extends StateCopy {
  readonly name: string
  /** A full volume refuses writes. A failing one takes them, and fails to sync them. */
  trouble: 'full' | 'failing' | undefined
  /** Whether `trouble` has failed a call since the last mount. */
  hasFailed = false
  readonly #run: ReleasesRun
  #isBusy = false

  constructor(run: ReleasesRun, name: string) {
    super()
    this.#run = run
    this.name = name
  }

  mount(clock: Clock): Disk {
    const disk = this.#run.world.disk(this.name).mount({ clock })
    this.hasFailed = false
    return {
      makeDirectory: (path) => disk.makeDirectory(path),
      list: (directory) => disk.list(directory),
      open: async (path, mode) => this.#limited(await disk.open(path, mode)),
      rename: (from, to) => this.#scanned(() => disk.rename(from, to)),
      remove: (path) => this.#scanned(() => disk.remove(path)),
      syncDirectory: (path) => disk.syncDirectory(path),
      lock: (path) => disk.lock(path),
    }
  }

  /** With a scanner, every second call finds its file busy. */
  #scanned(call: () => Promise<void>): Promise<void> {
    this.#isBusy = this.#run.plan.service.hasScanner && !this.#isBusy
    if (!this.#isBusy) return call()
    this.#run.count('busy files')
    return rejectWith('EBUSY')
  }

  #limited(file: DiskFile): DiskFile {
    const write: DiskFile['write'] = (offset, bytes) => (this.trouble === 'full' ? this.#fail('ENOSPC') : file.write(offset, bytes))
    const datasync = (): Promise<void> => (this.trouble === 'failing' ? this.#fail('EIO') : file.datasync())
    return {
      size: () => file.size(),
      read: (offset, length) => file.read(offset, length),
      write,
      writeDurably: (offset, bytes) =>
        this.trouble === undefined ? file.writeDurably(offset, bytes) : write(offset, bytes).then(datasync),
      truncate: (size) => file.truncate(size),
      datasync,
      close: () => file.close(),
    }
  }

  #fail(code: 'ENOSPC' | 'EIO'): Promise<never> {
    this.hasFailed = true
    this.#run.count(code === 'EIO' ? 'failed syncs' : 'refused disk writes')
    return rejectWith(code)
  }
}

function rejectWith(code: string): Promise<never> {
  return Promise.reject(Object.assign(new Error(`${code}: a simulated fault`), { code }))
}
