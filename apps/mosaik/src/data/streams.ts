import { deriveId, uniqueId } from '@mosaik/core'
import { defineStream, MosaikError } from '@mosaik/node'
import type { StreamDef, StreamId } from '@mosaik/node'
import type { Overview } from '../monitor/index.ts'
import { suggestNames } from '../terminal/suggestions.ts'
import { sanitize } from '../terminal/text.ts'

/** Versions of a definition that are tried: reports have the id, which each of them changes. */
const MAX_VERSION = 10_000

/**
 * The stream of this name that a program of the network offers or consumes, of the same version. Throws `ERR_NOT_FOUND` unless it may be
 * `fresh`, and `ERR_INVALID_OPTION` for several versions.
 */
export function streamOf(name: string, { streams }: Overview, given: number | undefined, isFresh: boolean): StreamDef<unknown> {
  const versions = given === undefined ? versionsOf(name, streams.map(({ id }) => id)) : [given] // prettier-ignore
  if (versions.length > 1) {
    const listed = versions.map((version) => version ?? 'none').join(', ')
    throw new MosaikError(
      'ERR_INVALID_OPTION',
      `there are several versions of ${JSON.stringify(sanitize(name))}; say which with --stream-version: ${listed}`,
    )
  }
  if (versions.length === 0 && !isFresh) {
    const known = streams.flatMap((stream) => stream.name ?? [])
    throw new MosaikError(
      'ERR_NOT_FOUND',
      `nobody has a stream ${JSON.stringify(sanitize(name))}${suggestNames(name, known)} (--wait: it may come later)`,
    )
  }
  const [version] = versions
  return defineStream<unknown>(name, undefined, version === undefined ? {} : { version })
}

/** Which versions of this name are among the ids. Undefined stands for a definition without one. */
export function versionsOf(name: string, ids: readonly StreamId[]): readonly (number | undefined)[] {
  const plain = uniqueId(name)
  const wanted = new Set<string>(ids)
  const found: (number | undefined)[] = wanted.has(plain) ? [undefined] : []
  for (let version = 0; version <= MAX_VERSION; version++) if (wanted.has(deriveId(plain, `v${version}`))) found.push(version)
  return found
}
