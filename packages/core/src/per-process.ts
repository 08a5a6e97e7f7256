import { MOSAIK_VERSION } from './version.ts'

/**
 * Returns the process's one value with this name. Bundlers such as that of Next.js evaluate a package more than once, and
 * all evaluations of one release share these values.
 */
export function perProcess<T>(name: string, create: () => T): T {
  const key = Symbol.for(`mosaik@${MOSAIK_VERSION}.${name}`)
  // oxlint-disable-next-line no-restricted-globals -- evaluations have nothing else in common
  const holder = globalThis as Record<symbol, T>
  if (!(key in holder)) Object.defineProperty(holder, key, { value: create() })
  return holder[key] as T
}
