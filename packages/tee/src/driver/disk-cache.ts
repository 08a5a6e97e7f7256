import { mkdir, readFile, rename, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { type Logger, MosaikError } from '@mosaik/core'
import { type Bundle, readBundle } from '../wire/collateral.ts'

const FILE = 'collateral.bundle'

/**
 * Reads the collateral (vendor certificates and revocation lists) that is cached in `directory`. Creates the directory
 * if needed. Logs and ignores a corrupt file.
 */
export async function readDiskCache(directory: string, logger: Logger): Promise<Bundle> {
  const path = join(directory, FILE)
  try {
    await mkdir(directory, { recursive: true })
    return readBundle(await readFile(path))
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code === 'ENOENT') return new Map()
    if (!MosaikError.is(cause)) throw new MosaikError('ERR_STORAGE', `${path} cannot be read: ${(cause as Error).message}`, { cause })
    logger.warn('ignoring the corrupt file %s: %s', path, cause.message)
    return new Map()
  }
}

/** Replaces the cache file atomically. A failure is only logged, because the collateral can be fetched again. */
export async function writeDiskCache(directory: string, bundle: Uint8Array, logger: Logger): Promise<void> {
  const path = join(directory, FILE)
  try {
    await writeFile(`${path}.new`, bundle)
    await rename(`${path}.new`, path)
  } catch (error) {
    logger.warn('cannot write the cache file %s: %s', path, (error as Error).message)
  }
}
