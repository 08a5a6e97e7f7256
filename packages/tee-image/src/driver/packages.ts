import { mkdir, readdir, readFile, writeFile } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { MosaikError } from '@mosaik/core'
import type { Logger } from '@mosaik/core'
import { checkLock, readLock, writeLock } from '../logic/lock.ts'
import type { Lock, Locked } from '../logic/lock.ts'
import { choosePackages } from '../logic/packages.ts'
import type { Listed } from '../logic/packages.ts'
import { atSnapshot } from '../logic/snapshot.ts'
import { download, isListed, readRepository, refusePackage, sha256Hex } from './repository.ts'
import type { Archive } from './repository.ts'
import { unpackPackage } from './unpack.ts'
import type { Unpacked } from './unpack.ts'

export interface PackageOptions {
  /** Name of the distribution. A lock file written for a different one is rejected. */
  readonly base: string
  /** Path of the lock file, which lists the image's packages. It is created if it does not exist. */
  readonly lock: string
  /** Directory that provides the package files. If undefined, they are downloaded. */
  readonly given: string | undefined
  /** Directory in which downloads are cached for later builds. */
  readonly cacheDirectory: string
  readonly names: readonly string[]
  readonly repositories: readonly string[]
  /**
   * Timestamp of an Ubuntu archive snapshot. If set, the snapshot replaces Ubuntu's current archive in all URLs, both
   * in `repositories` and in the lock file.
   */
  readonly snapshot: string | undefined
  readonly archive: Archive
  readonly logger: Logger
}

/** A package file to download, unless it is already cached. */
interface Wanted {
  readonly url: string
  isIn(bytes: Uint8Array): boolean
}

interface PackageFile {
  readonly bytes: Uint8Array
  readonly url?: string
}

const PACKAGE = /\.(?:deb|apk)$/

/**
 * Returns the packages of an image. If the lock file exists, it determines the packages. Otherwise they come from the
 * package directory or, without one, from the repositories in their current versions.
 */
export async function collectPackages(options: PackageOptions): Promise<readonly Unpacked[]> {
  const lock = await readLockFile(options)
  const files = options.given === undefined ? await downloadAll(lock, options) : await readDirectory(options.given)
  const packages: Unpacked[] = []
  for (const { bytes, url = 'a supplied package' } of files) {
    packages.push(await unpackPackage(bytes).catch((cause: Error) => refusePackage(url, cause.message, cause)))
  }
  const found = packages.map(({ name, version }, i): Locked => {
    const { bytes, url } = files[i] as PackageFile
    return { name, version, sha256: sha256Hex(bytes), ...(url !== undefined && { url }) }
  })
  if (lock === undefined) await writeWhole(options.lock, writeLock({ base: options.base, packages: found }))
  else checkLock(lock.packages, found, options.lock)
  return packages
}

async function readLockFile({ lock: path, base }: PackageOptions): Promise<Lock | undefined> {
  const text = await readIfThere(path)
  if (text === undefined) return undefined
  const lock = readLock(Buffer.from(text).toString(), path)
  if (lock.base === base) return lock
  throw new MosaikError(
    'ERR_INVALID_OPTION',
    `the lock file ${path} is for base ${lock.base}, not ${base}; delete it to select the packages again`,
  )
}

async function readDirectory(directory: string): Promise<readonly PackageFile[]> {
  try {
    const names = (await readdir(directory)).filter((name) => PACKAGE.test(name))
    return await Promise.all(names.toSorted().map(async (name) => ({ bytes: await readFile(join(directory, name)) })))
  } catch (cause) {
    throw new MosaikError('ERR_INVALID_OPTION', `the packages directory cannot be read: ${(cause as Error).message}`, { cause })
  }
}

async function downloadAll(lock: Lock | undefined, options: PackageOptions): Promise<readonly PackageFile[]> {
  const files: PackageFile[] = []
  for (const wanted of lock === undefined ? await chooseAnew(options) : lockedFiles(lock, options)) {
    files.push({ url: wanted.url, bytes: await fetchFile(wanted, options) })
  }
  return files
}

async function chooseAnew({ names, repositories, snapshot, archive, logger }: PackageOptions): Promise<readonly Wanted[]> {
  const listed: Listed[] = []
  for (const line of repositories.map((given) => atSnapshot(given, snapshot))) {
    logger.info('reading the package index of the repository %s', line)
    listed.push(...(await readRepository(line, archive)))
  }
  return choosePackages(names, listed).map((one) => ({ url: one.url, isIn: (bytes) => isListed(one, bytes) }))
}

function lockedFiles({ packages }: Lock, { names, snapshot, lock: path }: PackageOptions): readonly Wanted[] {
  const missing = names.find((name) => !packages.some((one) => one.name === name))
  if (missing !== undefined)
    throw new MosaikError(
      'ERR_INVALID_OPTION',
      `the lock file ${path} has no package ${missing}, which the image needs; delete it to select the packages again`,
    )
  return packages.map(({ name, url, sha256: checksum }) => {
    if (url !== undefined) return { url: atSnapshot(url, snapshot), isIn: (bytes) => sha256Hex(bytes) === checksum }
    throw new MosaikError(
      'ERR_INVALID_OPTION',
      `the lock file ${path} has no download URL for ${name}; set the packages option to a directory that contains this package`,
    )
  })
}

async function fetchFile({ url, isIn }: Wanted, { cacheDirectory, archive, logger }: PackageOptions): Promise<Uint8Array> {
  const path = join(cacheDirectory, basename(url))
  const known = await readIfThere(path)
  if (known !== undefined && isIn(known)) return known
  logger.info('downloading %s', url)
  const bytes = await download(url, archive)
  if (!isIn(bytes)) refusePackage(url, "the package's checksum differs from the one in the index or lock file")
  await writeWhole(path, bytes)
  return bytes
}

async function readIfThere(path: string): Promise<Uint8Array | undefined> {
  try {
    return await readFile(path)
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code === 'ENOENT') return undefined
    throw new MosaikError('ERR_INVALID_OPTION', `${path} cannot be read: ${(cause as Error).message}`, { cause })
  }
}

async function writeWhole(path: string, content: string | Uint8Array): Promise<void> {
  await mkdir(dirname(path), { recursive: true })
  await writeFile(path, content)
}
