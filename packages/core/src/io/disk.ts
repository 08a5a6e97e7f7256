/**
 * Files as a store of logs needs them: what is durable, and when, can be told. `systemDisk` of `@mosaik/core/system` is
 * the machine's; `simDisk` of `@mosaik/core/testing` lives in memory, fails and loses power when asked to.
 *
 * Paths have `/` between their parts. Every call but `lock` rejects with the error of the system, whose `code` says what
 * happened (`ENOENT`, `ENOSPC`, `EIO` …).
 */
export interface Disk {
  /** Returns a path that names the same place after the working directory changes. Optional: a disk may have no working directory. */
  absolute?(path: string): string
  /** Makes a directory with its parents; durable when it resolves. Nothing happens when it exists. */
  makeDirectory(path: string): Promise<void>
  /** The names in a directory, sorted, those of directories too. */
  list(directory: string): Promise<readonly string[]>
  /** `create` makes a new file to write and refuses an existing one (`EEXIST`); `read` and `write` open an existing one. */
  open(path: string, mode: 'create' | 'read' | 'write'): Promise<DiskFile>
  /**
   * Takes the place of what was at `to`, at once, also in another directory of the same file system: after a crash the file is at one of the
   * two places. Durable after `syncDirectory` of both directories, that of `to` first.
   */
  rename(from: string, to: string): Promise<void>
  /** A file or an empty directory. Durable after `syncDirectory`. Files that are open can be read on. */
  remove(path: string): Promise<void>
  /** Resolves when the names in it are durable: files made, renamed and removed. */
  syncDirectory(path: string): Promise<void>
  /**
   * Locks `path`, a file made for nothing else, for this one caller; the lock ends with `unlock` or with the process.
   * Rejects with `ERR_STORAGE`, naming the holder, when it is held, by this process or by another one.
   */
  lock(path: string): Promise<DiskLock>
  /** Room on the file system of a directory. Optional: a disk may not know. */
  space?(directory: string): Promise<DiskSpace>
}

export interface DiskSpace {
  /** Tells file systems apart. */
  readonly device: string
  /** Bytes that this process may still write. */
  readonly free: number
  readonly size: number
}

/** An open file. Calls may overlap; what overlapping writes leave behind is not defined. */
export interface DiskFile {
  size(): Promise<number>
  /** Fewer bytes than asked for at the end of the file. */
  read(offset: number, length: number): Promise<Uint8Array>
  /** Writes all of `bytes` at `offset`; a gap before it reads as zeros. They must not change until it resolves. */
  write(offset: number, bytes: Uint8Array): Promise<void>
  /** The same, and resolves when these bytes are durable, and what is needed to read them: as `datasync` behind it, in less time. */
  writeDurably(offset: number, bytes: Uint8Array): Promise<void>
  /** Cuts or extends (with zeros) the file. Durable after `datasync`. */
  truncate(size: number): Promise<void>
  /** Resolves when all that was written is durable, and what is needed to read it. */
  datasync(): Promise<void>
  close(): Promise<void>
}

export interface DiskLock {
  /**
   * Rejects when the lock was lost, or when its file, its directory or one of `paths` in that directory was deleted, moved or replaced since an
   * earlier call. With no `paths` it checks only the directory. Optional: on a disk that nobody else can change, none of this happens.
   */
  verify?(paths: readonly string[]): Promise<void>
  unlock(): Promise<void>
}
