import { hash } from 'node:crypto'
import { constants } from 'node:fs'
import { access, open, rm, stat, writeFile } from 'node:fs/promises'
import { createServer } from 'node:net'
import { basename, dirname } from 'node:path'
import { MosaikError } from '../check/error.ts'
import type { DiskLock } from '../io/disk.ts'
import { FileGuard } from './file-guard.ts'
import { besidePool } from './file-threads.ts'
import { systemHostName } from './program.ts'

const SQLITE_BUSY = 5
/**
 * Interval at which the POSIX record lock on the file is re-acquired, in milliseconds. POSIX drops that lock whenever
 * this process closes any descriptor of the file.
 */
const RENEW_MS = 1_000

/**
 * Locks `path` exclusively. It takes two locks, because neither is enough alone:
 * 1. A POSIX record lock. This is the lock that keeps out processes in other containers, on other hosts, or with an
 *    earlier release of Mosaik. But POSIX drops it whenever this process closes any descriptor of the file, for example
 *    during a backup. It is therefore re-acquired periodically.
 * 2. A second lock (see `takeKernelLock`), which protects the file until the record lock has been re-acquired.
 *
 * The kernel releases both locks when the process exits. The file `<path>.holder` names the locking process, for error
 * messages.
 */
export async function lock(path: string): Promise<DiskLock> {
  const holderPath = `${path}.holder`
  const readHolder = (): Promise<string | undefined> => besidePool<string>('readFile', holderPath, 'utf8').catch(() => undefined)
  await using failing = new AsyncDisposableStack()
  if (failing.use(await takeKernelLock(path)) === undefined || failing.use(await takeRecordLock(path)) === undefined) {
    throw new MosaikError('ERR_STORAGE', `${path} is locked by ${(await readHolder()) ?? 'another process'}`)
  }
  const holder = `process ${process.pid} on ${systemHostName()}`
  const isNamed = await writeFile(holderPath, holder).then(
    () => true,
    () => false, // the file that names the locking process is optional, so a failure to write it is ignored
  )
  const guard = new FileGuard(dirname(path), async () => {
    const found = isNamed ? await readHolder() : undefined
    if (found !== undefined && found !== holder)
      throw new Error(`the lock ${path} was taken over by ${found}; run one process for each directory`)
  })
  await guard.verify([path])
  const locks = failing.move()
  return {
    verify: (paths) => (paths.length === 0 ? guard.verify([]) : guard.verifyPaced([path, ...paths])),
    unlock: async () => {
      // Remove the `.holder` file, which names the process that holds the lock. First verify that the directory has not
      // been replaced by another one. If it has, the `.holder` file in it belongs to another process and must stay.
      // Release the locks in either case.
      await guard
        .verify([path])
        .then(() => rm(holderPath, { force: true }))
        .catch(() => {})
      await locks.disposeAsync()
    },
  }
}

/**
 * Takes a POSIX record lock on a file, or returns undefined if someone else holds the lock.
 *
 * SQLite is the only part of Node that can lock files. This function therefore opens the file as a database, but stores
 * nothing in it:
 *
 * 1. Start a query and never finish it. That makes SQLite keep a shared lock on the file.
 * 2. Run an empty exclusive transaction. It fails if another connection also has a shared lock, which means that
 *    someone else has already taken the file.
 * 3. Repeat that transaction periodically, because POSIX drops the lock whenever this process closes any descriptor of
 *    the file. The transaction restores the lock: when it ends, SQLite asks the kernel for the shared lock again,
 *    without releasing it first.
 */
async function takeRecordLock(path: string): Promise<Disposable | undefined> {
  const { DatabaseSync } = await import('node:sqlite')
  let database: InstanceType<typeof DatabaseSync> | undefined
  try {
    const opened = (database = new DatabaseSync(path, { timeout: 0 }))
    opened.exec('PRAGMA journal_mode = MEMORY')
    const query = opened.prepare('SELECT count(*) FROM sqlite_schema').iterate()
    query.next()
    const take = (): void => opened.exec('BEGIN EXCLUSIVE; ROLLBACK')
    take()
    const renewal = setInterval(() => {
      try {
        take()
      } catch {
        // Renewal failed because another process is trying to take the lock, or the file is gone. Ignore that here;
        // `verify` reports a lost lock.
      }
    }, RENEW_MS).unref()
    return {
      [Symbol.dispose]: () => {
        clearInterval(renewal)
        // Release the lock by ending the SQLite query that holds it. This reference to `query` also keeps the query
        // from being garbage-collected while the lock is held.
        query.return?.()
        opened.close()
      },
    }
  } catch (cause) {
    database?.close()
    if ((cause as { errcode?: number }).errcode === SQLITE_BUSY) return undefined
    await access(dirname(path), constants.W_OK) // throws a clearer error than SQLite for a read-only file system or a missing permission
    throw cause
  }
}

/**
 * Maximum length of a Unix socket address on Linux. Lock names are padded to this length, so that all versions of Node
 * bind the same address. Some versions pad a shorter name themselves, and others do not.
 */
const ADDRESS_BYTES = 108
/** Makes `open` take a `flock` on macOS and the BSDs. Node has no constant for it. */
const O_EXLOCK = 0x20
const HAS_EXLOCK = ['darwin', 'freebsd', 'netbsd', 'openbsd'].includes(process.platform)
const NO_LOCK: AsyncDisposable = { [Symbol.asyncDispose]: async () => {} }

/**
 * Takes a second lock on `path`, as a backup for the POSIX record lock. Returns undefined if any process or thread
 * already holds the second lock.
 *
 * The backup is needed because a process loses its record lock as soon as it closes any descriptor of the file. The
 * second lock lasts until its own descriptor is closed.
 *
 * In two cases the function succeeds without taking a lock, so that only the record lock applies:
 * - On Windows. Its record locks are tied to a handle, and need no backup.
 * - If the system refuses this kind of lock, as a sandbox may.
 */
async function takeKernelLock(path: string): Promise<AsyncDisposable | undefined> {
  try {
    if (process.platform === 'linux') return await bindName(path)
    return HAS_EXLOCK ? await open(dirname(path), constants.O_RDONLY | constants.O_NONBLOCK | O_EXLOCK) : NO_LOCK
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException
    return code === 'EADDRINUSE' || code === 'EAGAIN' ? undefined : NO_LOCK
  }
}

/**
 * Locks by binding an abstract Unix socket, which has no file and is unique within a network namespace. Its name
 * derives from the directory's inode, so every path to the directory gives the same name.
 */
async function bindName(path: string): Promise<AsyncDisposable> {
  const { dev, ino } = await stat(dirname(path), { bigint: true })
  const name = `\0mosaik-lock-${hash('sha256', `${dev} ${ino} ${basename(path)}`)}`.padEnd(ADDRESS_BYTES, '-')
  const server = createServer((socket) => socket.destroy()).unref()
  await new Promise<void>((resolve, reject) => {
    // Without `exclusive`, the workers of a Node cluster would all share one socket, and it would not work as a lock.
    //
    // The error listener stays attached after the socket is bound, so that a later failure to accept a connection does
    // not crash the process.
    server.on('error', reject).listen({ path: name, exclusive: true }, resolve)
  })
  return { [Symbol.asyncDispose]: async () => void server.close() }
}
