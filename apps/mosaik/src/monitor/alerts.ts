import { shortId } from '@mosaik/core'
import { formatBytes, formatCount, formatDuration, plural } from '../terminal/units.ts'
import { groupAdvice } from './advice.ts'
import { isDropping } from './streams.ts'
import type { GroupState, MemberState, NodeState, Overview, StreamEdge, StreamState } from './types.ts'

/** Something that a person should know of, in words. Names in it are those of users. */
export interface Alert {
  /** `critical`: something does not work. `warning`: it works, and the next failure ends that. */
  readonly severity: 'critical' | 'warning'
  readonly about: { readonly kind: 'node' | 'group' | 'stream'; readonly id: string }
  readonly title: string
  /** Why, and what helps. */
  readonly text: string
}

/** More unreachable nodes than this make one notice. */
const NODES_NAMED = 3
/** Of what helps a group, the most urgent; the group itself has all. */
const ADVICE = 2
/** An application that leaves so much of its queue unread is too slow. */
const FULL = 0.5

/** What needs attention at `now` (ms since the epoch), the worst first. */
export function listAlerts(overview: Overview, now: number): readonly Alert[] {
  const inNeed = overview.groups.filter(({ health, rivals }) => health === 'stopped' || health === 'at-risk' || rivals.length > 0)
  const named = new Set(inNeed.flatMap(({ members }) => members.filter(isAbsent).map(({ peerId }) => peerId)))
  const gone = overview.nodes.filter(({ status, isVisitor, peerId }) => status === 'unreachable' && !isVisitor && !named.has(peerId))
  const alerts = [
    ...groupAlerts(inNeed, now),
    ...overview.streams.filter(isDropping).map((stream) => streamAlert(stream)),
    ...nodeAlerts(gone, overview.groups, now),
  ]
  return alerts.toSorted((a, b) => Number(b.severity === 'critical') - Number(a.severity === 'critical'))
}

function isAbsent({ isReachable, standing }: MemberState): boolean {
  return !isReachable && (standing === 'voter' || standing === 'gone')
}

/** Groups with the same trouble for the same reason are one notice: a node is often in several. */
function groupAlerts(groups: readonly GroupState[], now: number): readonly Alert[] {
  const told = groups.map((group) => ({ group, text: groupAdvice(group, now).slice(0, ADVICE).join(' ') }))
  const alike = Map.groupBy(told, ({ group, text }) => `${group.health} ${text}`)
  return Array.from(alike.values(), ([first, ...others]) => {
    const { group, text } = first as (typeof told)[number]
    const who = others.length === 0 ? titleOf(group) : `${titleOf(group)} and ${plural(others.length, 'other group')}`
    const severity = group.health === 'stopped' || group.rivals.length > 0 ? 'critical' : 'warning'
    return { severity, about: { kind: 'group', id: group.id }, title: troubleOf(who, group), text }
  })
}

function troubleOf(who: string, { health, rivals }: GroupState): string {
  if (health === 'stopped') return `${who} cannot be written to`
  return rivals.length > 0 ? `Two leaders in ${who}` : `${who} may not lose another member`
}

/** The consumer that misses most, and whether it or the way to it is too slow. */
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
      ? `${consumer.name} does not keep up: ${formatCount(waiting)} items wait there. Consume on more nodes, or only what is needed.`
      : droppedBy(worst) === 0
        ? 'A consumer was cut off, or skips items that do not fit its schema. Its log says which.'
        : `The connection to ${consumer.name} is too slow for ${formatBytes(worst.rate?.bytes ?? 0)}/s.`
  return { severity: 'critical', about, title, text }
}

function droppedBy({ rate }: StreamEdge): number {
  return rate?.dropped ?? 0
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

function titleOf({ name, id }: Pick<GroupState | StreamState, 'name' | 'id'>): string {
  return name ?? shortId(id)
}
