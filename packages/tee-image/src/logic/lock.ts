import { MosaikError } from '@mosaik/core'

/** One package in a lock file. */
export interface Locked {
  readonly name: string
  readonly version: string
  /** SHA-256 of the package file, as hex. */
  readonly sha256: string
  /** URL from which the package was downloaded. Undefined if it came from the `packages` directory. */
  readonly url?: string
}

export interface Lock {
  readonly base: string
  readonly packages: readonly Locked[]
}

const FORMAT = 'mosaik.image.lock.v1'

/** Serialises a lock file. The result does not depend on the order of the packages. */
export function writeLock({ base, packages }: Lock): string {
  const sorted = packages
    .toSorted((a, b) => (a.name < b.name ? -1 : 1))
    .map(({ name, version, sha256, url }) => ({ name, version, sha256, url }))
  return `${JSON.stringify({ format: FORMAT, base, packages: sorted }, undefined, 2)}\n`
}

/** Parses a lock file. Throws `ERR_INVALID_OPTION` if it is invalid. */
export function readLock(text: string, path: string): Lock {
  const refuse = (why: string, cause?: unknown): never => {
    throw new MosaikError('ERR_INVALID_OPTION', `the lock file ${path} cannot be used: ${why}; delete it to select the packages again`, {
      cause,
    })
  }
  let lock: Partial<Lock & { readonly format: string }> | null
  try {
    lock = JSON.parse(text) as typeof lock
  } catch (cause) {
    return refuse((cause as Error).message, cause)
  }
  const { format, base, packages } = lock ?? {}
  if (format !== FORMAT) refuse(`the file's format is ${JSON.stringify(format)}; expected ${FORMAT}`)
  if (typeof base !== 'string' || !Array.isArray(packages) || !packages.every(isLocked))
    return refuse('the file has no valid base and list of packages')
  return { base, packages }
}

/** Throws `ERR_PACKAGE` unless `found` contains exactly the locked packages. */
export function checkLock(locked: readonly Locked[], found: readonly Locked[], path: string): void {
  const refuse = (what: string): never => {
    throw new MosaikError('ERR_PACKAGE', `${what}; if this is intended, delete ${path}`)
  }
  for (const { name, version, sha256 } of found) {
    const known = locked.find((one) => one.name === name)
    if (known === undefined) refuse(`the package ${name} ${version} is not in the lock file ${path}`)
    else if (known.sha256 !== sha256)
      refuse(`the package ${name} ${version} has a different checksum than version ${known.version}, which ${path} pins`)
  }
  const missing = locked.find(({ name }) => !found.some((one) => one.name === name))
  if (missing !== undefined) refuse(`the package ${missing.name} ${missing.version} is missing, although ${path} pins it`)
}

function isLocked(value: unknown): boolean {
  if (typeof value !== 'object' || value === null) return false
  const { name, version, sha256, url } = value as Record<string, unknown>
  return [name, version, sha256].every((field) => typeof field === 'string') && (url === undefined || typeof url === 'string')
}
