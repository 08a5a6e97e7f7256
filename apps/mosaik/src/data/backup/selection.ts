import { shortId, sleep, uniqueId } from '@mosaik/core'
import { MosaikError } from '@mosaik/node'
import { invalidOption } from '../../errors.ts'
import { commandNameOf, isCalled, isId } from '../collections/find.ts'
import type { CollectionState, Overview } from '../../monitor/index.ts'
import { suggestNames } from '../../terminal/suggestions.ts'
import { quoted, sanitize } from '../../terminal/text.ts'
import { type NetworkClient, refreshMembers } from '../../connect.ts'
import type { Failure } from './file.ts'

/**
 * Delay before the nodes are polled a second and last time, ms. It gives an election time to finish, and a busy node
 * time to respond.
 */
const RETRY_DELAY_MS = 5_000
/** Minimum length of an id's prefix that selects a collection. */
const MIN_PREFIX = 8

/** The values of `--only` and `--exclude`: names of collections or databases, or prefixes of their ids or group ids. */
export interface CollectionFilter {
  readonly only: readonly string[]
  readonly exclude: readonly string[]
}

/** A candidate for a backup or restore: a collection, or a group that may hold a collection. */
export type Candidate = Pick<CollectionState, 'name' | 'kind' | 'group'> & Partial<Pick<CollectionState, 'id' | 'definition' | 'database'>>

/** Returns the candidates that pass the filter. Throws `ERR_NOT_FOUND` if a value of `only` matches nothing. */
export function select<T extends Candidate>(candidates: readonly T[], { only, exclude }: CollectionFilter): readonly T[] {
  const unknown = only.find((word) => !candidates.some((each) => matches(each, word)))
  if (unknown !== undefined) {
    const known = candidates.map(({ name }) => name)
    throw new MosaikError('ERR_NOT_FOUND', `--only: there is no collection ${quoted(unknown)}${suggestNames(unknown, known)}`)
  }
  assertDistinctIds(candidates, { only, exclude })
  for (const word of [...only.filter((each) => !isId(each)), ...exclude]) {
    const groups = new Set(candidates.flatMap(({ id, group }) => (word.length >= MIN_PREFIX && id?.startsWith(word) ? group : [])))
    if (groups.size > 1)
      throw invalidOption(
        `${sanitize(word)} stands for a name that ${groups.size} databases or groups have (${[...groups].map(shortId).join(', ')}); pass that name for all of them, or combine --only NAME with --exclude DATABASE`,
      )
    const isCollection = candidates.some((each) => each.kind !== 'database' && hasName(each, word))
    if (!isCollection || !candidates.some((each) => isOfDatabase(each, word))) continue
    const name = sanitize(word)
    throw invalidOption(`${name} names both a database and a collection; write ${name}/ for the database, or /${name} for the collection`)
  }
  return candidates.filter((each) => passes(each, { only, exclude }))
}

/** Throws if a word that begins one group's id also stands for another group. A modified node can choose such an id for its own. */
export function assertDistinctIds(candidates: readonly Candidate[], { only, exclude }: CollectionFilter): void {
  for (const word of [...only.filter((each) => !isId(each)), ...exclude]) {
    if (word.length < MIN_PREFIX || !candidates.some(({ group }) => group.startsWith(word))) continue
    const groups = Map.groupBy(
      candidates.filter((each) => isExcludedBy(each, word)),
      ({ group }) => group,
    )
    if (groups.size < 2) continue
    const lines = Array.from(groups, ([group, [first]]) => `\n  ${group}: ${collectionTitle(first as Candidate)}`).join('')
    throw invalidOption(`${sanitize(word)} stands for ${groups.size} groups; pass --only the full ids of the groups that you want:${lines}`)
  }
}

export function passes(candidate: Candidate, { only, exclude }: CollectionFilter): boolean {
  const isSelected = only.length === 0 || only.some((word) => matches(candidate, word))
  return isSelected && !exclude.some((word) => isExcludedBy(candidate, word))
}

/**
 * Returns a title such as `map prices (version 2)`. If no node reports the collection's name, the group id is used
 * instead.
 */
export function collectionTitle({ kind, name, group, definition, database }: Candidate): string {
  const version = definition?.options.version
  return sanitize(
    `${commandNameOf(kind)} ${name ?? shortId(group)}${version === undefined ? '' : ` (version ${version})`}${database === undefined ? '' : ` of ${database.name ?? shortId(group)}`}`,
  )
}

/** Returns the entry of a backup's list of what is missing. */
export function missingEntry(candidate: Candidate, reason: string): Failure {
  return { title: collectionTitle(candidate), reason, exclude: shortId(candidate.group) }
}

/**
 * Like `refreshMembers`, but retries once if a group has no leader or no majority, or if none of its members responded.
 */
export async function refreshGroups(client: NetworkClient, signal: AbortSignal, nodes: 'members' | 'all' = 'members'): Promise<Overview> {
  const first = await refreshMembers(client, signal, nodes)
  if (first.groups.every(({ leader, mayLose }) => leader !== undefined && mayLose >= 0)) return first
  await sleep(client.network.discovery.endpoint.clock, RETRY_DELAY_MS, { signal })
  return refreshMembers(client, signal, nodes)
}

/** Whether a word of `--only` selects the candidate. A full id means only a group, because any node can use that id as a name. */
export function matches(candidate: Candidate, word: string): boolean {
  return isId(word) ? candidate.group === word.toLowerCase() : isExcludedBy(candidate, word)
}

/** Like `matches`, for a word of `--exclude`. There, a full id may also be that of a collection or database. */
export function isExcludedBy(candidate: Candidate, word: string): boolean {
  if (isOfDatabase(candidate, word.replace(/(?<=.)\/$/, '')) || hasName(candidate, word)) return true
  if (candidate.kind !== 'database' && /^\/./.test(word) && hasName(candidate, word.slice(1))) return true
  return word.length >= MIN_PREFIX && [candidate.group, candidate.id, candidate.database?.id].some((id) => id?.startsWith(word))
}

/** Returns the name in `/NAME`, which a filter uses for a collection that is called like a database. */
export function withoutSlash(word: string): string {
  return word.replace(/^\//, '')
}

/** Whether the candidate is the database `name`, or one of its collections. */
function isOfDatabase({ id, kind, database }: Candidate, name: string): boolean {
  return (kind === 'database' ? id : database?.id) === uniqueId(name)
}

function hasName({ id, definition, name }: Candidate, word: string): boolean {
  return word === name || (id !== undefined && definition !== undefined && isCalled({ id, definition }, word))
}
