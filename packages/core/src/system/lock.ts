import { hash } from 'node:crypto'
import { constants } from 'node:fs'
import { access, open, readFile, rm, stat, writeFile } from 'node:fs/promises'
import { createServer } from 'node:net'
import { basename, dirname } from 'node:path'
import { MosaikError } from '../check/error.ts'
import type { DiskLock } from '../io/disk.ts'
import { FileGuard } from './file-guard.ts'
import { systemHostName } from './program.ts'

const SQLITE_BUSY = 5
/** Interval at which the record lock is taken again. */
const RENEW_MS = 1_000

/**
 * Takes two locks, both of which the kernel releases when the process ends. The record lock on `path` excludes processes in other containers, on
 * other hosts and of earlier releases, but POSIX drops it when this process closes any descriptor of that file, as a backup does. The lock of
 * `takeKernelLock` covers the time until it is taken again. `path.holder` names the process for error messages.
 */
export async function lock(path: string): Promise<DiskLock> {
  const holderPath = `${path}.holder`
  const readHolder = (): Promise<string | undefined> => readFile(holderPath, 'utf8').catch(() => undefined)
  await using failing = new AsyncDisposableStack()
  if (failing.use(await takeKernelLock(path)) === undefined || failing.use(await takeRecordLock(path)) === undefined) {
    throw new MosaikError('ERR_STORAGE', `${path} is locked by ${(await readHolder()) ?? 'another process'}`)
  }
  const holder = `process ${process.pid} on ${systemHostName()}`
  const isNamed = await writeFile(holderPath, holder).then(
    () => true,
    () => false, // the lock holds without the name
  )
  const guard = new FileGuard(dirname(path), async () => {
    const found = isNamed ? await readHolder() : undefined
    if (found !== undefined && found !== holder) throw new Error(`${path} was taken over by ${found}; run one process for each directory`)
  })
  await guard.verify([path])
  const locks = failing.move()
  return {
    verify: (paths) => guard.verify(paths.length === 0 ? [] : [path, ...paths]),
    unlock: async () => {
      // The name in a replaced directory is another process's. The lock ends whether or not the name can be removed.
      await guard
        .verify([path])
        .then(() => rm(holderPath, { force: true }))
        .catch(() => {})
      await locks.disposeAsync()
    },
  }
}

/**
 * Returns undefined when the lock is held. SQLite is the only part of Node that locks files; nothing is stored in the file. An unfinished query
 * holds a shared lock, which excludes every exclusive transaction of others. An exclusive transaction of this connection proves that nobody else has
 * a shared lock, and its end sets the shared lock in the kernel again without releasing it first.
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
        // Another process is trying to take the lock, or the file is gone. `verify` reports a lock that is lost.
      }
    }, RENEW_MS).unref()
    return {
      [Symbol.dispose]: () => {
        clearInterval(renewal)
        query.return?.() // this reference also keeps the collector from ending the query
        opened.close()
      },
    }
  } catch (cause) {
    database?.close()
    if ((cause as { errcode?: number }).errcode === SQLITE_BUSY) return undefined
    await access(dirname(path), constants.W_OK) // reports what SQLite does not: a read-only file system, a missing permission
    throw cause
  }
}

/** Length of an address of a Unix socket on Linux. A name that fills it is the same whether or not a version of Node pads it. */
const ADDRESS_BYTES = 108
/** Makes `open` take a `flock` on macOS and the BSDs. Node has no constant for it. */
const O_EXLOCK = 0x20
const HAS_EXLOCK = ['darwin', 'freebsd', 'netbsd', 'openbsd'].includes(process.platform)
const NO_LOCK: AsyncDisposable = { [Symbol.asyncDispose]: async () => {} }

/**
 * Takes a lock for `path` that belongs to one descriptor, so opening and closing files does not end it. Returns undefined when it is held, by any
 * process or thread. Windows needs none, since its record locks belong to a handle. Where the system refuses this kind of lock, as a sandbox may, the
 * record lock is the only one.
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

/** Binds an abstract Unix socket, which has no file and exists once in a network namespace. Its name is the same for every path to the directory. */
async function bindName(path: string): Promise<AsyncDisposable> {
  const { dev, ino } = await stat(dirname(path), { bigint: true })
  const name = `\0mosaik-lock-${hash('sha256', `${dev} ${ino} ${basename(path)}`)}`.padEnd(ADDRESS_BYTES, '-')
  const server = createServer((socket) => socket.destroy()).unref()
  await new Promise<void>((resolve, reject) => {
    // The listener stays, because a later failure to accept must not end the process. `exclusive`: workers of a cluster would share the socket.
    server.on('error', reject).listen({ path: name, exclusive: true }, resolve)
  })
  return { [Symbol.asyncDispose]: async () => void server.close() }
}
