import type { Disk } from '@mosaik/core'
import { storageError } from './errors.ts'

const BY_DISK = new WeakMap<Disk, SnapshotWrites>()

/**
 * The snapshots that are being written to one disk and can be tried again later. They give way to a log that finds the
 * disk full, because a member fails with its log.
 */
export class SnapshotWrites {
  /** Number of writes that have ended. A failed one has removed its files by then. */
  ended = 0
  readonly #running = new Map<AbortController, Promise<unknown>>()

  static on(disk: Disk): SnapshotWrites {
    const writes = BY_DISK.get(disk) ?? new SnapshotWrites()
    BY_DISK.set(disk, writes)
    return writes
  }

  get isRunning(): boolean {
    return this.#running.size > 0
  }

  add(aborter: AbortController, writing: Promise<unknown>): void {
    const end = (): void => {
      this.ended++
      this.#running.delete(aborter)
    }
    this.#running.set(aborter, writing.then(end, end))
  }

  /** Aborts all writes. Resolves when their files are removed. */
  async giveWay(cause: unknown): Promise<void> {
    for (const aborter of this.#running.keys()) aborter.abort(storageError('the disk is full, and a log needs the room', cause))
    await Promise.all(this.#running.values())
  }
}
