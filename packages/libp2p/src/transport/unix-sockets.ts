import { CODE_UNIX, multiaddr } from '@multiformats/multiaddr'
import { once } from 'node:events'
import { lstatSync, unlinkSync } from 'node:fs'
import type { Stats } from 'node:fs'
import { connect } from 'node:net'

/**
 * Removes stale socket files at the Unix addresses in `listen`. Killed processes leave such files behind, and they
 * would prevent listening.
 *
 * A socket in use is not removed, nor is a file that is not a socket. Listening at such a path later fails with
 * `ERR_LISTEN`.
 */
export async function removeStaleSockets(listen: readonly string[]): Promise<void> {
  for (const address of listen) {
    const path = multiaddr(address)
      .getComponents()
      .find(({ code }) => code === CODE_UNIX)?.value
    if (path !== undefined) await removeIfStale(path)
  }
}

async function removeIfStale(path: string): Promise<void> {
  const before = lstatSync(path, { throwIfNoEntry: false })
  if (before?.isSocket() !== true || !(await refuses(path))) return
  // Check that the path still refers to the same file before deleting it. Another process may have created a new socket
  // there while `refuses` was testing the old one.
  const now = lstatSync(path, { throwIfNoEntry: false })
  if (now !== undefined && isSame(now, before)) unlinkSync(path)
}

async function refuses(path: string): Promise<boolean> {
  const socket = connect(path)
  try {
    await once(socket, 'connect')
    return false
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'ECONNREFUSED'
  } finally {
    socket.destroy()
  }
}

const isSame = (a: Stats, b: Stats): boolean => a.ino === b.ino && a.ctimeMs === b.ctimeMs
