/** Runs SQLite's own check of a file's pages. A large file is checked on a thread of its own. */
import { once } from 'node:events'
import type { DatabaseSync } from 'node:sqlite'
// oxlint-disable-next-line no-restricted-imports -- in virtual time, the caller sets `mustBlock`
import { Worker } from 'node:worker_threads'
import { withoutContext } from '@mosaik/core/internal'
import { fileBytes } from './files.ts'
import { CORRUPT_VTAB, DAMAGED, damageError, localFailure, sqlite } from './runtime.ts'

/** Size up to which a check takes less time than the start of a thread. */
const AT_ONCE_BYTES = 2 ** 20
const CHECK = 'PRAGMA quick_check(1)'
/** The thread's program is text, so that bundlers need not find a file. */
const PROGRAM = `
  const { parentPort, workerData } = process.getBuiltinModule('node:worker_threads')
  let db, finding
  try {
    db = new (process.getBuiltinModule('node:sqlite').DatabaseSync)(workerData, { readOnly: true, timeout: 5000 })
    finding = { message: db.prepare('${CHECK}').get().quick_check }
  } catch ({ message, code, errcode }) {
    finding = { message, code, errcode }
  }
  db?.close()
  parentPort.postMessage(finding)`

/** The check's first row, or its error. */
interface Finding {
  readonly message: string
  readonly errcode?: number
}

/** Rejects with a `damageError` if the file is malformed. */
export async function checkFile(path: string, { signal, mustBlock = false }: { signal: AbortSignal; mustBlock?: boolean }): Promise<void> {
  if (mustBlock || fileBytes(path) <= AT_ONCE_BYTES) {
    using db = new sqlite.DatabaseSync(path, { readOnly: true })
    return checkPages(db, path)
  }
  const thread = withoutContext(() => new Worker(PROGRAM, { eval: true, workerData: path, execArgv: [], env: { NODE_NO_WARNINGS: '1' } }))
  thread.on('error', () => {}) // `once` reports it, unless the caller has given up
  const [finding] = (await once(thread, 'message', { signal }).finally(() => thread.unref())) as [Finding]
  judge(finding, path)
}

/** Like `checkFile`, but blocks. */
export function checkPages(db: DatabaseSync, path: string): void {
  let finding: Finding
  try {
    finding = { message: String(db.prepare(CHECK).get()?.['quick_check']) }
  } catch (error) {
    finding = error as Finding
  }
  judge(finding, path)
}

/**
 * Only a fault in the structure of the pages counts, which SQLite reports first, under a heading. Commands can cause its other
 * findings, such as a wrong index of FTS5, on all members alike.
 */
function judge(finding: Finding, path: string): void {
  const { message, errcode = 0 } = finding
  if (message.startsWith('*** in database') || (DAMAGED.has(errcode & 255) && errcode !== CORRUPT_VTAB))
    throw damageError(`${path} is malformed (${message.replace(/^\*.*\n/, '')})`)
  const failure = localFailure(finding, path)
  if (failure !== undefined) throw failure
}
