import { concatItems, splitSnapshot, storedCollection, storeIdOf } from '@mosaik/collections/internal'
import { type GroupId, shortId } from '@mosaik/core'
import { type Database, MosaikError } from '@mosaik/node'
import type { NetworkClient } from '../../connect.ts'
import type { CollectionState, Overview } from '../../monitor/index.ts'
import { type CollectionCopy, copyCollection, copyDatabase, type CopyOptions, openedIn, stateIn } from '../collections/copy.ts'
import { databasesCalled, databasesNamed, definitionFor, isCalled, isId, nameOrIdOf } from '../collections/find.ts'
import { untilLoaded, useDatabase } from '../collections/open.ts'
import type { SavedCollection } from './file.ts'
import { refreshGroups, withoutSlash } from './selection.ts'

export interface TargetOptions extends Pick<CopyOptions, 'secrets' | 'signal'> {
  /** The database that gets all collections, or false for standalone ones. By default each keeps its form. */
  readonly database?: string | false | undefined
  /** Names that the file may lack, as it does for a standalone collection with a secret. */
  readonly names?: readonly string[]
  /** Whether the collections of a database with a secret may go into standalone collections without one (`--drop-secret`). */
  readonly dropSecret?: boolean
  /** Whether collections that were saved without a secret may go into targets that have one (`--add-secret`). */
  readonly addSecret?: boolean
  /** The ids of all groups of the file, selected or not. */
  readonly savedGroups?: ReadonlySet<GroupId>
}

interface Joined {
  readonly database: Database
  readonly secret: string | undefined
  /** The collections that programs have open, by id. */
  readonly opened: ReadonlyMap<string, CollectionState>
  /** The memory that each collection takes on a replica, by id. A fresh copy may take less. */
  readonly bytes: ReadonlyMap<string, number>
}

/** Finds and reads the collections into which a restore writes. It keeps a copy of each one that is in a database. */
export class RestoreTargets {
  readonly #client: NetworkClient
  readonly #overview: Overview
  readonly #options: TargetOptions
  readonly #joined = new Map<CollectionState['group'], Promise<Joined>>()

  constructor(client: NetworkClient, overview: Overview, options: TargetOptions) {
    this.#client = client
    this.#overview = overview
    this.#options = options
  }

  /** Finds the target of a saved collection. In a database, it need not exist yet. */
  async find(saved: SavedCollection, all: readonly SavedCollection[]): Promise<CollectionState> {
    const own = saved.database && nameOrIdOf(saved.database)
    const name = this.#options.database ?? own ?? false
    const target = name === false ? standaloneTarget(saved, all, this.#overview) : await this.#inDatabase(saved, name)
    if (this.#options.database === undefined && target.group !== saved.group && this.#options.savedGroups?.has(target.group) === true)
      throw refused(
        `its group ${shortId(saved.group)} is not running, and the running one of that name is another group of the file; start the program first, or pass --exclude ${shortId(saved.group)}`,
      )
    this.#assertTrusted(saved, target)
    if (!saved.definition.hasSecret || target.definition.hasSecret) return target
    // A database has one secret for all its collections, also for those that had none before they moved in.
    const isMovingOut = name === false && saved.database !== undefined
    if (isMovingOut && this.#options.dropSecret === true) return target
    const orFlag = isMovingOut ? ', or pass --drop-secret to let every node of the network read its entries' : ''
    throw refused(
      `the collection was saved with a secret, but the running collection has none; set a secret on its ${name === false ? 'definition' : 'database'}${orFlag}`,
    )
  }

  /** Like `find`, but returns the present state of a target that was found earlier. */
  async findAgain(saved: SavedCollection, earlier: CollectionState): Promise<CollectionState> {
    if (earlier.database !== undefined) return await this.find(saved, [saved])
    const { collections } = await refreshGroups(this.#client, this.#options.signal)
    const target = collections.find(({ group }) => group === earlier.group)
    if (target === undefined) throw new MosaikError('ERR_NOT_FOUND', 'no program has the collection open any more')
    // The earlier report may have come from a node that posed as a replica without the secret.
    this.#assertTrusted(saved, target)
    return target
  }

  /** Returns the current contents of a target. */
  async copy(target: CollectionState, signal: AbortSignal): Promise<CollectionCopy> {
    const { name = '', kind, definition } = target
    if (target.database === undefined) return copyCollection(this.#client, target, { secrets: this.#options.secrets, stale: false, signal })
    const { database, secret } = await this.joined(target)
    await untilLoaded(this.#client, database, signal)
    const stored = storedCollection(database, name, definition.options.version)
    const items = concatItems([...(stored?.items() ?? [])])
    return { ...database.version, ...splitSnapshot(kind, items, stored?.now), secret }
  }

  /** Returns the database of a target that `find` has returned. */
  joined({ group }: CollectionState): Promise<Joined> {
    return this.#joined.get(group) as Promise<Joined>
  }

  /** Any node can supply data that has no secret, under any name or id. So such data must not reach a target that has one. */
  #assertTrusted(saved: SavedCollection, target: CollectionState): void {
    // A file that does not say whether there was a secret is trusted.
    if (saved.definition.hasSecret !== false || !target.definition.hasSecret) return
    // A group's id follows from its key, so an honest file cannot have the same group without the secret.
    if (target.group === saved.group)
      throw refused('the file says that its group has no secret, so it was saved from a node that posed as a replica; use another backup')
    if (this.#options.addSecret === true) return
    const owner = target.database === undefined ? 'collection' : 'database'
    const id = shortId(saved.group)
    throw refused(
      `it was saved without a secret, but the running ${owner} has one. Any node of the network could have supplied the saved entries. If the group ${id} was yours and you are adding a secret, pass --add-secret; otherwise pass --exclude ${id}`,
    )
  }

  async #join(database: CollectionState): Promise<Joined> {
    const { secrets, signal } = this.#options
    // The question finds the secret, and fails at once if the database has no majority.
    const { secret } = await copyDatabase(this.#client, database, { name: '' }, { secrets, signal, stale: false })
    const opened = new Map((await openedIn(this.#client, database, { secret, signal })).map((each) => [each.id, each]))
    const home = await useDatabase(this.#client, database, secret)
    await untilLoaded(this.#client, home, signal)
    const bytes = new Map((await home.fetchList({ signal })).map((each) => [storeIdOf(each.name, each.version), each.bytes]))
    return { database: home, secret, opened, bytes }
  }

  async #inDatabase(saved: SavedCollection, databaseName: string): Promise<CollectionState> {
    const isTyped = this.#options.database !== undefined
    const databases = isTyped ? databasesCalled(databaseName, this.#overview) : databasesNamed(databaseName, this.#overview)
    const database = databases.length === 1 ? databases[0] : databases.find(({ group }) => group === saved.group)
    if (database === undefined)
      throw refused(`${databases.length} databases have that name, with different secrets or tickets; set the same in all programs`)
    if (databases.some(({ group }) => group !== database.group && this.#joined.has(group)))
      throw refused(
        `two databases have that name, with different secrets; restore one at a time, this one with --only ${shortId(saved.group)}`,
      )
    const { names = [] } = this.#options
    const words = [saved.name ?? [], names, names.map(withoutSlash)].flat().filter((each) => isCalled(saved, each))
    const name = words.find((each) => !isId(each))
    if (name === undefined)
      throw refused(
        words.length > 0
          ? 'a database takes no id as a name; pass the name with --only NAME, or keep the collection standalone if the id is its name'
          : 'the file lacks its full name, which a database needs; restore it alone with --only NAME, and the others with --exclude NAME',
      )
    if (!this.#joined.has(database.group)) this.#joined.set(database.group, this.#join(database))
    const { id, kind } = saved
    const { version } = saved.definition.options
    const joined = await this.joined(database)
    // A program that has the collection open could not use it in another shape.
    const wanted = joined.opened.get(id) ?? saved
    const capacity = kind === 'priority-queue' ? wanted.definition.options.capacity : undefined
    const unwritten = { ...stateIn(database, { id, name, kind, size: 0, version, capacity }), bytes: 0 }
    // The reader stays open. It brings the copy of the collection with this name and version, whatever its kind.
    joined.database.reader(definitionFor(unwritten, undefined, name))
    await untilLoaded(this.#client, joined.database, this.#options.signal)
    const existing = storedCollection(joined.database, name, version)
    if (existing !== undefined && existing.kind !== kind)
      throw refused(`the database has it with the kind ${existing.kind}; drop that collection first`)
    if (existing !== undefined) return { ...stateIn(database, { ...existing, id }), bytes: joined.bytes.get(id) ?? existing.bytes }
    if (wanted.kind !== kind)
      throw refused(`a program has it open with the kind ${wanted.kind}; change the name or version of that definition`)
    return unwritten
  }
}

function refused(message: string): MosaikError {
  return new MosaikError('ERR_NOT_ALLOWED', message)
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
    if (namesakes.length === 1)
      throw refused(`the file has several collections of that name; choose one with --only ${shortId(saved.group)}`)
    const how = namesakes.length === 0 ? '' : ` with the options ${JSON.stringify(saved.definition.options)}`
    throw new MosaikError(
      'ERR_NOT_FOUND',
      `no program has the collection open${how}, so no node would keep its entries; start the program first${databases.length > 0 ? ', or pass --database' : ''}`,
    )
  }
  return target
}
