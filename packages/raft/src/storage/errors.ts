import { MosaikError } from '@mosaik/core'

/** Creates the error for a failing disk, or for stored data that cannot be used. */
export function storageError(message: string, cause?: unknown): MosaikError {
  return new MosaikError('ERR_STORAGE', message, cause === undefined ? {} : { cause })
}

/** Creates the error for stored bytes that have been changed or lost. `offset` is their position in the file. */
export function corrupt(file: string, offset: number, detail: string): MosaikError {
  const advice = 'Check the disk. If other members have the data, move the directory away and restart: this node joins as a new member'
  return storageError(`${file} is corrupt at byte ${offset}: ${detail}. ${advice}. Never restore the directory from a backup`)
}

/** Creates the error for data that is intact, but has a format that only a newer version of this library can read. */
export function laterVersion(file: string, detail: string): MosaikError {
  return storageError(`${file} was written by a later version: ${detail}. Run that version or a later one; the data is intact`)
}

export function pruned(what: string, first: number): MosaikError {
  return new MosaikError('ERR_PRUNED', `${what}: the log begins at ${first}, because earlier entries have been pruned`)
}

/** Creates the error for an operation on a lineage that a newer one has replaced in this store. */
export function lineageEndedError(what: string): MosaikError {
  return new MosaikError('ERR_SUPERSEDED', `${what}: the store is switching or has switched to another Raft log (lineage) of the group`)
}

export function rejectArgument(message: string): never {
  throw new MosaikError('ERR_INVALID_OPTION', message)
}

export function notOpen(what: string): MosaikError {
  return new MosaikError('ERR_CLOSED', `${what} is not open`)
}

/** Returns the message of any thrown value. */
export function thrownText(error: unknown): string {
  return error instanceof Error ? error.message : String(error)
}

/** Whether an error, or one of its first causes, has a system's error code such as `ENOENT`. */
export function hasCode(error: unknown, code: string, depth: number = 8): boolean {
  if (depth === 0 || !Error.isError(error)) return false
  return Reflect.get(error, 'code') === code || hasCode(error.cause, code, depth - 1)
}
