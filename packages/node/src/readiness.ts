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
  const behind = (noun: string, all: readonly Omit<ReturnType<typeof collections.describe>[number], 'kind'>[] = []): string[] =>
    all
      .filter(({ isOnline, group }) => !isOnline && !unready.some(({ id }) => id === group))
      .map(({ name, options }) => `${options.secret === undefined ? `${noun} ${name}` : `a ${noun}`} is catching up`)
  return [
    ...(discovery.isBootstrapping === true && discovery.catalog.value.size === 0 ? ['no bootstrap node has responded yet'] : []),
    ...unready.filter(({ isExcused }) => isExcused !== true).map(({ reason }) => reason),
    ...behind('collection', collections.describe()),
    ...behind('database', collections.describeDatabases?.()),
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
