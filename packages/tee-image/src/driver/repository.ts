import { createHash, createPublicKey, verify } from 'node:crypto'
import type { KeyObject } from 'node:crypto'
import { type Http, type HttpOptions, MosaikError, type WaitOptions } from '@mosaik/core'
import { check } from '@mosaik/core/internal'
import { systemClock } from '@mosaik/core/system'
import type { Listed } from '../logic/packages.ts'
import { isInArchive, SNAPSHOT_SERVICE } from '../logic/snapshot.ts'
import { readApkIndex } from '../wire/apk-index.ts'
import { findPackagesFile, releaseProblem, readPackagesFile } from '../wire/apt-index.ts'
import { verifiedText } from '../wire/clearsigned.ts'
import { readGzipMembers } from '../wire/gzip.ts'
import { decompressed, readTar } from './unpack.ts'

/** Settings for downloading from repositories, including the keys that are trusted to sign their indexes. */
export interface Archive extends WaitOptions {
  readonly http: Http
  readonly keys: readonly KeyObject[]
}

const MAX_BYTES = 2 ** 28
const TIMEOUT = '10m'
const SIGNATURE = /^\.SIGN\.(RSA|RSA256)\./

/**
 * Parses the keys that are trusted to sign repository indexes. `given` holds the user's keys, as PEM. If it is
 * undefined, the distribution's default keys in `usual` (base64 of DER) are used. Throws `ERR_INVALID_OPTION`.
 */
export function readKeys(given: readonly string[] | undefined, usual: readonly string[]): readonly KeyObject[] {
  if (given === undefined) return usual.map((key) => createPublicKey({ key: Buffer.from(key, 'base64'), type: 'spki', format: 'der' }))
  return check.list('repositoryKeys', given, (name, key) => {
    try {
      return createPublicKey(key)
    } catch (cause) {
      throw new MosaikError('ERR_INVALID_OPTION', `${name} is not a public key in PEM`, { cause })
    }
  })
}

/** Returns the packages in a repository's index, which must be signed by one of the trusted keys. */
export async function readRepository(line: string, archive: Archive): Promise<readonly Listed[]> {
  const [url = '', suite, ...components] = line.trim().split(/\s+/)
  const address = url.replace(/\/+$/, '')
  return suite === undefined ? readApkRepository(address, archive) : readAptRepository(address, suite, components, archive)
}

/** Downloads a file. Throws `ERR_UNREACHABLE` if that fails. */
export async function download(url: string, { http, signal }: Archive): Promise<Uint8Array> {
  // The snapshot service may redirect to another server. That is safe, because signatures and checksums cover every
  // download.
  const followRedirects = url.startsWith(SNAPSHOT_SERVICE)
  const options: HttpOptions = { maxBytes: MAX_BYTES, timeout: TIMEOUT, followRedirects, ...(signal !== undefined && { signal }) }
  const { status, body } = await http.get(url, options)
  if (status === 200) return body
  const advice = status === 404 && isInArchive(url) ? '; Ubuntu removes old packages, so set snapshot to the time of the first build' : ''
  throw new MosaikError('ERR_UNREACHABLE', `${url} returned status ${status}${advice}`)
}

/** Returns whether a package file matches its checksum in the index. */
export function isListed({ format, checksum }: Listed, file: Uint8Array): boolean {
  if (format === 'deb') return sha256Hex(file) === checksum
  try {
    // For an Alpine package, the index has only the checksum of the metadata part. That part in turn contains the
    // checksum of the files.
    const control = readGzipMembers(file).at(-2)
    return control !== undefined && createHash('sha1').update(control.bytes).digest('hex') === checksum
  } catch {
    return false
  }
}

/**
 * Rejects a package or a package index by throwing `ERR_PACKAGE`. `what` names the file, and `why` gives the reason.
 */
export function refusePackage(what: string, why: string, cause?: unknown): never {
  throw new MosaikError('ERR_PACKAGE', `${what} was rejected: ${why}`, { cause })
}

async function readAptRepository(url: string, suite: string, components: readonly string[], archive: Archive): Promise<readonly Listed[]> {
  const address = `${url}/dists/${suite}/InRelease`
  const message = Buffer.from(await download(address, archive)).toString()
  const release = verifiedText(message, archive.keys) ?? refusePackage(address, 'the package index is not signed by a known key')
  const flaw = releaseProblem(release, suite, systemClock.now())
  if (flaw !== undefined) refusePackage(address, flaw)
  const lists = components.map(async (component) => {
    const file = findPackagesFile(release, component) ?? refusePackage(address, `the repository has no component ${component} for x86-64`)
    const at = `${url}/dists/${suite}/${file.path}`
    const bytes = await download(at, archive)
    if (sha256Hex(bytes) !== file.checksum)
      refusePackage(
        at,
        'the checksum of the package list differs from the one in the release file; the mirror may be updating, so try again',
      )
    return readPackagesFile(Buffer.from(await decompressed(bytes)).toString(), url)
  })
  return (await Promise.all(lists)).flat()
}

async function readApkRepository(url: string, archive: Archive): Promise<readonly Listed[]> {
  const address = `${url}/x86_64/APKINDEX.tar.gz`
  const bytes = await download(address, archive)
  try {
    const [signatures, index] = readGzipMembers(bytes)
    if (signatures === undefined || index === undefined) throw new Error('the file is not an Alpine package index')
    const isSigned = Array.from(await readTar(signatures.content)).some(([name, { data }]) => {
      const hash = { RSA: 'sha1', RSA256: 'sha256' }[SIGNATURE.exec(name)?.[1] ?? '']
      return hash !== undefined && archive.keys.some((key) => verify(hash, index.bytes, key, data))
    })
    if (!isSigned) throw new Error('the package index is not signed by a known key')
    const text = (await readTar(index.content)).get('APKINDEX')?.data ?? new Uint8Array()
    return readApkIndex(Buffer.from(text).toString(), `${url}/x86_64`)
  } catch (cause) {
    return refusePackage(address, (cause as Error).message, cause)
  }
}

export function sha256Hex(bytes: Uint8Array): string {
  return createHash('sha256').update(bytes).digest('hex')
}
