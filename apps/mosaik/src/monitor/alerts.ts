import { shortId } from '@mosaik/core'
import { formatBytes, formatCount, formatDuration, formatList, plural } from '../terminal/units.ts'
import { groupAdvice, isCritical, needsAttention } from './advice.ts'
import { troubleOfClient } from './clients.ts'
import { functionTitle, isInTrouble } from './functions.ts'
import { diskFindings, storeFindings } from './stores.ts'
import { isDropping } from './streams.ts'
import { referenceOf } from './collections.ts'
import type { CollectionState, FunctionState, GroupState, MemberState, NodeState, Overview, StreamEdge, StreamState } from './types.ts'

/**
 * A problem that an operator should know about. `title` and `text` may contain names that users chose, so treat them as
 * untrusted text.
 */
export interface Alert {
  /**
   * `critical` means that something does not work. `warning` means that it works, but the next failure will stop it.
   */
  readonly severity: 'critical' | 'warning'
  readonly about: { readonly kind: 'node' | 'group' | 'stream' | 'function' | 'collection'; readonly id: string }
  readonly title: string
  /** The cause and the remedy. */
  readonly text: string
}

/** Maximum number of unreachable nodes that get individual alerts. If more are unreachable, they share one alert. */
const NODES_NAMED = 3
/** Maximum number of sentences of advice in a group's alert. The detail view of the group shows all its advice. */
const ADVICE = 2
/**
 * Threshold for blaming a slow consumer. If its queue is fuller than this fraction, the consuming application counts as
 * too slow.
 */
const FULL = 0.5
/** Maximum number of functions that get an alert. The list of functions shows all that need attention first. */
const FUNCTIONS_NAMED = 10
/** Maximum number of queues that get an alert, those with the most failed jobs first. */
const QUEUES_NAMED = 10

/** Returns the alerts at `now` (ms since the epoch), the most severe first. */
export function listAlerts(overview: Overview, now: number): readonly Alert[] {
  const inNeed = overview.groups.filter(needsAttention)
  const named = new Set(inNeed.flatMap(({ members }) => members.filter(isAbsent).map(({ peerId }) => peerId)))
  const gone = overview.nodes.filter(({ status, isVisitor, peerId }) => status === 'unreachable' && !isVisitor && !named.has(peerId))
  const alerts = [
    ...groupAlerts(inNeed, now),
    ...overview.streams.filter(isDropping).map((stream) => streamAlert(stream)),
    ...overview.functions.filter(isInTrouble).slice(0, FUNCTIONS_NAMED).map(functionAlert),
    ...nodeAlerts(gone, overview.groups, now),
    ...storageAlerts(overview),
    ...clientAlerts(overview),
    ...failedJobAlerts(overview.collections),
  ]
  return alerts.toSorted((a, b) => Number(b.severity === 'critical') - Number(a.severity === 'critical'))
}

function isAbsent({ isReachable, standing }: MemberState): boolean {
  return !isReachable && (standing === 'voter' || standing === 'gone')
}

/**
 * Returns the alerts for groups. Groups with the same problem and cause share one alert, because a node is often in
 * several groups.
 */
function groupAlerts(groups: readonly GroupState[], now: number): readonly Alert[] {
  const told = groups.map((group) => ({ group, text: groupAdvice(group, now).slice(0, ADVICE).join(' ') }))
  const alike = Map.groupBy(told, ({ group, text }) => `${group.health} ${isCritical(group)} ${text}`)
  return Array.from(alike.values(), ([first, ...others]) => {
    const { group, text } = first as (typeof told)[number]
    const who = others.length === 0 ? titleOf(group) : `${titleOf(group)} and ${plural(others.length, 'other group')}`
    const severity = isCritical(group) || group.rivals.length > 0 ? 'critical' : 'warning'
    return { severity, about: { kind: 'group', id: group.id }, title: troubleOf(who, group), text }
  })
}

function troubleOf(who: string, { health, rivals, conflict }: GroupState): string {
  if (conflict !== undefined) return `A conflict in ${who}`
  if (health === 'stopped') return `${who} cannot be written to`
  if (health === 'failed') return `A failure in ${who}`
  if (health === 'full') return `${who} cannot take new data`
  if (health === 'unknown') return `${who} could not be checked`
  return rivals.length > 0 ? `Two leaders in ${who}` : `${who} cannot afford to lose another member`
}

/** Returns the alerts for disks that are short of room, and for stores that nothing has opened. */
function storageAlerts(overview: Overview): readonly Alert[] {
  const disks = diskFindings(overview.nodes).map(({ node, finding }): Alert => {
    const severity = finding.verdict === 'problem' ? 'critical' : 'warning'
    const title = `A disk of ${node.name} is ${severity === 'critical' ? 'full' : 'short of room'}`
    return { severity, about: { kind: 'node', id: node.peerId }, title, text: `${finding.text}; ${finding.help}.` }
  })
  const stores = overview.nodes.flatMap((node): Alert[] => {
    const last = storeFindings(node, overview).at(-1)
    const title = `${node.name} has ${plural(node.report?.unopenedStores?.count ?? 0, 'unopened store')}`
    return last === undefined
      ? []
      : [{ severity: 'warning', about: { kind: 'node', id: node.peerId }, title, text: `Check the program: ${last.help}.` }]
  })
  const bySeverity = disks.toSorted((a, b) => a.severity.localeCompare(b.severity))
  return [...bySeverity.slice(0, NODES_NAMED), ...stores.slice(0, NODES_NAMED)]
}

/** Returns one alert for the clients in trouble, except those whose group has a critical alert. */
function clientAlerts({ clients, groups }: Overview): readonly Alert[] {
  const covered = new Set(groups.filter(isCritical).map(({ id }) => id))
  const troubled = clients.filter((client) => troubleOfClient(client) !== undefined && !covered.has(client.group))
  const [first] = troubled
  if (first === undefined) return []
  const title = `Not ready or slow: ${formatList([...new Set(troubled.map(({ name }) => name))])}`
  return [{ severity: 'warning', about: { kind: 'node', id: first.peerId }, title, text: `${first.name}: ${troubleOfClient(first)}.` }]
}

/** Names the consumer that drops the most items, and states whether the consumer or its connection is too slow. */
function streamAlert(stream: StreamState): Alert {
  const worst = stream.edges.toSorted((a, b) => droppedBy(b) - droppedBy(a))[0]
  const dropped = Math.max(stream.rate?.dropped ?? 0, ...stream.consumers.map(({ rate }) => rate?.dropped ?? 0))
  const title = `${titleOf(stream)} loses ${formatCount(dropped)} items per second`
  const about = { kind: 'stream', id: stream.id } as const
  const consumer = stream.consumers.find(({ peerId }) => peerId === worst?.to)
  if (worst === undefined || consumer === undefined) return { severity: 'critical', about, title, text: 'A consumer is too slow.' }
  const waiting = worst.queued.consumer ?? 0
  const text =
    waiting > FULL * (consumer.bufferSize ?? Number.POSITIVE_INFINITY)
      ? `${consumer.name} does not keep up: ${formatCount(waiting)} items wait there. Consume on more nodes, or filter the stream.`
      : droppedBy(worst) === 0
        ? 'A consumer was cut off, or skips items that are not valid for its schema. Its log shows which.'
        : `The connection to ${consumer.name} is too slow for ${formatBytes(worst.rate?.bytes ?? 0)}/s.`
  return { severity: 'critical', about, title, text }
}

function droppedBy({ rate }: StreamEdge): number {
  return rate?.dropped ?? 0
}

const CALL_ADVICE: Readonly<Record<string, string>> = {
  ERR_HANDLER_FAILED: "The implementation throws; the handler's log shows the error.",
  ERR_TIMEOUT: 'The handlers do not respond before the deadline.',
  ERR_BUSY: 'The handlers are full. Add handlers, or raise their concurrency.',
  ERR_OFFLINE: 'The callers reach no eligible handler.',
  ERR_NOT_ALLOWED: 'The handlers do not admit the callers; check require and requireTicket.',
  ERR_UNKNOWN: 'Handlers are lost during calls.',
}

/** Names the callers of a function that has no handler, or else the most frequent error of its calls. */
function functionAlert(state: FunctionState): Alert {
  const { id, handlers, callers, rate } = state
  const about = { kind: 'function', id } as const
  const { calls = 0, failed = 0, errors = {} } = rate ?? {}
  const severity = failed > 0 && 2 * failed >= calls ? 'critical' : 'warning'
  if (handlers.length === 0) {
    const text = `It has callers on ${formatList(callers.map(({ name }) => name))}. Start a handler with the same name and version.`
    return { severity, about, title: `No node serves ${functionTitle(state)}`, text }
  }
  const failures = Object.entries(errors).filter(([code]) => code !== 'ERR_APPLICATION' && code !== 'ABORTED')
  const [code = 'an unknown error'] = failures.toSorted(([, a], [, b]) => b - a)[0] ?? []
  const title = `${Math.round((100 * failed) / calls)} % of the calls of ${functionTitle(state)} fail`
  return { severity, about, title, text: `Most of them end with ${code}. ${CALL_ADVICE[code] ?? ''}`.trim() }
}

function failedJobAlerts(collections: readonly CollectionState[]): readonly Alert[] {
  const failedIn = ({ details }: CollectionState): number => details?.jobs?.failed ?? 0
  const queues = collections.filter((each) => failedIn(each) > 0).toSorted((a, b) => failedIn(b) - failedIn(a))
  return queues.slice(0, QUEUES_NAMED).map((queue) => ({
    severity: 'warning',
    about: { kind: 'collection', id: referenceOf(queue) },
    title: `${titleOf(queue)} has ${plural(failedIn(queue), 'failed job')}`,
    text: "Failed jobs do not run again, and count towards the queue's capacity. Read their errors, then retry or remove them.",
  }))
}

function nodeAlerts(gone: readonly NodeState[], groups: readonly GroupState[], now: number): readonly Alert[] {
  const [first, ...others] = gone.toSorted((a, b) => (a.unreachableSince ?? now) - (b.unreachableSince ?? now))
  if (first === undefined) return []
  const since = ({ unreachableSince = now }: NodeState): string => `unreachable for ${formatDuration(now - unreachableSince)}`
  const alertOf = ({ peerId }: NodeState, title: string, text: string): Alert => {
    return { severity: 'warning', about: { kind: 'node', id: peerId }, title, text }
  }
  if (gone.length > NODES_NAMED) return [alertOf(first, `${gone.length} nodes are missing`, `${first.name} has been ${since(first)}.`)]
  return [first, ...others].map((node) => {
    const [weakest] = groups
      .filter(({ members }) => members.some((member) => member.peerId === node.peerId && isAbsent(member)))
      .toSorted((a, b) => a.mayLose - b.mayLose)
    const left = weakest === undefined ? '' : ` ${titleOf(weakest)} may lose ${weakest.mayLose} more.`
    return alertOf(node, `${node.name} is missing`, `It has been ${since(node)}.${left}`)
  })
}

function titleOf({ name, id }: Pick<GroupState | StreamState | CollectionState, 'name' | 'id'>): string {
  return name ?? shortId(id)
}
