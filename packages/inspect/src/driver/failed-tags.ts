import { failedTag, VISITOR_TAG } from '@mosaik/core/internal'
import type { Inspected } from '../types.ts'

const INTERVAL_MS = 500
/** The interval of a node whose reports are open to all. Tools need its tags only once it no longer responds. */
const REPORTING_INTERVAL_MS = 2_000
/** Each group takes two of the entry's tags. */
const MAX_GROUPS = 64

/**
 * Keeps tags for the failed groups in the node's entry. A failed member no longer announces its group, so tools that get no
 * report from the node would otherwise not know that the group exists. Ends when `signal` aborts.
 */
export function tagFailedGroups({ discovery, groups }: Inspected, isReporting: boolean, signal: AbortSignal): void {
  if (groups === undefined || discovery.me.hasTag(VISITOR_TAG)) return
  const { clock, logger } = discovery.endpoint
  const interval = isReporting ? REPORTING_INTERVAL_MS : INTERVAL_MS
  let tagged: ReadonlySet<string> = new Set()
  const look = (): void => {
    const failed = (groups.list?.() ?? []).flatMap((group) => (group.state === 'failed' ? group : [])).slice(0, MAX_GROUPS)
    const wanted = new Set(failed.flatMap(({ id, kind, machine }) => [id, failedTag(id, kind === 'locks' ? 'none' : machine)]))
    const ended = tagged.difference(wanted)
    const begun = wanted.difference(tagged)
    tagged = wanted
    try {
      if (ended.size > 0) discovery.removeTags(...ended)
      if (begun.size > 0) discovery.addTags(...begun)
    } catch (error) {
      logger.warn('this node cannot announce its failed groups, so mosaik doctor and mosaik backup may miss them: %o', error)
    }
    cancel = clock.after(interval, look)
  }
  let cancel = clock.after(interval, look)
  signal.addEventListener('abort', () => cancel())
}
