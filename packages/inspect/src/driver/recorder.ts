import type { Discovery } from '@mosaik/discovery'
import { EventHistory } from '../logic/event-history.ts'
import type { Inspected } from '../types.ts'

/** Returns an event history that records changes of the node's catalog and groups until the signal aborts. */
export function recordHistory({ discovery, groups }: Inspected, signal: AbortSignal): EventHistory {
  const { clock, logger } = discovery.endpoint
  const history = new EventHistory(discovery.me, clock.monotonic())
  const stop = groups?.onTransition?.((transition) => history.transitioned(transition, clock.monotonic()))
  signal.addEventListener('abort', () => stop?.())
  followCatalog(discovery, history, signal).catch((error: unknown) => {
    if (!signal.aborted)
      logger.error('could not follow the catalog, so inspection reports no longer list nodes that join or become unreachable: %o', error)
  })
  return history
}

async function followCatalog(discovery: Discovery, history: EventHistory, signal: AbortSignal): Promise<void> {
  const { clock } = discovery.endpoint
  const compare = (): void => {
    const catalog = discovery.catalog.value
    for (const peer of history.peers) if (!catalog.has(peer)) history.removed(peer, clock.monotonic(), clock.now())
    for (const entry of catalog) history.updated(entry, clock.monotonic())
  }
  let events = discovery.events({ signal })[Symbol.asyncIterator]()
  compare()
  for (let next = await events.next(); next.done !== true; next = await events.next()) {
    const event = next.value
    if (event.type === 'departed') history.removed(event.peerId, clock.monotonic(), clock.now())
    else if (event.type !== 'lagged') history.updated(event.entry, clock.monotonic())
    else {
      // This reader has fallen behind and missed events. Catch up in two steps:
      // 1. Subscribe again. That discards the buffered events, which are older than the current catalog.
      // 2. Compare the history with the current catalog, to find the changes that were missed.
      void events.return?.()
      events = discovery.events({ signal })[Symbol.asyncIterator]()
      compare()
    }
  }
}
