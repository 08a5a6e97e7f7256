import { uniqueId } from '@mosaik/core'
import { MosaikError } from '@mosaik/node'
import type { NetworkClient } from '../../connect.ts'
import type { CollectionState, Overview } from '../../monitor/index.ts'
import { copyDatabase, type CopyOptions, stateIn } from '../collections/copy.ts'
import { databasesCalled, isCalled } from '../collections/find.ts'
import type { SavedCollection } from './file.ts'

export interface TargetOptions extends Pick<CopyOptions, 'secrets' | 'signal'> {
  /** The database that gets all collections, or false for standalone ones. By default each keeps its form. */
  readonly database?: string | false | undefined
  /** Names that the file may lack, as it does for a standalone collection with a secret. */
  readonly names?: readonly string[]
}

/** Finds the collection into which a saved one is restored. In a database, it need not exist yet. */
export async function restoreTargetOf(
  client: NetworkClient,
  saved: SavedCollection,
  all: readonly SavedCollection[],
  overview: Overview,
  options: TargetOptions,
): Promise<CollectionState> {
  const own =
    saved.database &&
    (saved.database.name !== undefined && uniqueId(saved.database.name) === saved.database.id ? saved.database.name : saved.database.id)
  const name = options.database ?? own ?? false
  const target =
    name === false ? standaloneTarget(saved, all, overview) : await databaseTarget(client, saved, databasesCalled(name, overview), options)
  if (saved.definition.hasSecret && !target.definition.hasSecret)
    throw new MosaikError(
      'ERR_NOT_ALLOWED',
      `the collection was saved with a secret, but the running collection has none; give its ${name === false ? 'definition' : 'database'} a secret`,
    )
  return target
}

async function databaseTarget(
  client: NetworkClient,
  saved: SavedCollection,
  databases: readonly CollectionState[],
  { names = [], secrets, signal }: TargetOptions,
): Promise<CollectionState> {
  const refused = (message: string): MosaikError => new MosaikError('ERR_NOT_ALLOWED', message)
  const database = databases.length === 1 ? databases[0] : databases.find(({ group }) => group === saved.group)
  if (database === undefined)
    throw refused(`${databases.length} databases have that name, with different secrets or tickets; give all programs the same`)
  const name = [saved.name ?? [], names].flat().find((each) => isCalled(saved, each))
  if (name === undefined)
    throw refused(
      'the file lacks its full name, which a database needs; restore it alone with --only NAME, and the others with --exclude NAME',
    )
  const { id, kind, definition } = saved
  const { collections } = await copyDatabase(client, database, { name, keys: 'none' }, { secrets, signal, stale: false })
  const existing = collections.find((each) => each.id === id)
  if (existing !== undefined && existing.kind !== kind)
    throw refused(`the database has it with the kind ${existing.kind}; drop that collection first`)
  const { version, capacity } = definition.options
  return stateIn(database, existing ?? { id, name, kind, size: 0, version, capacity: kind === 'priority-queue' ? capacity : undefined })
}

/**
 * Finds the running collection into which a saved one is restored. The first choice is the collection with exactly the
 * saved definition. If there is none, a collection with the same name, version and kind is used, provided that the
 * match is unambiguous.
 */
function standaloneTarget(saved: SavedCollection, all: readonly SavedCollection[], { collections, databases }: Overview): CollectionState {
  const isNamesake = ({ id, kind }: Pick<CollectionState, 'id' | 'kind'>): boolean => id === saved.id && kind === saved.kind
  const namesakes = collections.filter((each) => each.database === undefined && isNamesake(each))
  const isUnique = namesakes.length === 1 && all.filter(isNamesake).length === 1
  const target = namesakes.find(({ group }) => group === saved.group) ?? (isUnique ? namesakes[0] : undefined)
  if (target === undefined) {
    const how = namesakes.length === 0 ? '' : ` with the options ${JSON.stringify(saved.definition.options)}`
    throw new MosaikError(
      'ERR_NOT_FOUND',
      `no program has the collection open${how}, so no node would keep its entries; start the program first${databases.length > 0 ? ', or give --database' : ''}`,
    )
  }
  return target
}
