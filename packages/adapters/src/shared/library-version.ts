import { readFileSync } from 'node:fs'
import modules from 'node:module'
import { MosaikError } from '@mosaik/core'

/** The oldest version that each adapter serves. The peer ranges allow all, because a project may use a library without its adapter. */
export const OLDEST_VERSIONS = {
  bullmq: '6.0.0',
  'express-session': '1.0.1',
  'graphql-subscriptions': '1.1.0',
  'rate-limiter-flexible': '1.1.3',
  'socket.io-adapter': '2.5.4',
  unstorage: '0.1.0',
} as const

/** Throws `ERR_UNSUPPORTED` if the installed version of a library is too old for its adapter. */
export function checkLibrary(name: keyof typeof OLDEST_VERSIONS): void {
  const [value, oldest] = [installedVersion(name), OLDEST_VERSIONS[name]]
  if (value === undefined || value.localeCompare(oldest, 'en', { numeric: true }) >= 0) return
  const message = `${name} ${value} is installed, but Mosaik's adapter needs ${oldest} or newer; upgrade ${name}, or use it without the adapter`
  throw new MosaikError('ERR_UNSUPPORTED', message, { value })
}

function installedVersion(name: string): string | undefined {
  try {
    return (JSON.parse(readFileSync(modules.findPackageJSON(name, import.meta.url) ?? '', 'utf8')) as { version?: string }).version
  } catch {
    return undefined // a bundle has no manifests, and a replica needs no library
  }
}
