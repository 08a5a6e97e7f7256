/** Puts SQLite's temporary files beside a database, so that a member needs no other writable place. SQLite has one such setting per process. */
import { scratchDatabase } from './runtime.ts'

/** The directories of the open machines. */
const directories = new Set<string>()
/** The value that this module has set last. Any other is the application's. */
let chosen = ''

export function offerDirectory(path: string): void {
  directories.add(path)
  choose()
}

export function withdrawDirectory(path: string): void {
  directories.delete(path)
  choose()
}

function choose(): void {
  const db = scratchDatabase()
  const current = db.prepare('PRAGMA temp_store_directory').get()?.['temp_store_directory'] ?? ''
  // oxlint-disable-next-line no-restricted-globals -- SQLite reads this variable itself, but would prefer the pragma
  if ((current !== '' && current !== chosen) || (process.env['SQLITE_TMPDIR'] ?? '') !== '') return
  for (const path of [...directories, '']) {
    try {
      db.exec(`PRAGMA temp_store_directory = '${path.replaceAll("'", "''")}'`)
      chosen = path
      return
    } catch {
      // The directory is not writable, which its own machine reports.
    }
  }
}
