/** Writes and reads the two files of a base. Its description is written last, so a base without one is incomplete. */
import { MosaikError } from '@mosaik/node'
import type { BaseOrProblem } from '../logic/moments.ts'
import { type Base, decodeBase, encodeBase, MEMBER_BYTES, packMember, storedBytesOf, unpackMember } from '../wire/base.ts'
import { PARTIAL } from '../wire/names.ts'
import { openIn, pathIn, type Place, readWhole, sizeOf, writing } from './files.ts'

/** Number of members after which a file is synced. One large sync at its end would hold up the rounds. */
const SYNC_MEMBERS = 32

export async function writeBaseBytes(
  place: Place,
  name: string,
  source: AsyncIterable<Uint8Array>,
): Promise<Pick<Base, 'bytes' | 'members'>> {
  const members: number[] = []
  let bytes = 0
  async function* packed(): AsyncGenerator<Uint8Array> {
    for await (const piece of gathered(source)) {
      const member = packMember(piece)
      bytes += piece.length
      members.push(member.length)
      yield member
    }
  }
  await writeAtomically(place, `${name}.gz`, packed())
  return { bytes, members }
}

export function writeDescription(place: Place, base: Base): Promise<void> {
  return writeAtomically(place, `${base.name}.json`, [encodeBase(base)])
}

/** Joins small pieces until they have `MEMBER_BYTES`. */
async function* gathered(source: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  const pieces: Uint8Array[] = []
  let bytes = 0
  for await (const piece of source) {
    pieces.push(piece)
    bytes += piece.length
    if (bytes < MEMBER_BYTES) continue
    yield Buffer.concat(pieces.splice(0))
    bytes = 0
  }
  yield Buffer.concat(pieces)
}

/** Rejects with `ERR_STORAGE`, or with the error of `pieces`. */
async function writeAtomically(place: Place, file: string, pieces: Iterable<Uint8Array> | AsyncIterable<Uint8Array>): Promise<void> {
  const { disk, directory } = place
  const partial = file + PARTIAL
  try {
    await using opened = await writing(place, () => openIn(place, partial, 'create'))
    let offset = 0
    let count = 0
    for await (const piece of pieces) {
      await writing(place, () => opened.write(offset, piece))
      offset += piece.length
      count++
      if (count % SYNC_MEMBERS === 0) await writing(place, () => opened.datasync())
    }
    await writing(place, () => opened.datasync())
  } catch (error) {
    await disk.remove(pathIn(place, partial)).catch(() => {}) // the next start removes it otherwise
    throw error
  }
  await writing(place, async () => {
    await disk.rename(pathIn(place, partial), pathIn(place, file))
    await disk.syncDirectory(directory)
  })
}

/** Reads a base's description, and checks the size of its other file. */
export async function readDescription(place: Place, name: string): Promise<BaseOrProblem> {
  const contents = await readWhole(place, `${name}.json`)
  if (contents === undefined) return { problem: `the file ${name}.json is missing`, isAbsent: true }
  const base = decodeBase(contents, pathIn(place, `${name}.json`))
  if (base?.name !== name) return { problem: `the file ${name}.json is damaged`, isAbsent: false }
  const size = await sizeOf(place, `${name}.gz`)
  if (size === storedBytesOf(base)) return base
  return { problem: `the file ${name}.gz is ${size === undefined ? 'missing' : 'damaged or cut short'}`, isAbsent: false }
}

/** Yields the replica's bytes. Throws `ERR_INVALID_DATUM` if the file is damaged. */
export async function* readBaseBytes(place: Place, { name, members }: Base): AsyncGenerator<Uint8Array> {
  await using opened = await openIn(place, `${name}.gz`, 'read')
  let offset = 0
  for (const length of members) {
    const bytes = unpackMember(await opened.read(offset, length))
    if (bytes === undefined) {
      const advice = 'take it from another copy of the directory, or choose a time that has another base'
      throw new MosaikError('ERR_INVALID_DATUM', `the file ${pathIn(place, `${name}.gz`)} is damaged; ${advice}`)
    }
    offset += length
    yield bytes
  }
}
