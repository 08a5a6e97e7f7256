import { unreadyAmong, UNREADY_TAG, VISITOR_TAG } from '@mosaik/core/internal'
import type { Inspected } from '../types.ts'

const INTERVAL_MS = 500

/**
 * Keeps `UNREADY_TAG` in the entry of a node that serves no reports, while one of its groups is not ready or is full. Tools
 * could otherwise not tell such a node from a healthy one. Ends when `signal` aborts.
 */
export function tagWhileUnready({ discovery, groups }: Inspected, signal: AbortSignal): void {
  if (groups === undefined || discovery.me.hasTag(VISITOR_TAG)) return
  const { clock } = discovery.endpoint
  const look = (): void => {
    const list = groups.list?.() ?? []
    const isUnready =
      list.some(({ state }) => state === 'full') || unreadyAmong(list).some((each) => !each.isExcused && !each.isExcusedSoon)
    if (isUnready !== discovery.me.hasTag(UNREADY_TAG)) discovery[isUnready ? 'addTags' : 'removeTags'](UNREADY_TAG)
    cancel = clock.after(INTERVAL_MS, look)
  }
  let cancel = clock.after(INTERVAL_MS, look)
  signal.addEventListener('abort', () => cancel())
}
