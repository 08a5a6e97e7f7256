import { deriveId, shortId, uniqueId } from '@mosaik/core'
import { defineCell, defineMap, defineOnce, definePriorityQueue, defineSet, defineVec, MosaikError } from '@mosaik/node'
import type { Collection, Definition } from '@mosaik/node'
import type { CollectionState, Overview } from '../../monitor/index.ts'
import { suggestNames } from '../../terminal/suggestions.ts'
import { sanitize } from '../../terminal/text.ts'
import type { CollectionKindName } from './kinds.ts'

export interface CollectionQuery {
  readonly name: string
  readonly kind: CollectionKindName
  /** The secret of its definition. */
  readonly secret: string | undefined
  /** The beginning of a group's id, to tell apart collections of one name. */
  readonly group: string | undefined
}

const DEFINE = { map: defineMap, vec: defineVec, set: defineSet, cell: defineCell, once: defineOnce, 'priority-queue': definePriorityQueue }

/**
 * The collection of this name that a program of the network has open, defined as its owner did. Throws `ERR_NOT_FOUND`, and
 * `ERR_INVALID_OPTION` when it is of another kind, when there are several, or when this node cannot be a member.
 */
export function definitionOf(wanted: CollectionQuery, { collections }: Overview): Definition<unknown, unknown> {
  return definitionFor(findCollection(wanted, collections), wanted.secret, wanted.name)
}

/** Chooses as `definitionOf` does, and throws the same errors. */
export function findCollection(wanted: CollectionQuery, collections: readonly CollectionState[]): CollectionState {
  const { name, kind, secret } = wanted
  const found = choose(wanted, collections)
  const { hasSecret, validators } = found.definition
  const title = `${kind} ${JSON.stringify(sanitize(name))}`
  if (validators > 0) throw refused(`members of the ${title} need a ticket, which this program cannot have; use a program of your own`)
  if (hasSecret && secret === undefined) throw refused(`the ${title} has a secret; give it with --collection-secret`)
  if (!hasSecret && secret !== undefined) throw refused(`the ${title} has no secret; leave out --collection-secret`)
  return found
}

/** The definition of a reported collection. Without a name, the id serves as one: it includes the version. */
export function definitionFor(
  { id, kind, definition }: CollectionState,
  secret: string | undefined,
  name: string | undefined,
  types?: object,
): Definition<unknown, Collection<unknown>> {
  const options = { ...definition.options, ...(name === undefined && { version: undefined }), ...(secret !== undefined && { secret }) }
  const define = DEFINE[kind as CollectionKindName] as (
    name: string,
    types: unknown,
    options: object,
  ) => Definition<unknown, Collection<unknown>>
  return define(name ?? id, types, options)
}

function choose({ name, kind, group }: CollectionQuery, collections: readonly CollectionState[]): CollectionState {
  const named = collections.filter((collection) => isCalled(collection, name))
  const fitting = named.filter((collection) => collection.kind === kind && (group === undefined || collection.group.startsWith(group)))
  const [found, ...others] = fitting
  if (found !== undefined && others.length === 0) return found
  if (found !== undefined) {
    const listed = fitting.map((each) => `${shortId(each.group)} (${each.size} entries, ${JSON.stringify(each.definition.options)})`)
    throw refused(
      `${fitting.length} collections are called ${JSON.stringify(sanitize(name))}, with different options; say which with --group: ${listed.join(', ')}`,
    )
  }
  const [other] = named
  if (other !== undefined && group === undefined)
    throw refused(`${JSON.stringify(sanitize(name))} is a ${other.kind}; use: mosaik ${commandNameOf(other.kind)} ${sanitize(name)} …`)
  const known = collections.filter((each) => each.kind === kind).flatMap((each) => each.name ?? [])
  throw new MosaikError('ERR_NOT_FOUND', `no program has a ${kind} ${JSON.stringify(sanitize(name))} open${suggestNames(name, known)}`)
}

/** The name is in the id, so that a collection is found whose nodes withhold it. */
export function isCalled({ id, definition }: Pick<CollectionState, 'id' | 'definition'>, name: string): boolean {
  const { version } = definition.options
  const plain = uniqueId(name)
  return id === (version === undefined ? plain : deriveId(plain, `v${version}`))
}

export function commandNameOf(kind: string): string {
  return kind === 'priority-queue' ? 'queue' : kind
}

function refused(message: string): MosaikError {
  return new MosaikError('ERR_INVALID_OPTION', message)
}
