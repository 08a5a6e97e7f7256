import { sleep } from '@mosaik/core'
import type { Network } from './types.ts'

const POLL_MS = 20

/** What the descriptions of collections and of databases have in common. */
type Described = Omit<ReturnType<NonNullable<Network['collections']['describeDatabases']>>[number], 'largest'>

/**
 * Returns two functions that say why a node is not ready. `awaited` is for `ready()`, and always counts streams that are
 * connecting. `reasons` is for probes, and counts them only until the node has once been ready, so that a new peer or
 * producer takes no node out of service. The same holds for the copies that a client has yet to receive, and for
 * a group that waits for other replicas to open it.
 */
export function createReadiness(
  layers: Pick<Network, 'discovery' | 'streams' | 'groups' | 'collections'>,
  isStopping: () => boolean,
): Record<'reasons' | 'awaited', () => readonly string[]> {
  let wasReady = false
  const list = (withStreams: boolean): readonly string[] => {
    if (isStopping()) return ['the node is stopping']
    const reasons = unreadyReasons(layers, withStreams)
    if (reasons.length > 0 || !withStreams) return reasons
    const connecting = layers.streams.unready?.() ?? []
    wasReady ||= connecting.length === 0
    return connecting
  }
  return { reasons: () => list(!wasReady), awaited: () => list(true) }
}

function unreadyReasons(
  { discovery, groups, collections }: Pick<Network, 'discovery' | 'groups' | 'collections'>,
  isStrict: boolean,
): readonly string[] {
  const unready = groups.unready()
  const behind = (noun: string, all: readonly Described[] = []): string[] =>
    all
      .filter(
        ({ isOnline, group, client }) =>
          (!isOnline || (isStrict && client?.missing !== undefined)) && !unready.some(({ id }) => id === group),
      )
      .map(({ name, options, client }) => {
        const title = options.secret === undefined ? `${noun} ${name}` : `a ${noun}`
        return client?.missing === undefined ? `${title} is catching up` : `${title}: ${client.missing}`
      })
  return [
    ...(discovery.isBootstrapping === true && discovery.catalog.value.size === 0 ? ['no bootstrap node has responded yet'] : []),
    ...(discovery.isBootstrapping === true && discovery.isLoading === true && discovery.catalog.value.size > 0
      ? ['the catalog is still arriving']
      : []),
    ...unready
      .filter(({ isExcused, isExcusedSoon }) => isExcused !== true && (isStrict || isExcusedSoon !== true))
      .map(({ reason }) => reason),
    ...behind('collection', collections.describe()),
    ...behind('database', collections.describeDatabases?.()),
  ]
}

/**
 * Resolves once `reasons()`, the list of reasons why the node is not ready, is empty. Rejects with the error of a group
 * or a client that has failed or has dropped a copy, because it will never become ready.
 */
export async function untilReady(
  { groups, collections }: Pick<Network, 'groups' | 'collections'>,
  reasons: () => readonly string[],
  signal: AbortSignal,
): Promise<void> {
  signal.throwIfAborted()
  while (reasons().length > 0) {
    for (const { error } of groups.unready()) if (error !== undefined) throw error
    for (const { client } of collections.describeDatabases?.() ?? []) if (client?.error !== undefined) throw client.error
    await sleep(groups.endpoint.clock, POLL_MS, { signal })
  }
}
