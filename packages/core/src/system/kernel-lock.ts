import { hash } from 'node:crypto'
import { constants } from 'node:fs'
import { open, stat } from 'node:fs/promises'
import { createServer } from 'node:net'
import { basename, dirname } from 'node:path'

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
export async function takeKernelLock(path: string): Promise<AsyncDisposable | undefined> {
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
