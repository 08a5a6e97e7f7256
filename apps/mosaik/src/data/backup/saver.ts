import type { GroupId } from '@mosaik/core'
import { MosaikError } from '@mosaik/node'
import type { NetworkClient } from '../../connect.ts'
import type { CollectionState, Overview } from '../../monitor/index.ts'
import { type CollectionCopy, copyCollection, type CopyOptions } from '../collections/copy.ts'
import type { AbsentGroup, EarlierContents } from './absent.ts'
import { type Backup, checked, type Failure, type SavedCollection, type SavedGroup, type SavedKind } from './file.ts'
import { copyGroup, type GroupOptions, type OwnGroup, whyNoMember } from './groups.ts'
import { type Candidate, collectionTitle, missingEntry } from './selection.ts'

export const UNREPORTED =
  'no member reports the collection: its nodes are unreachable, have inspect turned off, or have too many collections'

export interface SaveOptions extends GroupOptions, Pick<CopyOptions, 'secrets'> {
  /** The contents of the file that the backup would replace. */
  readonly earlier?: EarlierContents
  /**
   * Called after each collection has been copied. If no majority confirmed that the copy is up to date, `staleFrom`
   * names the replica that supplied it. Otherwise `staleFrom` is undefined.
   */
  readonly onCopied: (saved: SavedCollection | SavedGroup, staleFrom: string | undefined) => void
}

/** Collects the contents of a backup. It adds each collection and group only once, and lists those that cannot be read as missing. */
export class Saver {
  readonly missing: Failure[] = []
  /** The secret that has opened each group of a saved collection. */
  readonly opened: Map<GroupId, string | undefined> = new Map()
  readonly #client: NetworkClient
  readonly #overview: Overview
  readonly #options: SaveOptions
  readonly #startedAt: number
  readonly #collections: SavedCollection[] = []
  readonly #groups: SavedGroup[] = []
  readonly #added = new Set<Candidate>()

  constructor(client: NetworkClient, overview: Overview, options: SaveOptions) {
    this.#client = client
    this.#overview = overview
    this.#options = options
    this.#startedAt = client.network.discovery.endpoint.clock.now()
  }

  get backup(): Backup {
    const createdAt = new Date(this.#startedAt).toISOString()
    return { createdAt, collections: this.#collections, ...(this.#groups.length > 0 && { groups: this.#groups }), missing: this.missing }
  }

  /** `copied` is the collection's part of the copy of its database. */
  addCollection(candidate: CollectionState | Candidate, copied?: CollectionCopy): Promise<void> {
    const options = this.#options
    return this.#add(candidate, async () => {
      if (!('replicas' in candidate))
        throw new MosaikError('ERR_UNREACHABLE', whyNoMember(this.#overview.groups.find(({ id }) => id === candidate.group)) ?? UNREPORTED)
      const onProgress = (done: number, total: number): void => options.onProgress(collectionTitle(candidate), done, total)
      const copy = copied ?? (await copyCollection(this.#client, candidate, { ...options, isBackup: true, onProgress }))
      const savedAfter = Math.max(0, Math.round((copy.takenAt ?? 0) - this.#startedAt))
      // Only the state besides the entries has times.
      const saved = { ...savedAs(candidate, copy), ...(copy.extra !== undefined && { savedAfter }) }
      this.#collections.push(saved)
      this.opened.set(saved.group, copy.secret)
      options.onCopied(saved, copy.staleFrom)
    })
  }

  addGroup(group: OwnGroup): Promise<void> {
    const options = this.#options
    return this.#add(group, async () => {
      try {
        const { saved, source } = await copyGroup(this.#client, group, options)
        this.#groups.push(saved)
        options.onCopied(saved, saved.isStale ? source.name : undefined)
      } catch (error) {
        if (group.state.machine !== 'none' || options.signal.aborted) throw error
        options.onLeftOut?.(collectionTitle(group), 'it has no state machine')
      }
    })
  }

  /** Lists each group once. */
  addAbsent(absent: readonly AbsentGroup[]): void {
    for (const [first] of Map.groupBy(absent, ({ group }) => group).values()) if (first !== undefined) this.missing.push(first.failure)
  }

  async #add(candidate: Candidate, save: () => Promise<void>): Promise<void> {
    if (this.#added.has(candidate)) return
    this.#added.add(candidate)
    try {
      await save()
    } catch (error) {
      this.#options.signal.throwIfAborted()
      this.missing.push(missingEntry(candidate, (error as Error).message))
    }
  }
}

/** Throws if the copy is malformed. */
export function savedAs({ id, name, kind, group, definition, database }: CollectionState, copy: CollectionCopy): SavedCollection {
  const { lineage, index, count: entries, items, extra, databaseTime, staleFrom } = copy
  return checked({
    name,
    kind: kind as SavedKind,
    id,
    group,
    definition,
    ...(database !== undefined && { database }),
    version: { lineage, index },
    isStale: staleFrom !== undefined,
    entries,
    items,
    ...(extra !== undefined && { extra }),
    ...(databaseTime !== undefined && { databaseTime }),
  })
}
