import { sleep } from '@mosaik/core'
import { unreadyAmong } from '@mosaik/core/internal'
import type { OpenLayers } from './layers.ts'

const POLL_MS = 20

/**
 * Returns two functions that say why a node is not ready. `awaited` is for `ready()`, and always counts streams that are
 * connecting. `reasons` is for probes, and counts them only until the node has once been ready, so that a new peer or
 * producer takes no node out of service. The same holds for the copies that a client has yet to receive, and for
 * a group that waits for other replicas to open it.
 */
export function createReadiness(layers: OpenLayers, isStopping: () => boolean): Record<'reasons' | 'awaited', () => readonly string[]> {
  let wasReady = false
  const list = (withStreams: boolean): readonly string[] => {
    if (isStopping()) return ['the node is stopping']
    const reasons = unreadyReasons(layers, withStreams)
    if (reasons.length > 0 || !withStreams) return reasons
    const connecting = layers.streams?.unready?.() ?? []
    wasReady ||= connecting.length === 0
    if (wasReady) layers.groups?.noteReady?.()
    return connecting
  }
  return { reasons: () => list(!wasReady), awaited: () => list(true) }
}

function unreadyReasons({ discovery, groups }: OpenLayers, isStrict: boolean): readonly string[] {
  return [
    ...(discovery.isBootstrapping === true && discovery.catalog.value.size === 0 ? ['no bootstrap node has responded yet'] : []),
    ...(discovery.isBootstrapping === true && discovery.isLoading === true && discovery.catalog.value.size > 0
      ? ['the catalog is still arriving']
      : []),
    ...unreadyAmong(groups?.list?.() ?? [])
      .filter(({ isExcused, isExcusedSoon }) => isExcused !== true && (isStrict || isExcusedSoon !== true))
      .map(({ reason }) => reason),
  ]
}

/**
 * Resolves once `reasons()`, the list of reasons why the node is not ready, is empty. Rejects with the error of a group
 * or a client that has failed or has dropped a copy, because it will never become ready.
 */
export async function untilReady({ discovery, groups }: OpenLayers, reasons: () => readonly string[], signal: AbortSignal): Promise<void> {
  signal.throwIfAborted()
  while (reasons().length > 0) {
    for (const { error } of unreadyAmong(groups?.list?.() ?? [])) if (error !== undefined) throw error
    await sleep(discovery.endpoint.clock, POLL_MS, { signal })
  }
}
