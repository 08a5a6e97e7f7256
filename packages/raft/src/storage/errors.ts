import { MosaikError } from '@mosaik/core'

/** The disk, or what is on it, is to blame. */
export function storageError(message: string, cause?: unknown): MosaikError {
  return new MosaikError('ERR_STORAGE', message, cause === undefined ? {} : { cause })
}

/** Bytes that were written are not there any more. `offset` is that in the file. */
export function corrupt(file: string, offset: number, detail: string): MosaikError {
  const advice = 'Check the disk. If other members have the data, move the directory away and restart: this node joins as a new member'
  return storageError(`${file} is corrupt at byte ${offset}: ${detail}. ${advice}. Never continue from a backup`)
}

/** The bytes are right, and this version cannot read them. */
export function laterVersion(file: string, detail: string): MosaikError {
  return storageError(`${file} was written by a later version: ${detail}. Run that version or a later one; the data is intact`)
}

export function pruned(what: string, first: number): MosaikError {
  return new MosaikError('ERR_PRUNED', `${what}: the log begins at ${first}`)
}

/** What was asked for belongs to a history that another one has followed in this store. */
export function lineageEndedError(what: string): MosaikError {
  return new MosaikError('ERR_SUPERSEDED', `${what}: another history takes the place of this one`)
}

export function rejectArgument(message: string): never {
  throw new MosaikError('ERR_INVALID_OPTION', message)
}

export function notOpen(what: string): MosaikError {
  return new MosaikError('ERR_CLOSED', `${what} is not open`)
}

/** The text of whatever was thrown. */
export function thrownText(error: unknown): string {
  return error instanceof Error ? error.message : String(error)
}
