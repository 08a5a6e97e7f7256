import { deriveId, uniqueId } from '@mosaik/core'
import { defineStream, MosaikError } from '@mosaik/node'
import type { StreamDef, StreamId } from '@mosaik/node'
import { invalidOption } from '../errors.ts'
import type { Overview } from '../monitor/index.ts'
import { suggestNames } from '../terminal/suggestions.ts'
import { quoted } from '../terminal/text.ts'

/**
 * Highest version number to try when looking up a stream by name. Nodes report a stream's id, which is derived from its
 * name and version, but not the version itself. The lookup therefore tries each version until the id matches.
 */
const MAX_VERSION = 10_000

/**
 * Returns the definition of the named stream. Without a `given` version, it uses the version found in the network.
 *
 * Throws `ERR_INVALID_OPTION` if several versions are in use. Throws `ERR_NOT_FOUND` if no node has the stream. Set
 * `isFresh` to accept a stream that does not exist yet.
 */
export function streamOf(name: string, { streams }: Overview, given: number | undefined, isFresh: boolean): StreamDef<unknown> {
  const versions = given === undefined ? versionsOf(name, streams.map(({ id }) => id)) : [given] // prettier-ignore
  if (versions.length > 1) {
    const listed = versions.map((version) => version ?? 'none').join(', ')
    throw invalidOption(`there are several versions of ${quoted(name)}; choose one with --stream-version: ${listed}`)
  }
  if (versions.length === 0 && !isFresh) {
    const known = streams.flatMap((stream) => stream.name ?? [])
    throw new MosaikError(
      'ERR_NOT_FOUND',
      `no node has a stream ${quoted(name)}${suggestNames(name, known)} (pass --wait to wait for the stream)`,
    )
  }
  const [version] = versions
  return defineStream<unknown>(name, undefined, version === undefined ? {} : { version })
}

/**
 * Finds which versions of the named stream occur among the stream ids `ids`. In the result, undefined stands for a
 * definition without a version.
 */
export function versionsOf(name: string, ids: readonly StreamId[]): readonly (number | undefined)[] {
  const plain = uniqueId(name)
  const wanted = new Set<string>(ids)
  const found: (number | undefined)[] = wanted.has(plain) ? [undefined] : []
  for (let version = 0; version <= MAX_VERSION; version++) if (wanted.has(deriveId(plain, `v${version}`))) found.push(version)
  return found
}
