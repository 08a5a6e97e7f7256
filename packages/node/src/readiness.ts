import { sleep } from '@mosaik/core'
import type { Groups } from '@mosaik/raft'
import type { Network } from './types.ts'

const POLL_MS = 20

/** Returns the reasons why a running node is not ready. */
export function unreadyReasons({
  discovery,
  groups,
  collections,
}: Pick<Network, 'discovery' | 'groups' | 'collections'>): readonly string[] {
  const unready = groups.unready()
  const behind = collections.describe().filter(({ isOnline, group }) => !isOnline && !unready.some(({ id }) => id === group))
  return [
    ...(discovery.isBootstrapping === true && discovery.catalog.value.size === 0 ? ['no bootstrap node has responded yet'] : []),
    ...unready.filter(({ isExcused }) => isExcused !== true).map(({ reason }) => reason),
    ...behind.map(({ name, options }) => `${options.secret === undefined ? `collection ${name}` : 'a collection'} is catching up`),
  ]
}

/**
 * Resolves once `reasons()`, the list of reasons why the node is not ready, is empty. Rejects with the error of a group
 * that has failed, because that group will never become ready.
 */
export async function untilReady(groups: Groups, reasons: () => readonly string[], signal: AbortSignal): Promise<void> {
  signal.throwIfAborted()
  while (reasons().length > 0) {
    for (const { error } of groups.unready()) if (error !== undefined) throw error
    await sleep(groups.endpoint.clock, POLL_MS, { signal })
  }
}
