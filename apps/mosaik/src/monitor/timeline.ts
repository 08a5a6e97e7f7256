import { type GroupId, type PeerId, shortId } from '@mosaik/core'
import type { GroupEventReport, HistoryEvent, NodeEventReport } from '@mosaik/inspect'
import { formatList } from '../terminal/units.ts'
import { byName, type FormerNode, type NameOf, namesOf } from './observed-node.ts'
import type { TimelineEvent } from './types.ts'

/** The recent events that one node has reported. */
export interface NodeEventLog {
  readonly peerId: PeerId
  readonly label: string | undefined
  /**
   * Arrival time of the node's report, in ms since the epoch on this machine's clock. Each event in `history` carries
   * an age; subtracting it from this time gives the time of the event.
   */
  readonly receivedAt: number
  readonly history: readonly HistoryEvent[]
}

/**
 * One event, merged from several nodes' reports. It records which nodes reported the event, and when the first of them
 * noticed it.
 */
interface Fact<Event extends HistoryEvent = HistoryEvent> {
  readonly at: number
  readonly event: Event
  readonly witnesses: Set<PeerId>
}

/** Maximum number of events in the timeline. The latest ones are kept. */
const MAX_EVENTS = 200
/**
 * Time window for merging reports about one peer, ms. If several nodes report the same loss or return within this
 * window, the timeline shows one event.
 */
const SAME_EVENT_MS = 30_000
/**
 * Time window in which similar events are combined into one timeline entry, ms. Such bursts are common: one node often
 * leads many groups, and a partition cuts off many nodes at once.
 */
const TOGETHER_MS = 5_000

/** Merges the nodes' event logs into one timeline, the latest event first. */
export function timelineOf(eventLogs: readonly NodeEventLog[]): readonly TimelineEvent[] {
  const reported = eventLogs
    .flatMap(({ peerId, receivedAt, history }) =>
      history.map((event) => ({ at: receivedAt - event.age, event, witnesses: new Set([peerId]) })),
    )
    .toSorted((a, b) => a.at - b.at)
  const nameOf = namesIn(eventLogs, reported)
  const facts = [...nodeFacts(inOrderOfRuns(reported.filter(isAboutNode))), ...groupFacts(reported.filter(isAboutGroup))]
  const events = facts.toSorted((a, b) => a.at - b.at).map((fact) => eventOf(fact, nameOf))
  return combined(events)
    .slice(-MAX_EVENTS)
    .map((event) => ({ ...event, text: textOf(event) }))
    .toReversed()
}

/** Returns the nodes that the event logs name, each with the time at which `timeline` says that it has gone. */
export function formerNodesOf(eventLogs: readonly NodeEventLog[], timeline: readonly TimelineEvent[]): readonly FormerNode[] {
  const events = eventLogs.flatMap(({ history }) => history.filter((event) => 'peerId' in event))
  const latestRuns = new Map(events.toSorted((a, b) => a.startedAt - b.startedAt).map((event) => [event.peerId, event]))
  const aboutNodes = timeline.filter(({ groups }) => groups.length === 0).toReversed()
  const latestEvents = new Map(aboutNodes.flatMap((event) => event.nodes.map(({ peerId }) => [peerId, event])))
  return Array.from(latestRuns.values(), ({ peerId, label, startedAt }) => {
    const latest = latestEvents.get(peerId)
    return { peerId, label, startedAt, goneAt: latest !== undefined && isEnd(latest) ? latest.at : undefined }
  })
}

function isEnd({ type }: Pick<TimelineEvent, 'type'>): boolean {
  return type === 'lost' || type === 'left'
}

function isAboutNode(fact: Fact): fact is Fact<NodeEventReport> {
  return 'peerId' in fact.event
}

function isAboutGroup(fact: Fact): fact is Fact<GroupEventReport> {
  return 'group' in fact.event
}

/**
 * Returns a function that gives peers their display names. It uses the labels recorded in the events, because the peers
 * may no longer be in the catalog.
 */
function namesIn(eventLogs: readonly NodeEventLog[], reported: readonly Fact[]): NameOf {
  const labels = new Map<PeerId, string | undefined>()
  for (const { event } of reported) {
    const peer = 'peerId' in event ? event.peerId : event.leader
    if (peer !== undefined && event.label !== undefined) labels.set(peer, event.label)
  }
  for (const { peerId, label } of eventLogs) labels.set(peerId, label)
  return namesOf(Array.from(labels, ([peerId, label]) => ({ peerId, label })))
}

/**
 * Dates the end of a node's process before the start of its next one. A witness may learn of that end only from the new
 * process. Its other late reports about the old process mistake the new one for it, and are left out.
 */
function inOrderOfRuns(reported: readonly Fact<NodeEventReport>[]): readonly Fact<NodeEventReport>[] {
  const byPeer = Map.groupBy(reported, ({ event }) => event.peerId)
  return [...byPeer.values()].flatMap((reports) => {
    const runs = Map.groupBy(reports, ({ event }) => event.startedAt)
    const joins = reports.filter(({ event }) => event.type === 'joined')
    return [...runs].flatMap(([startedAt, those]) => {
      const next = joins.find(({ event }) => event.startedAt > startedAt)
      if (next === undefined) return those
      const { early = [], late = [] } = Object.groupBy(those, ({ at }) => (at < next.at ? 'early' : 'late'))
      const last = early.at(-1)
      if (last !== undefined && isEnd(last.event)) return early
      return [...early, ...late.filter(({ event }) => isEnd(event)).map((report) => ({ ...report, at: next.at - 1 }))]
    })
  })
}

function nodeFacts(reported: readonly Fact<NodeEventReport>[]): readonly Fact[] {
  const runs = Map.groupBy(reported, ({ event }) => `${event.peerId} ${event.startedAt}`)
  return [...runs.values()].flatMap((reports) => {
    const facts: Fact<NodeEventReport>[] = []
    for (const report of reports) {
      const { type } = report.event
      const last = facts.at(-1)
      const isSame = last?.event.type === type && report.at - last.at <= SAME_EVENT_MS
      if (isSame) for (const witness of report.witnesses) last.witnesses.add(witness)
      // Keep the event, except in two cases:
      // - It is a `joined` event, but not the first event since the peer started.
      // - It comes after the peer's `left` event, and is therefore stale. For example, a node that missed the graceful
      //   departure may still report the peer as lost.
      else if (last === undefined || (type !== 'joined' && last.event.type !== 'left')) facts.push(report)
    }
    return facts
  })
}

function groupFacts(reported: readonly Fact<GroupEventReport>[]): readonly Fact[] {
  const facts = new Map<string, Fact<GroupEventReport>>()
  const begun = new Set<GroupId>()
  for (const report of reported) {
    const { type, group, name, lineage, term } = report.event
    // A `founded` event means that a member has started a new Raft log for the group. The timeline shows that as a
    // fork. Skip the event if it is the group's first, because it is then just the group's normal start.
    const isFirst = type === 'founded' && !begun.has(group)
    begun.add(group)
    if (isFirst) continue
    const key = `${type} ${group} ${lineage} ${term}`
    const { at, event, witnesses } = facts.get(key) ?? report
    facts.set(key, { at, event: { ...event, name: event.name ?? name }, witnesses: witnesses.union(report.witnesses) })
  }
  return [...facts.values()]
}

type Unworded = Omit<TimelineEvent, 'text'>

function eventOf({ at: exact, event, witnesses }: Fact, nameOf: NameOf): Unworded {
  const named = (peers: Iterable<PeerId>): Unworded['nodes'] =>
    Array.from(peers, (peerId) => ({ peerId, name: nameOf(peerId) })).toSorted(byName)
  const [at, seenBy] = [Math.round(exact), named(witnesses)]
  if ('peerId' in event) return { at, type: event.type, nodes: named([event.peerId]), groups: [], seenBy }
  const nodes = event.leader === undefined ? seenBy : named([event.leader])
  return { at, type: event.type, nodes, groups: [{ id: event.group, name: event.name }], seenBy }
}

/**
 * Combines similar events that happened at about the same time into one. Two events are similar in either of these
 * cases:
 * - They differ only in the group that they concern.
 * - Both are `lost` events, or both are `returned` events, and they differ only in the node that they concern.
 */
function combined(events: readonly Unworded[]): readonly Unworded[] {
  const all: Unworded[] = []
  const latest = new Map<string, number>()
  for (const event of events) {
    const isAboutContact = event.type === 'lost' || event.type === 'returned'
    const key = [event.type, ...(isAboutContact ? event.seenBy : event.nodes).map(({ peerId }) => peerId)].join()
    const index = latest.get(key) ?? -1
    const first = all[index]
    // Combining moves an event back in time, which must not take it past another event of its node.
    const wouldOvertake = isAboutContact && all.slice(index + 1).some((later) => later.groups.length === 0 && overlap(later, event))
    if (first === undefined || event.at - first.at > TOGETHER_MS || overlap(first, event) || wouldOvertake)
      latest.set(key, all.push(event) - 1)
    else if (isAboutContact) all[index] = { ...first, nodes: [...first.nodes, ...event.nodes].toSorted(byName) }
    else all[index] = { ...first, groups: [...first.groups, ...event.groups].toSorted(byName) }
  }
  return all
}

/**
 * Whether two events concern the same group: `first` already lists the second event's group. If the second event has no
 * group, the same test is made with its node instead.
 */
function overlap(first: Unworded, { groups: [group], nodes: [node] }: Unworded): boolean {
  return group === undefined ? first.nodes.some(({ peerId }) => peerId === node?.peerId) : first.groups.some(({ id }) => id === group.id)
}

function textOf({ type, nodes, groups, seenBy }: Unworded): string {
  const who = formatList(nodes.map(({ name }) => name))
  const what = formatList(groups.map(({ id, name }) => name ?? shortId(id)))
  const witnesses = formatList(seenBy.map(({ name }) => name))
  return {
    joined: `${who} joined`,
    left: `${who} left`,
    lost: `${who} became unreachable (seen by ${witnesses})`,
    returned: `${who} became reachable again (seen by ${witnesses})`,
    elected: `${who} became leader of ${what}`,
    founded: `${what} forked: ${who} started a separate lineage`,
    recovered: `${what} forked: ${who} continued without a majority of the voters`,
    merged: `${what} merged: ${who} moved to the lineage that continues`,
  }[type]
}
