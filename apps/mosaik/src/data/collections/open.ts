import type { Run } from '@mosaik/cli'
import { deadline } from '@mosaik/core/internal'
import { MosaikError } from '@mosaik/node'
import type { Collection, Collections, Database, Definition } from '@mosaik/node'
import type { NetworkClient } from '../../connect.ts'
import type { CollectionState } from '../../monitor/index.ts'
import { MAY_BE_STARTING } from './copy.ts'
import { definitionFor, isCalled, nameOrIdOf } from './find.ts'
import { otherGroup, retryEarlyTicket, validatorsOf } from './tickets.ts'

/** Timeout for a collection to come online, ms. */
const ONLINE_MS = 15_000
/**
 * Extra time to wait for a collection once its leader is known, ms. It allows for transferring a large state to this
 * node.
 */
const FETCH_MS = 600_000

/** The database of each handle that `openFound` has opened in one. */
const homes = new WeakMap<object, Collections>()

/** The databases that have come online. A later call that fails leaves them open for their other users. */
const lent = new WeakSet<Database>()

export function homeOf({ network }: NetworkClient, handle: object): Collections {
  return homes.get(handle) ?? network.collections
}

interface Access extends Pick<Run, 'signal'> {
  readonly secret: string | undefined
  /** False if the caller only writes and fetches. A Map, WorkQueue or Topic of a database is then opened without a copy. */
  readonly copy?: boolean
  readonly types?: object | undefined
}

/** Opens a standalone collection as `openCollection` does, or a collection of a database as its client. */
export async function openFound(client: NetworkClient, found: CollectionState, access: Access): Promise<Collection<unknown>> {
  await using unless = new AsyncDisposableStack()
  const handle = unless.use(await openReported(client, found, access))
  // The handle's writes carry the reported options. This check comes last, because a wrong secret or an outage has a clearer error.
  if (access.secret !== undefined) client.keyHolders.assertProved(found.group)
  unless.move()
  return handle
}

async function openReported(client: NetworkClient, found: CollectionState, access: Access): Promise<Collection<unknown>> {
  const { secret, copy = true, types, signal } = access
  const { database, name = '' } = found
  // A report cuts a long name short. The id then stands for it.
  const definition = definitionFor(found, secret, isCalled(found, name) ? name : undefined, types, validatorsOf(client, found))
  if (database === undefined) return openCollection(client, definition, access)
  const home = await useDatabase(client, found, secret)
  const handle = copy ? home.writer(definition) : (home.writer(definition, { copy }) as Collection<unknown>)
  await untilLoaded(client, home, signal).catch(async (error: unknown) => {
    await handle.close()
    throw error
  })
  homes.set(handle, home)
  return handle
}

/** Opens a database, or that of a collection, as a client, unless it is open already. It closes with the network. */
export async function useDatabase(client: NetworkClient, found: CollectionState, secret: string | undefined): Promise<Database> {
  const { group, definition } = found
  const isOpen = client.network.collections.describeDatabases?.().some((each) => each.group === group) === true
  const database = client.network.database(nameOrIdOf(found.database ?? found), {
    ...(!isOpen && { client: true }),
    ...validatorsOf(client, found),
    ...(secret !== undefined && { secret }),
  })
  if (database.group.id !== group) {
    await database.close()
    throw otherGroup('database', definition)
  }
  return database
}

/** Waits until a database is online, and the copies of its open collections have arrived. Rejects like `openCollection`. */
export async function untilLoaded(client: NetworkClient, database: Database, signal: AbortSignal): Promise<void> {
  const close = async (): Promise<void> => (lent.has(database) ? undefined : await database.close())
  await untilOnline(client, { group: database.group, close }, (within) => database.ready({ signal: within }), signal)
  lent.add(database)
}

/**
 * Joins a collection as an observer, which never votes. The collection must appear in the client's overview of the
 * network. Rejects with `ERR_NOT_ALLOWED` if the secret is wrong. A wrong secret is detected because it yields a group
 * id that no node reports.
 */
export async function joinCollection<Handle extends Collection<unknown>>(
  { network, monitor }: NetworkClient,
  definition: Definition<unknown, Handle>,
): Promise<Handle> {
  const handle = network.collections.writer(definition, { preference: 'observer' })
  const { collections } = monitor.overview.value
  const guarded = collections.find(({ id, definition: { hasSecret, validators } }) => id === handle.id && (hasSecret || validators > 0))
  if (guarded === undefined || collections.some(({ group }) => group === handle.group.id)) return handle
  await handle.close()
  throw otherGroup('collection', guarded.definition)
}

/**
 * Joins as `joinCollection` does, and waits for the whole state. Rejects with `ERR_OFFLINE` after 15 s without a
 * leader. The error names the missing members.
 */
export async function openCollection<Handle extends Collection<unknown>>(
  client: NetworkClient,
  definition: Definition<unknown, Handle>,
  { signal }: Pick<Run, 'signal'>,
): Promise<Handle> {
  const handle = await joinCollection(client, definition)
  await untilOnline(client, handle, (within) => handle.when.online({ signal: within }), signal)
  return handle
}

async function untilOnline(
  client: NetworkClient,
  handle: Pick<Collection<unknown>, 'group' | 'close'>,
  wait: (signal: AbortSignal) => Promise<void>,
  signal: AbortSignal,
): Promise<void> {
  const late = (): Error => {
    const why = `the collection cannot be read or written now: ${handle.group.status().missing ?? 'its state is still being transferred'}`
    return new MosaikError('ERR_OFFLINE', handle.group.leader === undefined ? `${MAY_BE_STARTING}. Otherwise ${why}` : why)
  }
  const online = (ms: number): Promise<void> => deadline(client.network.discovery.endpoint.clock, ms, wait, late, { signal })
  try {
    await retryEarlyTicket(client, signal, () => online(ONLINE_MS)).catch((error: unknown) => {
      if (!MosaikError.is(error, 'ERR_OFFLINE') || handle.group.leader === undefined) throw error
      return online(FETCH_MS)
    })
  } catch (error) {
    await handle.close()
    throw error
  }
}
