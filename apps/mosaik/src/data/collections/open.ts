import type { Run } from '@mosaik/cli'
import { deadline } from '@mosaik/core'
import { MosaikError } from '@mosaik/node'
import type { Collection, Definition } from '@mosaik/node'
import type { NetworkClient } from '../../connect.ts'

/** Timeout for a collection to come online, ms. */
const ONLINE_MS = 15_000
/**
 * Additional time to wait for the collection if its leader is known, ms, so that a large state can be transferred to
 * this node.
 */
const FETCH_MS = 600_000

/**
 * Joins a collection from the client's overview as an observer, which never votes. Rejects with `ERR_NOT_ALLOWED` if
 * the secret is wrong: a wrong secret yields a group id that no node reports.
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

/** Joins as `joinCollection` does, and waits for the whole state. Rejects with `ERR_OFFLINE`, which names the missing members, after 15 s without a leader. */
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
