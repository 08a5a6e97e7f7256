/**
 * The file system operations that a log store needs, with explicit durability guarantees. `systemDisk` in
 * `@mosaik/core/system` uses the real file system. `simDisk` in `@mosaik/core/testing` is kept in memory and can
 * simulate I/O errors and power cuts.
 *
 * Paths use `/` as the separator. Every method except `lock` rejects with the system's error, which has a `code` such
 * as `ENOENT`, `ENOSPC` or `EIO`.
 */
export interface Disk {
  /**
   * Returns a form of `path` that stays valid when the working directory changes. Optional, since a disk may have no
   * working directory.
   */
  absolute?(path: string): string
  /**
   * Creates a directory and its missing parents, and resolves when they are durable. Does nothing if the directory
   * exists.
   */
  makeDirectory(path: string): Promise<void>
  /** Returns the sorted names of the files and subdirectories in a directory. */
  list(directory: string): Promise<readonly string[]>
  /**
   * Opens a file. `create` creates a new file for writing and rejects with `EEXIST` if it exists; `read` and `write`
   * open an existing file. `isUrgent` is a hint that callers wait for its writes, as they do for a log's.
   */
  open(path: string, mode: 'create' | 'read' | 'write', options?: { readonly isUrgent?: boolean }): Promise<DiskFile>
  /**
   * Atomically moves a file, replacing any file at `to`. The destination may be in another directory of the same file
   * system. After a crash, the file is at one of the two paths.
   *
   * To make the move durable, call `syncDirectory` first for the directory of `to`, and then for the directory of
   * `from`.
   */
  rename(from: string, to: string): Promise<void>
  /**
   * Removes a file or an empty directory. The removal is durable after `syncDirectory`. A file that is open stays
   * readable.
   */
  remove(path: string): Promise<void>
  /** Resolves when all creations, renames and removals of files in the directory are durable. */
  syncDirectory(path: string): Promise<void>
  /**
   * Takes an exclusive lock on `path`, a file used only for locking. The lock is released by `unlock` or when the
   * process exits. If this or another process already holds the lock, rejects with an `ERR_STORAGE` that names the
   * holder.
   */
  lock(path: string): Promise<DiskLock>
  /**
   * Returns the size and free space of the file system that contains `directory`. Optional, since a disk may not know
   * them. It rejects for a file system that does not report them.
   */
  space?(directory: string): Promise<DiskSpace>
  /**
   * Returns a real directory that stands for `directory`, for code that opens files by itself. Only a simulated disk has
   * this method. It calls `onKilled` when that code must close its files.
   *
   * @internal
   */
  realDirectory?(directory: string, onKilled: () => void): string
  /** @internal How a simulated process writes a real file, such as a backup that a machine will open by itself. */
  readonly realFiles?: Pick<Disk, 'list' | 'rename' | 'remove' | 'syncDirectory'> & {
    open(path: string, mode: 'create'): Promise<Pick<DiskFile, 'write' | 'datasync' | 'close'>>
  }
}

/** Capacity of a file system, as returned by `Disk.space`. */
export interface DiskSpace {
  /** Identifier of the file system. */
  readonly device: string
  /** Number of bytes that this process can still write. */
  readonly free: number
  /** Total size in bytes. */
  readonly size: number
}

/** An open file. Calls may run concurrently, but the result of overlapping writes is undefined. */
export interface DiskFile {
  size(): Promise<number>
  /** Reads `length` bytes at `offset`. Returns fewer bytes if the file ends earlier. */
  read(offset: number, length: number): Promise<Uint8Array>
  /**
   * Writes all of `bytes` at `offset`. A gap before `offset` reads as zeros. The caller must not modify `bytes` until
   * the promise resolves.
   */
  write(offset: number, bytes: Uint8Array): Promise<void>
  /**
   * Like `write` followed by `datasync`, but faster. Resolves when these bytes and the metadata needed to read them are
   * durable.
   */
  writeDurably(offset: number, bytes: Uint8Array): Promise<void>
  /** Shortens the file, or extends it with zeros. The change is durable after `datasync`. */
  truncate(size: number): Promise<void>
  /** Resolves when all written data and the metadata needed to read it are durable. */
  datasync(): Promise<void>
  close(): Promise<void>
}

/** An exclusive lock taken with `Disk.lock`. */
export interface DiskLock {
  /**
   * Checks that the lock is still held and that no other program has tampered with the files. Rejects if the lock was
   * lost, or if a checked file has been deleted, moved or replaced since an earlier call. A long run of
   * calls with paths may notice that up to 20 ms late.
   *
   * The lock file's directory is always checked. Unless `paths` is empty, the lock file and the files in `paths` are
   * checked too. Those files are in the same directory.
   *
   * A disk that other programs cannot change may omit this method.
   */
  verify?(paths: readonly string[]): Promise<void>
  unlock(): Promise<void>
}
