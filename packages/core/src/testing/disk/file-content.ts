import type { Prng } from '../../random/prng.ts'

/** Size of the unit that a disk writes atomically. */
const SECTOR_BYTES = 512

type Change = { readonly offset: number; readonly bytes: Uint8Array } | { readonly size: number }

/**
 * The content of a simulated file in two versions: the live bytes that a program reads, and the synced bytes that
 * survive a power cut.
 */
export class FileContent {
  #live = new Uint8Array(0)
  #size = 0
  #synced = new Uint8Array(0)
  #syncedSize = 0
  #unsynced: Change[] = []
  /**
   * Copy-on-write flags for the buffers `#live` and `#synced`. A flag is true while its buffer is shared, either with
   * the other buffer or with a copy of the file.
   */
  #isLiveShared = false
  #isSyncedShared = false

  get size(): number {
    return this.#size
  }

  read(offset: number, length: number): Uint8Array {
    return this.#live.slice(Math.min(offset, this.#size), Math.min(offset + length, this.#size))
  }

  write(offset: number, bytes: Uint8Array): void {
    // `new Uint8Array` copies the bytes; `slice` would only return a view if they are a Buffer.
    const change = { offset, bytes: new Uint8Array(bytes) }
    this.#unsynced.push(change)
    this.#change(change)
  }

  truncate(size: number): void {
    this.#unsynced.push({ size })
    this.#change({ size })
  }

  sync(): void {
    for (const change of this.#unsynced) this.#persist(change)
    this.#unsynced = []
  }

  /** Simulates a failed sync. As on Linux, the dirty data is marked clean, so no later sync makes it durable. */
  failSync(): void {
    this.#unsynced = []
  }

  /** Replaces the whole content durably. */
  replace(bytes: Uint8Array): void {
    this.#synced = new Uint8Array(bytes)
    this.#syncedSize = bytes.length
    this.#revert()
  }

  /**
   * Simulates a power cut. Synced data survives. Each unsynced write is randomly lost, kept whole, or reduced to a
   * prefix or to some of its sectors.
   */
  cutPower(prng: Prng): void {
    for (const change of this.#unsynced) {
      for (const part of survivors(change, prng)) this.#persist(part)
    }
    this.#revert()
  }

  copy(): FileContent {
    const copy = new FileContent()
    copy.#live = this.#live
    copy.#synced = this.#synced
    copy.#isLiveShared = copy.#isSyncedShared = this.#isLiveShared = this.#isSyncedShared = true
    ;[copy.#size, copy.#syncedSize, copy.#unsynced] = [this.#size, this.#syncedSize, [...this.#unsynced]]
    return copy
  }

  #change(change: Change): void {
    ;[this.#live, this.#size] = changed(this.#live, this.#size, change, this.#isLiveShared)
    this.#isLiveShared = false
  }

  #persist(change: Change): void {
    ;[this.#synced, this.#syncedSize] = changed(this.#synced, this.#syncedSize, change, this.#isSyncedShared)
    this.#isSyncedShared = false
  }

  /** Resets the live content to the synced content. */
  #revert(): void {
    this.#live = this.#synced
    this.#size = this.#syncedSize
    this.#isLiveShared = this.#isSyncedShared = true
    this.#unsynced = []
  }
}

function changed(bytes: Uint8Array<ArrayBuffer>, size: number, change: Change, isShared: boolean): [Uint8Array<ArrayBuffer>, number] {
  const end = 'size' in change ? change.size : Math.max(size, change.offset + change.bytes.length)
  const capacity = end <= bytes.length ? bytes.length : Math.max(end, bytes.length * 2)
  const into = capacity === bytes.length && !isShared ? bytes : new Uint8Array(capacity)
  if (into !== bytes) into.set(bytes.subarray(0, size))
  if ('size' in change) into.fill(0, Math.min(end, size), Math.max(end, size))
  else into.set(change.bytes, change.offset)
  return [into, end]
}

function survivors(change: Change, prng: Prng): Change[] {
  const fate = prng.float()
  if (fate < 0.3) return []
  if (fate < 0.5 || 'size' in change) return [change]
  const { offset, bytes } = change
  if (fate < 0.75) return [{ offset, bytes: bytes.subarray(0, Math.floor(prng.float() * (bytes.length + 1))) }]
  // In a power cut, the file's new size may have reached the disk although the written data has not.
  const grown: Change = { offset: offset + bytes.length, bytes: new Uint8Array() }
  const kept: Change[] = []
  for (let at = 0; at < bytes.length;) {
    const end = Math.min(bytes.length, SECTOR_BYTES - ((offset + at) % SECTOR_BYTES) + at)
    if (prng.float() < 0.5) kept.push({ offset: offset + at, bytes: bytes.subarray(at, end) })
    at = end
  }
  return prng.float() < 0.5 ? [grown, ...kept] : kept
}
