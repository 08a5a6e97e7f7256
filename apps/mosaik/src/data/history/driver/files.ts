/** Small helpers on a `Disk`. */
import type { Disk, DiskFile } from '@mosaik/core'
import { MosaikError } from '@mosaik/node'

/** The directory of a history, on a real or a simulated disk. */
export interface Place {
  readonly disk: Disk
  readonly directory: string
}

export function pathIn({ directory }: Place, file: string): string {
  return `${directory}/${file}`
}

export async function openIn(place: Place, file: string, mode: 'create' | 'read' | 'write'): Promise<DiskFile & AsyncDisposable> {
  const opened = await place.disk.open(pathIn(place, file), mode)
  return Object.assign(opened, { [Symbol.asyncDispose]: () => opened.close() })
}

/** Resolves with undefined if the file does not exist. */
export function readWhole(place: Place, file: string): Promise<Uint8Array | undefined> {
  return reading(place, file, async (opened) => opened.read(0, await opened.size()))
}

/** Resolves with undefined if the file does not exist. */
export function sizeOf(place: Place, file: string): Promise<number | undefined> {
  return reading(place, file, (opened) => opened.size())
}

async function reading<T>(place: Place, file: string, read: (opened: DiskFile) => Promise<T>): Promise<T | undefined> {
  try {
    await using opened = await openIn(place, file, 'read')
    return await read(opened)
  } catch (cause) {
    if ((cause as { code?: unknown }).code === 'ENOENT') return undefined
    throw new MosaikError('ERR_STORAGE', `${pathIn(place, file)} cannot be read: ${(cause as Error).message}`, { cause })
  }
}

/** Creates the directory, unless it exists. */
export function createDirectory(place: Place): Promise<void> {
  const { disk, directory } = place
  return writing(place, async () => {
    try {
      await disk.makeDirectory(directory)
    } catch (cause) {
      const { code } = cause as { code?: unknown }
      if (code !== 'EEXIST' && code !== 'ENOTDIR') throw cause
      const what = code === 'EEXIST' ? 'is a file' : 'has a file in its path'
      const message = `${directory} ${what}, but --follow needs a directory; pass a new name, or the directory of an earlier --follow`
      throw new MosaikError('ERR_INVALID_OPTION', message, { cause })
    }
  })
}

/** Runs work that changes the directory, and turns its failure into the `ERR_STORAGE` that stops the archiver. */
export async function writing<T>({ directory }: Place, work: () => Promise<T>): Promise<T> {
  try {
    return await work()
  } catch (cause) {
    if (MosaikError.is(cause)) throw cause
    const advice = 'free some space or lower --keep, check the permissions, and start the archiver again'
    const message = `${directory} cannot be written, so nothing is saved any more (${(cause as Error).message}); ${advice}`
    throw new MosaikError('ERR_STORAGE', message, { cause })
  }
}
