/** Copies a new base of a group. */
import type { Endpoint } from '@mosaik/core'
import { MosaikError } from '@mosaik/node'
import { type BaseHead, readBase } from '@mosaik/raft/internal'
import type { Candidate, CollectionFilter } from '../../backup/selection.ts'
import { assertBaseFits, type Base } from '../wire/base.ts'
import { writeBaseBytes, writeDescription } from './base-files.ts'
import { pathIn, type Place } from './files.ts'
import type { Source } from './group-access.ts'
import type { Track } from './track.ts'

/** A base whose bytes are in the directory, but which has no description yet. */
export interface CopiedBase {
  readonly base: Base
  /** Resolves with whether the track's entries are known to lead through the base. */
  readonly isOnTrack: Promise<boolean>
}

/** The track is open already, so it has every entry after the base, however long the copy takes. */
export async function copyBase(endpoint: Endpoint, place: Place, track: Track, source: Source, subject: Candidate): Promise<CopiedBase> {
  const { name, start, signal } = track
  using reader = await readBase(endpoint, { ...source, signal })
  const { head } = reader
  assertBaseFits(subject, head)
  const isOnTrack = leadsThrough(track, head)
  const stored = await writeBaseBytes(place, name, reader.bytes)
  return { base: { name, groupId: source.group, networkId: endpoint.networkId, start, ...head, ...stored }, isOnTrack }
}

/** Writes the description, which makes the base usable. */
export async function completeBase(place: Place, copied: CopiedBase, selection: CollectionFilter | undefined): Promise<Base> {
  const base = { ...copied.base, ...(selection && { selection }) }
  if (!(await copied.isOnTrack)) {
    await place.disk.remove(pathIn(place, `${base.name}.gz`)).catch(() => {}) // the next start removes it otherwise
    throw new MosaikError('ERR_INTERRUPTED', 'its log has broken off or changed during the copy, so it needs another copy')
  }
  await writeDescription(place, base)
  return base
}

/** Within one lineage, all members have the same entries. */
async function leadsThrough({ confirmed, start, signal }: Track, head: BaseHead): Promise<boolean> {
  const later = await confirmed.until((each) => each !== undefined && each.index >= head.index, { signal }).catch(() => undefined)
  return later !== undefined && later.lineage === head.lineage && start <= head.index
}
