import type { Run } from '@mosaik/cli'
import { deadline } from '@mosaik/core'
import { MosaikError } from '@mosaik/node'
import type { Collection, Definition } from '@mosaik/node'
import type { NetworkClient } from '../../connect.ts'

/** Timeout for a collection to come online, ms. */
const ONLINE_MS = 15_000
/**
 * Extra time to wait for a collection once its leader is known, ms. It allows for transferring a large state to this
 * node.
 */
const FETCH_MS = 600_000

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
  const hasSecret = collections.some(({ id, definition: reported }) => id === handle.id && reported.hasSecret)
  if (!hasSecret || collections.some(({ group }) => group === handle.group.id)) return handle
  await handle.close()
  throw new MosaikError('ERR_NOT_ALLOWED', 'the collection has another secret; give the secret of its definition with --collection-secret')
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
  const late = (): Error =>
    new MosaikError(
      'ERR_OFFLINE',
      `the collection cannot be read or written now: ${handle.group.status().missing ?? 'its state is still being transferred'}`,
    )
  const online = (ms: number): Promise<void> =>
    deadline(client.network.discovery.endpoint.clock, ms, (within) => handle.when.online({ signal: within }), late, { signal })
  try {
    await online(ONLINE_MS).catch((error: unknown) => {
      if (!MosaikError.is(error, 'ERR_OFFLINE') || handle.group.leader === undefined) throw error
      return online(FETCH_MS)
    })
    return handle
  } catch (error) {
    await handle.close()
    throw error
  }
}
