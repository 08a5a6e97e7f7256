import { basename, dirname } from 'node:path'
import { MosaikError } from '../check/error.ts'
import type { Disk } from './disk.ts'

const JOURNAL_ENDINGS = ['-wal', '-journal']

/**
 * Rejects with `ERR_STORAGE` if SQLite has left a journal for `path`. SQLite finds a journal by its name alone, so it would apply that
 * one to a backup that takes this name. Removing it could lose the last writes of its own database.
 */
export async function assertNoJournal(disk: Pick<Disk, 'list'>, path: string): Promise<void> {
  const names = await disk.list(dirname(path)).catch((): readonly string[] => []) // a directory may allow only new files
  const ending = JOURNAL_ENDINGS.find((each) => names.includes(basename(path) + each))
  if (ending === undefined) return
  const risk = `${path}${ending} is the journal of another database, and SQLite would apply it to the new file`
  throw new MosaikError(
    'ERR_STORAGE',
    `${path} was not written, because ${risk}; choose another name, or move that database and its journal away`,
  )
}
