import type { Alert } from '../src/monitor/alerts.ts'
import { formatList, plural } from '../src/terminal/units.ts'
import type { PageState } from '../src/ui/types.ts'
import { groupStatus, isDown, runningAmong } from './health.ts'

/** Returns what needs attention: the monitor's alerts, and then the other nodes and streams that the page shows in red. */
export function noticesOf({ notices, nodes, streams }: PageState): readonly Alert[] {
  const hanging = nodes.filter((node) => isDown(node) && node.status !== 'unreachable')
  const dry = streams.filter(({ producers }) => runningAmong(producers, nodes).length === 0)
  const nodeNotices = hanging.slice(0, 1).map(({ peerId, name }): Alert => ({
    severity: 'warning',
    about: { kind: 'node', id: peerId },
    title: hanging.length === 1 ? `${name} does not answer` : `${hanging.length} nodes do not answer`,
    text: `Check for a process that hangs or is overloaded. No report arrives from ${formatList(hanging.map((node) => node.name))}.`,
  }))
  const streamNotices = dry.slice(0, 1).map(({ id, name = 'A stream' }): Alert => ({
    severity: 'warning',
    about: { kind: 'stream', id },
    title: dry.length === 1 ? `${name} has no producers` : `${name} and ${plural(dry.length - 1, 'other stream')} have no producers`,
    text: 'Start a producer. Consumers get no items until one runs.',
  }))
  return [...notices, ...nodeNotices, ...streamNotices]
}

/** Returns the text for a page without notices. It claims nothing about jobs that the nodes do not report. */
export function allClearText({ collections, omitted }: PageState): string {
  const hidden = collections.filter(({ kind, details }) => kind === 'work-queue' && details?.jobs === undefined).length
  const unseen = [
    ...(hidden > 0 ? [`${plural(hidden, 'queue')} with a secret or tickets`] : []),
    ...(omitted.collections > 0 ? [plural(omitted.collections, 'unlisted collection')] : []),
  ]
  if (unseen.length === 0)
    return 'Nothing. Every group may lose a member, no stream loses items, no function is failing, and no job has failed.'
  return (
    'Nothing that this page can see. Every group may lose a member, no stream loses items, and no function is failing. ' +
    `Failed jobs are not visible in ${unseen.join(', or in ')}. To check a queue, run "mosaik jobs NAME counts".`
  )
}

/** Whether anything is wrong or in doubt. Nothing on the page is green then, so that no glance can take it for healthy. */
export function isAiling(page: PageState): boolean {
  return page.nodes.every(isDown) || noticesOf(page).length > 0 || page.groups.some((group) => groupStatus(group).tone !== 'good')
}
