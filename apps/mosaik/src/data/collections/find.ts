import { type CollectionKind, defineKind, storeIdOf } from '@mosaik/collections/internal'
import { deriveId, isUniqueId, shortId, uniqueId } from '@mosaik/core'
import { type Collection, type CollectionOptions, type Definition, MosaikError } from '@mosaik/node'
import { type NetworkClient, refreshMembers } from '../../connect.ts'
import { invalidOption } from '../../errors.ts'
import { copyDatabase, type CopyOptions, openedIn, stateIn } from './copy.ts'
import { isCutShort, referenceOf } from '../../monitor/collections.ts'
import type { CollectionState, Overview } from '../../monitor/index.ts'
import { suggestNames } from '../../terminal/suggestions.ts'
import { quoted, sanitize } from '../../terminal/text.ts'

export interface CollectionQuery {
  readonly name: string
  readonly kind: CollectionKind
  /** Secret that the collection is defined with. */
  readonly secret: string | undefined
  /** Prefix of the group id, which distinguishes collections with the same name. */
  readonly group: string | undefined
  /** Name of the database that holds the collection. */
  readonly database?: string | undefined
}

/**
 * Returns the reported state of a collection that some program has open. Throws `ERR_NOT_FOUND` if no collection matches.
 * Throws `ERR_INVALID_OPTION` if the collection is of another kind, if several match, or if this node cannot become a member.
 */
export function findCollection(wanted: CollectionQuery, collections: readonly CollectionState[]): CollectionState {
  const found = choose(wanted, collections)
  const isById = found.database !== undefined && isId(wanted.name)
  return accessible({ ...found, name: isById ? (found.name ?? wanted.name) : wanted.name }, wanted.secret)
}

/** Returns `found`. Throws `ERR_INVALID_OPTION` if this program cannot become a member with `secret`. */
export function accessible(found: CollectionState, secret: string | undefined): CollectionState {
  const { name = '', kind } = found
  const { hasSecret } = found.definition
  const title = `${kind} ${quoted(name)}`
  if (hasSecret && secret === undefined)
    throw invalidOption(`the ${title} has a secret; pass it in MOSAIK_CLI_COLLECTION_SECRET or with --collection-secret`)
  if (!hasSecret && secret !== undefined) throw invalidOption(`the ${title} has no secret; leave out --collection-secret`)
  return found
}

/** Replaces a name that a report has cut short, if a database needs the full one. */
export async function withFullName(client: NetworkClient, found: CollectionState, signal: AbortSignal): Promise<CollectionState> {
  const database = client.monitor.overview.value.databases.find(({ group }) => group === found.group)
  if (database === undefined || isCalled(found, found.name ?? '')) return found
  const { collections } = await copyDatabase(client, database, { keys: 'none' }, { secrets: [], stale: true, signal })
  const named = [...collections, ...(await openedIn(client, database, { secret: undefined, signal }))].find(({ id }) => id === found.id)
  if (named === undefined) throw new MosaikError('ERR_NOT_FOUND', 'the database no longer has the collection')
  return { ...found, name: named.name }
}

/** Like `findCollection`, but among the results of `searchCollections`. */
export async function locateCollection(client: NetworkClient, wanted: CollectionQuery, signal: AbortSignal): Promise<CollectionState> {
  const overview = await refreshMembers(client, signal)
  return searchCollections(client, overview, wanted, signal, (candidates) => findCollection(wanted, candidates))
}

/**
 * Calls `pick` with the reported collections, and those of the wanted name that a database's reports leave out. If `pick`
 * throws, its error also names a database that could not be asked.
 */
export async function searchCollections<T>(
  client: NetworkClient,
  overview: Overview,
  { name, secret, database: within }: Pick<CollectionQuery, 'name' | 'secret' | 'database'>,
  signal: AbortSignal,
  pick: (candidates: readonly CollectionState[]) => T,
): Promise<T> {
  const databases = within === undefined ? overview.databases : databasesCalled(within, overview)
  const reported = overview.collections.filter((each) => within === undefined || databases.some(({ group }) => group === each.group))
  const options = { secrets: secret === undefined ? [] : [secret], stale: true, signal }
  const byReference = new Map(reported.map((each) => [referenceOf(each), each]))
  let failure: string | undefined
  const search = async (wanted: string | undefined): Promise<void> => {
    for (const database of databases.filter((each) => isId(name) || isCutShort(each, overview))) {
      try {
        // A report may have withheld the name, or cut it short.
        for (const each of await calledIn(client, database, wanted, options))
          byReference.set(referenceOf(each), { ...(byReference.get(referenceOf(each)) ?? each), name: each.name })
      } catch (error) {
        if (within !== undefined || signal.aborted) throw error
        failure = `the database ${sanitize(database.name ?? shortId(database.group))} could not be searched: ${(error as Error).message}`
      }
    }
  }
  await search(name)
  // An id must be turned into a name, and the error for an unknown name suggests others.
  if (isId(name) || !byReference.values().some((each) => isCalled(each, name))) await search(undefined)
  try {
    return pick([...byReference.values()])
  } catch (cause) {
    if (failure === undefined || !MosaikError.is(cause)) throw cause
    throw new MosaikError(cause.code as `ERR_${string}`, `${cause.message}\nThe collection may also be elsewhere, since ${failure}`, {
      cause,
    })
  }
}

/** Asks a database for its collections with this name, or for all, also those that are open and unwritten. */
export async function calledIn(
  client: NetworkClient,
  database: CollectionState,
  name: string | undefined,
  options: CopyOptions,
): Promise<CollectionState[]> {
  const named = name === undefined ? {} : { name }
  const { collections, secret } = await copyDatabase(client, database, { ...named, keys: 'none' }, options)
  const found = new Map((await openedIn(client, database, { ...named, secret, signal: options.signal })).map((each) => [each.id, each]))
  for (const each of collections) {
    const [state, opened] = [stateIn(database, each), found.get(each.id)]
    const own = opened?.kind === each.kind ? opened.definition.options : {}
    found.set(each.id, { ...state, definition: { ...state.definition, options: { ...own, ...state.definition.options } } })
  }
  return [...found.values()]
}

/** Like `databasesNamed`, for a word that the operator has typed. That may also be a short id. */
export function databasesCalled(name: string, overview: Overview): readonly CollectionState[] {
  // `ls` shows the short id of a database without a name, and `ls groups` that of its group.
  const isShown = (each: CollectionState): boolean => each.name === undefined && [each.id, each.group].some((id) => shortId(id) === name)
  const found = overview.databases.filter((each) => isCalled(each, name) || isShown(each))
  return found.length > 0 ? found : databasesNamed(name, overview)
}

/** Returns the databases with exactly this name. There are several if their secrets or tickets differ. Throws `ERR_NOT_FOUND`. */
export function databasesNamed(name: string, { databases }: Overview): readonly CollectionState[] {
  const found = databases.filter((each) => isCalled(each, name))
  if (found.length > 0) return found
  const hint = suggestNames(
    name,
    databases.map((each) => (each.name === undefined ? undefined : `${each.name}${nameOrIdOf(each) === each.name ? '' : '…'}`)),
  )
  throw new MosaikError('ERR_NOT_FOUND', `no program has a database ${quoted(name)} open${hint}`)
}

/**
 * Builds a collection's definition from what the nodes report about it.
 *
 * The definition must lead to the same id as the reported collection. Normally a define function, such as `defineMap`,
 * derives the id from the name and the `version` option. If `name` is undefined, the reported id is passed in place of
 * the name, and the define function uses it unchanged. `version` is then left out, because the id already reflects it.
 */
export function definitionFor(
  { id, kind, size, definition, database }: CollectionState,
  secret: string | undefined,
  name: string | undefined,
  types?: object,
  validators?: Pick<CollectionOptions, 'requireTicket'>,
): Definition<unknown, Collection<unknown>> {
  const options = {
    ...definition.options,
    ...(database === undefined && validators),
    ...(name === undefined && { version: undefined }),
    ...(secret !== undefined && database === undefined && { secret }),
    // A topic with entries has its limits. One node's definition must not replace those that another has set.
    ...(kind === 'topic' && size > 0 && { retention: undefined }),
  }
  return defineKind(kind as CollectionKind, name ?? id, types, options as CollectionOptions)
}

/** Returns an id that `--group` takes besides the group's. The versions of a collection in one database have the same group. */
function selectorOf({ group, id, database }: CollectionState): CollectionState['group'] {
  return database === undefined ? group : deriveId(group, id)
}

/** Returns the collection with this name among `kinds`, if there is one. Throws `ERR_INVALID_OPTION` if several match. */
export function chooseAmong(
  kinds: (kind: string) => boolean,
  { name, group }: Pick<CollectionQuery, 'name' | 'group'>,
  collections: readonly CollectionState[],
): CollectionState | undefined {
  const fitting = collections.filter(
    (each) =>
      isCalled(each, name) &&
      kinds(each.kind) &&
      (group === undefined || [each.group, selectorOf(each)].some((id) => id.startsWith(group))),
  )
  const [found, ...others] = fitting
  if (others.length === 0) return found
  if (fitting.some(({ database }) => database !== undefined)) {
    const listed = fitting.map((each) => {
      const { database, definition } = each
      const isAlone =
        database !== undefined &&
        nameOrIdOf(database) === database.name &&
        fitting.every((other) => other === each || other.database?.id !== database.id)
      const place =
        database === undefined ? 'standalone' : `in ${sanitize(database.name ?? 'a database')}, ${JSON.stringify(definition.options)}`
      return isAlone ? `--database ${sanitize(database.name as string)}` : `--group ${shortId(selectorOf(each))} (${place})`
    })
    throw invalidOption(`${fitting.length} collections are called ${quoted(name)}; choose one with ${listed.join(' or ')}`)
  }
  const listed = fitting.map((each) => `${shortId(each.group)} (${each.size} entries, ${JSON.stringify(each.definition.options)})`)
  throw invalidOption(
    `${fitting.length} collections are called ${quoted(name)}, with different options; choose one with --group: ${listed.join(', ')}`,
  )
}

function choose({ name, kind, group }: CollectionQuery, collections: readonly CollectionState[]): CollectionState {
  const named = collections.filter((collection) => isCalled(collection, name))
  const found = chooseAmong((each) => each === kind, { name, group }, named)
  if (found !== undefined) return found
  const ids = named.flatMap((each) => (each.kind === kind ? [shortId(each.group)] : []))
  if (ids.length > 0)
    throw new MosaikError(
      'ERR_NOT_FOUND',
      `no ${kind} ${quoted(name)} is in a group ${quoted(group ?? '')}; leave out --group, or pass ${[...new Set(ids)].join(' or ')}`,
    )
  const [other] = named
  if (other !== undefined && group === undefined)
    throw invalidOption(`${quoted(name)} is a ${other.kind}; use: mosaik ${commandNameOf(other.kind)} ${sanitize(name)} …`)
  if (collections.some(({ id }) => shortId(id) === name))
    throw invalidOption(`${name} is the id of a collection; pass its name, as the program defines it`)
  const known = collections.filter((each) => each.kind === kind).map((each) => each.name)
  throw new MosaikError('ERR_NOT_FOUND', `no program has a ${kind} ${quoted(name)} open${suggestNames(name, known)}`)
}

/**
 * Returns whether a collection has this name. It derives the id from the name and compares ids, so it also works if no
 * node reports the name.
 */
export function isCalled({ id, definition }: Pick<CollectionState, 'id' | 'definition'>, name: string): boolean {
  return id === storeIdOf(name, definition.options.version)
}

/** Returns a database's name, or its id if a report has withheld the name or cut it short. An id stands for its name. */
export function nameOrIdOf({ id, name }: Pick<CollectionState, 'id' | 'name'>): string {
  return name !== undefined && uniqueId(name) === id ? name : id
}

/** Whether a word stands for an id. A database does not take it as a name. */
export function isId(word: string): boolean {
  return isUniqueId(word.toLowerCase())
}

export function commandNameOf(kind: string): string {
  return kind === 'priority-queue' ? 'queue' : kind === 'work-queue' ? 'jobs' : kind
}
