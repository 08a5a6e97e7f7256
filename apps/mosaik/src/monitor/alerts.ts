import { type PeerId, shortId } from '@mosaik/core'
import { formatCount, formatDuration, formatList, plural } from '../terminal/units.ts'
import { isCritical, lacksVoter, needsAttention, urgentAdvice } from './advice.ts'
import { troubleOfClient } from './clients.ts'
import { failedShare, failuresByCode, functionTitle, isInTrouble } from './functions.ts'
import { commonest } from './recent-failures.ts'
import { diskFindings, storeFindings } from './stores.ts'
import { droppedPerSecond, isDropping, remedyForLoss } from './streams.ts'
import { referenceOf } from './collections.ts'
import type { CollectionState, FunctionState, GroupState, MemberState, NodeState, Overview, RecentFailures, StreamState } from './types.ts'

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
  /** What to do, and then the cause. */
  readonly text: string
  /** The nodes whose reports are the only sign of the problem. Missing if the catalog or other nodes show it too. */
  readonly witnesses?: readonly PeerId[]
}

/** Maximum number of unreachable nodes that get individual alerts. If more are unreachable, they share one alert. */
const NODES_NAMED = 3
/** Maximum number of sentences of advice in a group's alert. The detail view of the group shows all its advice. */
const ADVICE = 2
/** Age from which an alert says when the latest call failed, or the latest item was lost, ms. */
const NOTABLE_AGE_MS = 15_000
/** Maximum number of functions that get an alert. The list of functions shows all that need attention first. */
const FUNCTIONS_NAMED = 10
/** Maximum number of queues that get an alert, those with the most failed jobs first. */
const QUEUES_NAMED = 10

/**
 * Returns the alerts at `now` (ms since the epoch), the most severe first. An alert of `before` stays while all its
 * witnesses run but fail to report, because nothing then shows that its cause has ended.
 */
export function listAlerts(overview: Overview, now: number, before: readonly Alert[] = []): readonly Alert[] {
  // A group that can spare its missing voter is covered by the alert about that node.
  const inNeed = overview.groups.filter((group) => needsAttention(group) || (!lacksVoter(group) && urgentAdvice(group, now).length > 0))
  const silent = new Set(overview.nodes.filter(({ problem, status }) => status === 'silent' && problem).map(({ peerId }) => peerId))
  const named = new Set(inNeed.flatMap(({ members }) => members.filter(isAbsent).map(({ peerId }) => peerId)))
  const gone = overview.nodes.filter(({ status, isVisitor, peerId }) => status === 'unreachable' && !isVisitor && !named.has(peerId))
  const alerts = [
    ...groupAlerts(inNeed, now),
    ...overview.streams.filter(isDropping).map((stream) => streamAlert(stream, now)),
    ...overview.functions
      .filter(isInTrouble)
      .slice(0, FUNCTIONS_NAMED)
      .map((state) => functionAlert(state, now)),
    ...nodeAlerts(gone, overview.groups, now),
    ...storageAlerts(overview),
    ...clientAlerts(overview),
    ...failedJobAlerts(overview.collections),
    ...before.filter(({ witnesses = [] }) => witnesses.length > 0 && witnesses.every((peer) => silent.has(peer))),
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
  const told = groups.map((group) => ({ group, text: urgentAdvice(group, now).slice(0, ADVICE).join(' ') }))
  const alike = Map.groupBy(told, ({ group, text }) => `${group.health} ${isCritical(group)} ${text}`)
  return Array.from(alike.values(), ([first, ...others]) => {
    const { group, text } = first as (typeof told)[number]
    const who = others.length === 0 ? titleOf(group) : `${titleOf(group)} and ${plural(others.length, 'other group')}`
    const severity = isCritical(group) || group.rivals.length > 0 ? 'critical' : 'warning'
    return { severity, about: { kind: 'group', id: group.id }, title: troubleOf(who, group), text }
  })
}

function troubleOf(who: string, { health, rivals, conflict, isStarting }: GroupState): string {
  if (conflict !== undefined) return `A conflict in ${who}`
  if (health === 'stopped') return `${who} cannot be written to`
  if (health === 'failed') return `A failure in ${who}`
  if (health === 'full') return `${who} cannot take new data`
  if (health === 'unknown') return isStarting ? `${who} has no leader yet` : `${who} could not be checked`
  if (rivals.length > 0) return `Two leaders in ${who}`
  return health === 'ok' ? `A member of ${who} does not keep up` : `${who} cannot afford to lose another member`
}

/** Returns the alerts for disks that are short of room, and for stores that nothing has opened. */
function storageAlerts(overview: Overview): readonly Alert[] {
  const disks = diskFindings(overview.nodes).map(({ node, finding }): Alert => {
    const severity = finding.verdict === 'problem' ? 'critical' : 'warning'
    const title = `A disk of ${node.name} is ${severity === 'critical' ? 'full' : 'low on free space'}`
    const text = `${capitalized(finding.help ?? '')}. ${finding.text}.`
    return { severity, about: { kind: 'node', id: node.peerId }, title, text, witnesses: [node.peerId] }
  })
  const stores = overview.nodes.flatMap((node): Alert[] => {
    const last = storeFindings(node, overview).at(-1)
    const title = `${node.name} has ${plural(node.report?.unopenedStores?.count ?? 0, 'unopened store')}`
    if (last === undefined) return []
    const text = `Check the program: ${last.help}.`
    return [{ severity: 'warning', about: { kind: 'node', id: node.peerId }, title, text, witnesses: [node.peerId] }]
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
  const text = `Check ${first.name} and its link to the replicas: ${troubleOfClient(first)}.`
  // Only its replica knows that a client is slow.
  const witnesses = troubled.map(({ peerId, missing, replica }) => (missing === undefined ? (replica?.peerId ?? peerId) : peerId))
  return [{ severity: 'warning', about: { kind: 'node', id: first.peerId }, title, text, witnesses }]
}

function streamAlert(stream: StreamState, now: number): Alert {
  const { id, recent, loss } = stream
  const rate = loss === 'past' ? 0 : droppedPerSecond(stream)
  const amount = rate > 0 ? `loses ${formatCount(rate)} items per second` : `has lost ${plural(recent?.count ?? 0, 'item')}`
  const text = `${recent?.cause ?? remedyForLoss(stream)}${ageOf(recent, 'loss', now)}`
  return { severity: loss === 'past' ? 'warning' : 'critical', about: { kind: 'stream', id }, title: `${titleOf(stream)} ${amount}`, text }
}

function ageOf(recent: RecentFailures | undefined, event: string, now: number): string {
  const age = now - (recent?.lastAt ?? now)
  return age < NOTABLE_AGE_MS ? '' : ` The latest ${event} was ${formatDuration(age)} ago.`
}

const CALL_ADVICE: Readonly<Record<string, string>> = {
  ERR_HANDLER_FAILED: "Read the handler's log: the implementation throws.",
  ERR_TIMEOUT: 'Check the load of the handlers: they do not respond before the deadline.',
  ERR_BUSY: 'Add handlers, or raise their concurrency: they are full.',
  ERR_OFFLINE: 'Check that a handler runs: the callers reach no eligible one.',
  ERR_NOT_ALLOWED: 'Check require and requireTicket: the handlers do not admit the callers.',
  ERR_UNKNOWN: 'Check why handlers stop: they are lost during calls.',
}

/** Names the callers of a function that has no handler, or else the most frequent error of its calls. */
function functionAlert(state: FunctionState, now: number): Alert {
  const { id, handlers, callers, rate, recent } = state
  const about = { kind: 'function', id } as const
  const share = failedShare(state)
  const severity = share >= 0.5 ? 'critical' : 'warning'
  if (handlers.length === 0) {
    const text = `Start a handler with the same name and version. It has callers on ${formatList(callers.map(({ name }) => name))}.`
    return { severity, about, title: `No node serves ${functionTitle(state)}`, text, witnesses: callers.map(({ peerId }) => peerId) }
  }
  const code = recent?.cause ?? commonest(failuresByCode(rate)) ?? 'an unknown error'
  const step = CALL_ADVICE[code] ?? 'Read the logs of the callers and handlers.'
  const title = `${Math.round(100 * share)} % of the calls of ${functionTitle(state)} fail`
  return { severity, about, title, text: `${step} Most failed calls end with ${code}.${ageOf(recent, 'failure', now)}` }
}

function failedJobAlerts(collections: readonly CollectionState[]): readonly Alert[] {
  const failedIn = ({ details }: CollectionState): number => details?.jobs?.failed ?? 0
  const queues = collections.filter((each) => failedIn(each) > 0).toSorted((a, b) => failedIn(b) - failedIn(a))
  return queues.slice(0, QUEUES_NAMED).map((queue) => ({
    severity: 'warning',
    about: { kind: 'collection', id: referenceOf(queue) },
    title: `${titleOf(queue)} has ${plural(failedIn(queue), 'failed job')}`,
    text: "Read their errors, then retry or remove them. Failed jobs do not run again, and count towards the queue's capacity.",
    witnesses: queue.replicas.map(({ peerId }) => peerId),
  }))
}

function nodeAlerts(gone: readonly NodeState[], groups: readonly GroupState[], now: number): readonly Alert[] {
  const [first, ...others] = gone.toSorted((a, b) => (a.unreachableSince ?? now) - (b.unreachableSince ?? now))
  if (first === undefined) return []
  const since = ({ unreachableSince = now }: NodeState): string => `unreachable for ${formatDuration(now - unreachableSince)}`
  const alertOf = ({ peerId }: NodeState, title: string, text: string): Alert => {
    return { severity: 'warning', about: { kind: 'node', id: peerId }, title, text }
  }
  if (gone.length > NODES_NAMED)
    return [
      alertOf(first, `${gone.length} nodes are missing`, `Start them again, or check their hosts. ${first.name} has been ${since(first)}.`),
    ]
  return [first, ...others].map((node) => {
    const [weakest] = groups
      .filter(({ members }) => members.some((member) => member.peerId === node.peerId && isAbsent(member)))
      .toSorted((a, b) => a.mayLose - b.mayLose)
    const left = weakest === undefined ? '' : ` ${titleOf(weakest)} may lose ${weakest.mayLose} more.`
    return alertOf(node, `${node.name} is missing`, `Start ${node.name} again, or check its host. It has been ${since(node)}.${left}`)
  })
}

function capitalized(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1)
}

function titleOf({ name, id }: Pick<GroupState | StreamState | CollectionState, 'name' | 'id'>): string {
  return name ?? shortId(id)
}
