import { readFile } from 'node:fs/promises'
import { MosaikError } from '@mosaik/core'
import type { FileEntry } from '../wire/cpio.ts'
import { decompressed, readTar } from './unpack.ts'

/** Files of a tar archive, which may be compressed with gzip, zstd or xz, by their path without a leading slash. */
export async function readRootfs(path: string): Promise<Map<string, FileEntry>> {
  try {
    return await readTar(await decompressed(await readFile(path)))
  } catch (cause) {
    throw new MosaikError('ERR_INVALID_OPTION', `base.rootfs cannot be read as a tar archive: ${(cause as Error).message}`, { cause })
  }
}
