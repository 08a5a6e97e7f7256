import type { PeerId } from '@mosaik/core'
import type { PeerEntry } from '@mosaik/discovery'
import type { GroupTransition } from '@mosaik/raft'
import type { GroupEventReport, HistoryEvent, NodeEventReport } from '../report.ts'

/** Tag of nodes that only visit a network, such as the program `mosaik`. Histories leave them out. */
export const VISITOR_TAG = 'mosaik-visitor'

/** Events kept of each topic, so that many elections do not push out a loss or a merge. The oldest one is dropped. */
const MAX_PER_TOPIC = 64
export const MAX_HISTORY: number = 3 * MAX_PER_TOPIC
/** An entry of this age has expired with the default `purgeAfter`, and its node has not said goodbye, ms. */
const EXPIRED_MS = 300_000
/** The entry of a restarted node arrives within this time after its connection, ms. */
const ENTRY_MS = 5_000

type Undated = Omit<NodeEventReport, 'age'> | Omit<GroupEventReport, 'age'>

interface Dated {
  /** Monotonic, ms. */
  readonly at: number
  readonly event: Undated
}

/** The latest changes of nodes and groups that this node has witnessed. `now` is monotonic time, ms. */
export class History {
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

  /** An entry of the catalog is new or has changed. */
  updated(entry: PeerEntry, now: number): void {
    const before = this.#entries.get(entry.peerId)
    if (before === undefined && (!entry.signed || entry.hasTag(VISITOR_TAG))) return
    this.#entries.set(entry.peerId, entry)
    const wasUp = before !== undefined && before.unreachableSince === undefined
    const isUp = entry.unreachableSince === undefined
    if (before?.startedAt === entry.startedAt) {
      // A newcomer is told of earlier losses, but has not witnessed them.
      const isRecent = (entry.unreachableSince ?? before.unreachableSince ?? 0) >= this.#me.startedAt
      if (wasUp !== isUp && isRecent) this.#addNode(isUp ? 'returned' : 'lost', entry, now)
      return
    }
    if (wasUp) this.#restarted(before, now)
    // Each uptime is a difference on one clock. A node that is older than this one has not joined just now.
    const isYounger = entry.updatedAt - entry.startedAt < now - this.#startedAt
    // A long partition outlasts the entry of a node.
    if (this.#latestOf(entry)?.event.type === 'lost') this.#addNode('returned', entry, now)
    else if (isYounger) this.#addNode('joined', entry, now)
  }

  /** An entry has left the catalog. `wallTime` is ms since the epoch. */
  removed(peer: PeerId, now: number, wallTime: number): void {
    const entry = this.#entries.get(peer)
    this.#entries.delete(peer)
    if (entry === undefined || entry.unreachableSince !== undefined) return
    this.#addNode(wallTime - entry.updatedAt >= EXPIRED_MS ? 'lost' : 'left', entry, now)
  }

  witnessed({ type, group, name, lineage, leader, term }: GroupTransition, now: number): void {
    const label = (leader === this.#me.peerId ? this.#me : leader && this.#entries.get(leader))?.about?.label
    add(this.#topics[type === 'elected' ? 'elections' : 'lineages'], {
      at: now,
      event: { type, group, name, lineage, leader, label, term },
    })
  }

  /** The oldest event first. */
  events(now: number): readonly HistoryEvent[] {
    const { nodes, lineages, elections } = this.#topics
    return [...nodes, ...lineages, ...elections].toSorted((a, b) => a.at - b.at).map(({ at, event }) => ({ ...event, age: now - at }))
  }

  /** A run that seemed to be up has ended. Either its loss was not noticed, or the next run's connection was taken for its return. */
  #restarted(run: PeerEntry, now: number): void {
    const { nodes } = this.#topics
    const latest = this.#latestOf(run)
    if (latest?.event.type === 'returned' && now - latest.at <= ENTRY_MS) nodes.splice(nodes.indexOf(latest), 1)
    else this.#addNode('lost', run, now)
  }

  /** The latest event about one run of a node. */
  #latestOf({ peerId, startedAt }: PeerEntry): Dated | undefined {
    return this.#topics.nodes.findLast(({ event }) => 'peerId' in event && event.peerId === peerId && event.startedAt === startedAt)
  }

  #addNode(type: NodeEventReport['type'], { peerId, about, startedAt }: PeerEntry, now: number): void {
    add(this.#topics.nodes, { at: now, event: { type, peerId, label: about?.label, startedAt } })
  }
}

function add(topic: Dated[], event: Dated): void {
  if (topic.push(event) > MAX_PER_TOPIC) topic.shift()
}
