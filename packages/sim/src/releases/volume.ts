import type { Clock, Disk, DiskFile } from '@mosaik/core'
import type { ReleasesRun } from './run.ts'

/** What the oracle knows about the state in a volume, or in the memory of a process. */
export class StateCopy {
  /** Whether a process has been ready with it. */
  hasState = false
  /** The keys that it has ever held. */
  readonly keys: Set<string> = new Set()
}

/** A persistent volume, which can fill up. */
export class Volume extends StateCopy {
  readonly name: string
  isFull = false
  readonly #run: ReleasesRun

  constructor(run: ReleasesRun, name: string) {
    super()
    this.#run = run
    this.name = name
  }

  mount(clock: Clock): Disk {
    const disk = this.#run.world.disk(this.name).mount({ clock })
    return {
      makeDirectory: (path) => disk.makeDirectory(path),
      list: (directory) => disk.list(directory),
      open: async (path, mode) => this.#limited(await disk.open(path, mode)),
      rename: (from, to) => disk.rename(from, to),
      remove: (path) => disk.remove(path),
      syncDirectory: (path) => disk.syncDirectory(path),
      lock: (path) => disk.lock(path),
    }
  }

  #limited(file: DiskFile): DiskFile {
    return {
      size: () => file.size(),
      read: (offset, length) => file.read(offset, length),
      write: (offset, bytes) => (this.isFull ? this.#refuse() : file.write(offset, bytes)),
      writeDurably: (offset, bytes) => (this.isFull ? this.#refuse() : file.writeDurably(offset, bytes)),
      truncate: (size) => file.truncate(size),
      datasync: () => file.datasync(),
      close: () => file.close(),
    }
  }

  #refuse(): Promise<never> {
    this.#run.count('refused disk writes')
    return Promise.reject(Object.assign(new Error('ENOSPC: no space left on device'), { code: 'ENOSPC' }))
  }
}
