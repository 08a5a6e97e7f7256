import type { PeerId } from '@mosaik/core'
import { type GroupTransition, TRANSIENT_TAG, VISITOR_TAG } from '@mosaik/core/internal'
import type { PeerEntry } from '@mosaik/discovery'
import type { GroupEventReport, HistoryEvent, NodeEventReport } from '../report.ts'

/**
 * Number of events kept per topic (nodes, elections, lineages); the oldest is dropped first. Topics are separate so
 * that a flood of elections cannot push out the record of a lost node or a merge.
 */
const MAX_PER_TOPIC = 64
export const MAX_HISTORY: number = 3 * MAX_PER_TOPIC
/**
 * Age at which a catalog entry expires with the default `purgeAfter`, in ms. It is used to tell why an entry was
 * removed. An entry of at least this age has presumably expired, which means that its node never announced its
 * departure. The node is then recorded as `lost` rather than `left`.
 */
const EXPIRED_MS = 300_000
/**
 * Time within which a restarted node's new catalog entry is expected to arrive after the node has connected, in ms.
 *
 * When a lost node connects again, the history records a `returned` event, as if the old process had come back. Only
 * the new entry reveals that the node has restarted instead. If that entry arrives within this time, the `returned`
 * event is removed again.
 */
const ENTRY_MS = 5_000

type Undated = Omit<NodeEventReport, 'age'> | Omit<GroupEventReport, 'age'>

interface Dated {
  /** Monotonic time of the event, in ms. */
  readonly at: number
  readonly event: Undated
}

/** The most recent node and group events that this node has observed. In all methods, `now` is monotonic time in ms. */
export class EventHistory {
  readonly #topics: Readonly<Record<'nodes' | 'elections' | 'lineages', Dated[]>> = { nodes: [], elections: [], lineages: [] }
  /** The latest entry of each node in the catalog. */
  readonly #entries = new Map<PeerId, PeerEntry>()
  readonly #me: PeerEntry
  readonly #startedAt: number

  constructor(me: PeerEntry, now: number) {
    this.#me = me
    this.#startedAt = now
    this.#addNode('joined', me, now)
  }

  get peers(): readonly PeerId[] {
    return [...this.#entries.keys()]
  }

  /** Records that a catalog entry was added or changed. */
  updated(entry: PeerEntry, now: number): void {
    const before = this.#entries.get(entry.peerId)
    if (before === undefined && (!entry.signed || entry.hasTag(VISITOR_TAG))) return
    this.#entries.set(entry.peerId, entry)
    const wasUp = before !== undefined && before.unreachableSince === undefined
    const isUp = entry.unreachableSince === undefined
    if (before?.startedAt === entry.startedAt) {
      // A newly started node also learns of peers that became unreachable before it started. Do not record those
      // outages, since this node did not observe them.
      const isRecent = (entry.unreachableSince ?? before.unreachableSince ?? 0) >= this.#me.startedAt
      if (wasUp !== isUp && isRecent) this.#addNode(isUp ? 'returned' : 'lost', entry, now)
      return
    }
    if (wasUp) this.#restarted(before, now)
    // Count a peer as newly joined only if it started after this node. A peer that started earlier has merely been
    // discovered. Compare uptimes rather than start times, because the two nodes' clocks may differ.
    const isYounger = entry.updatedAt - entry.startedAt < now - this.#startedAt
    // A peer that looks new may in fact be returning. During a long partition its catalog entry expires, and on its
    // return the entry is added again. So record `returned` if the peer's latest event was `lost`.
    if (this.#latestOf(entry)?.event.type === 'lost') this.#addNode('returned', entry, now)
    else if (isYounger) this.#addNode('joined', entry, now)
  }

  /**
   * Records that a peer's entry was removed from the catalog. `now` is the monotonic time in ms, and `wallTime` is the
   * same moment in ms since the epoch.
   */
  removed(peer: PeerId, now: number, wallTime: number): void {
    const entry = this.#entries.get(peer)
    this.#entries.delete(peer)
    if (entry === undefined || entry.unreachableSince !== undefined) return
    this.#addNode(wallTime - entry.updatedAt >= EXPIRED_MS ? 'lost' : 'left', entry, now)
  }

  transitioned({ type, group, name, lineage, leader, term }: GroupTransition, now: number): void {
    const label = (leader === this.#me.peerId ? this.#me : leader && this.#entries.get(leader))?.about?.label
    add(this.#topics[type === 'elected' ? 'elections' : 'lineages'], {
      at: now,
      event: { type, group, name, lineage, leader, label, term },
    })
  }

  /** Returns all events, oldest first. */
  events(now: number): readonly HistoryEvent[] {
    const { nodes, lineages, elections } = this.#topics
    return [...nodes, ...lineages, ...elections].toSorted((a, b) => a.at - b.at).map(({ at, event }) => ({ ...event, age: now - at }))
  }

  /**
   * Corrects the event history when a peer that appeared to be up turns out to have restarted. `run` is the catalog
   * entry of the peer's old process. There are two cases:
   * - The new process connected before its catalog entry arrived. This node mistook it for the old process, and has
   *   recently recorded a `returned` event. That event is removed.
   * - Otherwise, this node did not notice that the old process had stopped. A `lost` event is recorded for that process
   *   now.
   */
  #restarted(run: PeerEntry, now: number): void {
    const { nodes } = this.#topics
    const latest = this.#latestOf(run)
    if (latest?.event.type === 'returned' && now - latest.at <= ENTRY_MS) nodes.splice(nodes.indexOf(latest), 1)
    else this.#addNode('lost', run, now)
  }

  /** Returns the latest event about the node with this peer id and start time. */
  #latestOf({ peerId, startedAt }: PeerEntry): Dated | undefined {
    return this.#topics.nodes.findLast(({ event }) => 'peerId' in event && event.peerId === peerId && event.startedAt === startedAt)
  }

  #addNode(type: NodeEventReport['type'], entry: PeerEntry, now: number): void {
    // Clients come and go, and would push the events of replicas out.
    if (entry.hasTag(TRANSIENT_TAG)) return
    const { peerId, about, startedAt } = entry
    add(this.#topics.nodes, { at: now, event: { type, peerId, label: about?.label, startedAt } })
  }
}

function add(topic: Dated[], event: Dated): void {
  if (topic.push(event) > MAX_PER_TOPIC) topic.shift()
}
