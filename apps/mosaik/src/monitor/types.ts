import type { FunctionId, GroupId, NetworkId, PeerId, StoreId, StreamId } from '@mosaik/core'
import type {
  CollectionDefinition,
  CollectionReport,
  ConflictSideReport,
  HistoryEvent,
  ListedGroupReport,
  NodeReport,
  Traffic,
  WarningReport,
} from '@mosaik/inspect'

/**
 * The state of a whole network at one moment, merged from its nodes' reports. It is immutable. Names, labels and texts
 * come from users; they are printable single lines and must never be treated as markup.
 */
export interface Overview {
  /** End of the latest polling round, ms since the epoch. It is 0 before the first round. */
  readonly at: number
  readonly network: NetworkId
  /**
   * The network's nodes, sorted by name. The list omits the monitoring node, lost nodes that have been replaced, and
   * clients that have exited.
   */
  readonly nodes: readonly NodeState[]
  /**
   * All groups that a node has open: those that need attention first, then by name. Streams are sorted the same way, and collections by
   * name.
   */
  readonly groups: readonly GroupState[]
  readonly streams: readonly StreamState[]
  /** The functions of reachable nodes: those that fail or have no handler first, then by name. */
  readonly functions: readonly FunctionState[]
  readonly collections: readonly CollectionState[]
  /** The databases, with the `kind` `database` and their number of collections as `size`. `collections` has only their largest. */
  readonly databases: readonly CollectionState[]
  /** The stores that their nodes have not opened. */
  readonly unopened: readonly StoreState[]
  /** One item for each client and group: those that wait or are slow first, then by name. */
  readonly clients: readonly ClientState[]
  /**
   * All nodes' warnings of the last hour, the latest first. Warnings about waiting for peers or a leader are left out
   * once the wait has ended.
   */
  readonly warnings: readonly NodeWarning[]
  /**
   * Lost nodes that have been replaced but are still in the catalog. `name` is the lost node, and `by` is its
   * replacement.
   */
  readonly replaced: readonly { readonly name: string; readonly by: string }[]
  /** Events that the nodes remember, the latest first. */
  readonly timeline: readonly TimelineEvent[]
}

export interface TimelineEvent {
  /** Time at which the first node noticed the event, in ms since the epoch on this machine's clock. */
  readonly at: number
  /**
   * The kind of event. Two kinds mean that a group's history has forked:
   * - `founded`: some members started a separate lineage (Raft log) of the group.
   * - `recovered`: members continued the group without a majority.
   */
  readonly type: HistoryEvent['type']
  /** A one-sentence description of the event, with the names of nodes and groups. */
  readonly text: string
  /** The nodes that the event happened to. */
  readonly nodes: readonly { readonly peerId: PeerId; readonly name: string }[]
  /** The groups that the event concerns. Empty for events about nodes. */
  readonly groups: readonly { readonly id: GroupId; readonly name: string | undefined }[]
  /** The nodes that reported the event. */
  readonly seenBy: TimelineEvent['nodes']
}

/**
 * The result of polling a node.
 *
 * - `up`: it has sent a report.
 * - `silent`: other nodes reach it, but it has sent no report; `problem` gives the reason.
 * - `unreachable`: no node can reach it.
 */
export type NodeStatus = 'up' | 'silent' | 'unreachable'

/** A running peer that a node needs, and has no connection to. */
export interface AwaitedPeer {
  readonly peerId: PeerId
  readonly need: 'producer' | 'voter' | 'handler'
  /** Time without a connection, ms. Missing if the node has not sent a report. */
  readonly duration?: number
}

export interface NodeState {
  readonly peerId: PeerId
  /**
   * Display name: the node's label, plus the end of its peer id if the label is not unique. Without a label, only the
   * end of the peer id.
   */
  readonly name: string
  readonly status: NodeStatus
  /** Time since which the node has been unreachable, ms since the epoch. Undefined while it is reachable. */
  readonly unreachableSince: number | undefined
  readonly label: string | undefined
  /** Version of the node's program. */
  readonly version: string | undefined
  /** Version of Mosaik that the node runs. */
  readonly mosaik: string | undefined
  /** Start time of the node, in ms since the epoch on its own clock. */
  readonly startedAt: number
  /** Round-trip time from the monitoring node, ms. */
  readonly rtt: number | undefined
  /**
   * Amount by which the node's clock is ahead of this machine's, ms. The estimate is accurate to within one round-trip
   * time.
   */
  readonly drift: number | undefined
  /** Whether the node only inspects the network, as the `mosaik` command does. */
  readonly isVisitor: boolean
  /** Set if the node is a client that can vote in no group. */
  readonly isClient?: boolean
  /** The peers that the node cannot connect to, by its report or else by its entry. Missing if there are none. */
  readonly undialable?: readonly AwaitedPeer[]
  /** The node's report from the latest polling round. */
  readonly report: NodeReport | undefined
  /** The reason why the node has no report. */
  readonly problem: Problem | undefined
}

/** One node's use of one database as a client. */
export interface ClientState {
  readonly peerId: PeerId
  readonly name: string
  readonly group: GroupId
  /** Name of the database. Undefined if the reports withhold it. */
  readonly database: string | undefined
  /** The member that serves the client, if any. */
  readonly replica: { readonly peerId: PeerId; readonly name: string } | undefined
  /** Number of entries that the replica has applied since its last message to the client. Undefined without the replica's report. */
  readonly lag: number | undefined
  /** Size of the messages that wait at the replica, bytes. */
  readonly queuedBytes: number
  /** The client's explanation of why it is not ready. */
  readonly missing: string | undefined
}

export interface Problem {
  /** Error code, such as `ERR_NOT_SERVED`. */
  readonly code: string | undefined
  readonly message: string
}

/**
 * The health of a group.
 *
 * - `ok`: it tolerates the failure of another voter.
 * - `at-risk`: one more failure stops writes, or it serves beside members that are in conflict with it.
 * - `full`: it refuses writes that add data.
 * - `failed`: it has failed on a node. Other members may still serve it.
 * - `stopped`: its running members have no leader or no majority, or only clients have it open.
 * - `unknown`: no member has sent a report.
 * - `unopened`: only its stores exist. `Overview.groups` has no such group.
 */
export type GroupHealth = 'ok' | 'at-risk' | 'full' | 'failed' | 'stopped' | 'unknown' | 'unopened'

export interface GroupState {
  readonly id: GroupId
  /** Name of the group. Undefined if no member includes the name in its report. */
  readonly name: string | undefined
  /** The kind of collection that the group holds, such as `map`, or `group` if it holds none. */
  readonly kind: string
  readonly health: GroupHealth
  /** The leader in the highest term that any member reports. */
  readonly leader: PeerId | undefined
  readonly term: number
  /** Highest commit index that any member reports. */
  readonly committed: number
  /** Index of the last entry of the longest log that a member reports. Set only without a leader, and if it exceeds `committed`. */
  readonly stored?: number
  /** The version of the rules that the group follows. Undefined if its report does not say. */
  readonly rulesVersion?: number | undefined
  readonly voters: { readonly total: number; readonly up: number; readonly needed: number }
  /**
   * Number of additional voters that may fail before writes stop. A negative value gives the number of voters that must
   * come back before writes resume.
   */
  readonly mayLose: number
  /** All members, voters first. */
  readonly members: readonly MemberState[]
  /** What each node that has the group open says of it, members first. */
  readonly holders: readonly HolderState[]
  /** Where the group keeps its state. Missing unless a node has listed the group. */
  readonly machine?: NonNullable<ListedGroupReport['machine']>
  /** Set if the health is `unknown` because every member has failed to respond, or announces trouble without serving reports. */
  readonly isUnchecked?: true
  /** Set if the health is `unknown` only because its running members have not opened it yet, or have not been polled since. */
  readonly isStarting?: true
  /** Set if the health is `stopped` although the group has a leader and a majority, because none of its members is ready. */
  readonly isStalled?: true
  /** Set if no node reports on the group, and a monitor that watches the network remembers that no member had it on disk. */
  readonly wasInMemory?: true
  /** One member's explanation of which members are missing and what happens next. Set only while no leader is known. */
  readonly missing: string | undefined
  /** The leader of each lineage if the group has forked; otherwise empty. */
  readonly rivals: readonly PeerId[]
  /** The lineages that stay apart until an operator chooses one, with a serving one first. Missing without a conflict. */
  readonly conflict?: readonly SideState[] | undefined
}

/** A node that has a group open. */
export interface HolderState {
  readonly peerId: PeerId
  /** The node's display name. */
  readonly node: string
  readonly role: 'member' | 'client'
  readonly kind: string
  readonly state: Exclude<ListedGroupReport['state'], 'unopened'>
  /** The node's own explanation of any state but `serving`. */
  readonly reason: string | undefined
}

/** A store that its node has not opened. */
export interface StoreState extends Pick<ListedGroupReport, 'id' | 'name' | 'kind' | 'machine' | 'directory'> {
  readonly peerId: PeerId
  /** The node's display name. */
  readonly node: string
}

/** One side of a conflict, from the reports of all members. */
export interface SideState extends Omit<ConflictSideReport, 'members'> {
  /** Time since the side started empty, in ms. Missing unless the process that founded it still runs. */
  readonly foundedAgo?: number
  readonly members: readonly { readonly peerId: PeerId; readonly name: string }[]
}

/**
 * A node's role in a group. `voter`, `learner` and `observer` come from the leader's report. The other roles are for
 * nodes that only the catalog lists as members:
 *
 * - `gone`: the node is unreachable.
 * - `apart`: the node is reachable, but not connected to the leader.
 * - `unknown`: no member has sent a report.
 */
export type MemberRole = 'voter' | 'learner' | 'observer' | 'gone' | 'apart' | 'unknown'

export interface MemberState {
  readonly peerId: PeerId
  readonly name: string
  readonly standing: MemberRole
  readonly isLeader: boolean
  /**
   * Whether the leader can reach this member. If the group has no leader, the value says whether another member can
   * reach it.
   */
  readonly isReachable: boolean
  /** Time since which the member has been unreachable, ms since the epoch. Undefined while it is reachable. */
  readonly missingSince: number | undefined
  /** Number of log entries that the member lacks, according to the leader. */
  readonly lag: number | undefined
  /** Whether the member keeps its log on disk. Undefined if it has sent no report. */
  readonly isDurable: boolean | undefined
  /** Size of the member's state in bytes, if that is on disk. */
  readonly stateBytes?: number
  /** The bytes that the member has received of such a state, and an estimate of its size. */
  readonly transfer?: { readonly received: number; readonly total: number }
  /** The member's zone, which may be any text. Undefined if it names none. */
  readonly zone: string | undefined
  /** The `rulesVersion` of the member's machine. Undefined if the group's report does not say. */
  readonly rulesVersion?: number | undefined
  /**
   * Set if the member's node has responded, but does not have the group open. It says what the node has instead, if it
   * has a group of the same name.
   */
  readonly notOpen?: { readonly namesake: string | undefined }
  /** Set if the member is unreachable for its group, but its node has just started. */
  readonly isStarting?: true
  /** Why the member votes or does not. Undefined if the group's report does not say. */
  readonly reason: string | undefined
}

export interface StreamState {
  readonly id: StreamId
  readonly name: string | undefined
  readonly producers: readonly StreamEnd[]
  readonly consumers: readonly StreamEnd[]
  readonly edges: readonly StreamEdge[]
  /** Total traffic of all producers. Undefined if none has sent a report. */
  readonly total: Traffic | undefined
  /** Traffic per second of all producers. Undefined until there are two polling rounds to compare. */
  readonly rate: Traffic | undefined
  readonly recent?: RecentFailures
  /**
   * Whether its present consumers have lost items in the last 15 s (`ongoing`), or only before that (`past`). Only a monitor that
   * watches the network provides it.
   */
  readonly loss?: 'none' | 'ongoing' | 'past'
}

/**
 * The failed calls of a function, or the lost items of a stream, in the minute up to its latest call or item. Only a
 * monitor that watches the network provides them, and only if there were any. A function has none once its calls
 * succeed again. In an outage, they cover only its latest calls.
 */
export interface RecentFailures {
  /** Fraction of the calls or items that have failed, above 0 and up to 1. */
  readonly share: number
  /** Number of the calls or items that have failed. It is estimated from rates. */
  readonly count: number
  /** End of the latest polling round with a failure, ms since the epoch. */
  readonly lastAt: number
  /** The most frequent error code of the calls, or the most frequent result of `remedyForLoss`. */
  readonly cause: string | undefined
  /** The latest failures per second of each edge that has had any, by `routeOf`. */
  readonly routes: Readonly<Record<string, number>>
}

export interface StreamEnd {
  readonly peerId: PeerId
  readonly name: string
  readonly isOnline: boolean | undefined
  readonly total: Traffic | undefined
  readonly rate: Traffic | undefined
  /** Number of items in this node's longest queue for the stream. */
  readonly queued: number
  /** Capacity of each queue, in items. */
  readonly bufferSize: number | undefined
}

/** The traffic of one stream from one node to another. */
export interface StreamEdge {
  readonly from: PeerId
  readonly to: PeerId
  readonly isConnected: boolean
  readonly total: Traffic
  readonly rate: Traffic | undefined
  /**
   * Queue lengths, in items. `producer` counts items waiting to be sent, and `consumer` counts items waiting to be
   * read.
   */
  readonly queued: { readonly producer: number | undefined; readonly consumer: number | undefined }
}

export interface FunctionState {
  readonly id: FunctionId
  /** Name of the function. Undefined if no node reports it, because the catalog lists only the ids of functions. */
  readonly name: string | undefined
  readonly version: number | undefined
  /** Undefined if no node reports the function. */
  readonly isStreaming: boolean | undefined
  /** True if every handler reports that the function is idempotent. */
  readonly isIdempotent: boolean
  readonly handlers: readonly FunctionEnd[]
  /** The nodes that have an open caller. */
  readonly callers: readonly FunctionEnd[]
  /** Set if a running node has sent no report, or has omitted functions from it. Only reports list callers. */
  readonly mayHaveOtherCallers?: true
  readonly edges: readonly CallEdge[]
  /** Calls since the handlers and callers were created. Undefined if no node reports the function. */
  readonly total: CallFigures | undefined
  /** Calls per second. Undefined until there are two polling rounds to compare. */
  readonly rate: CallFigures | undefined
  readonly recent?: RecentFailures
  /** Latency as the callers measure it, or as the handlers do if no caller reports any calls. */
  readonly latency: Latency | undefined
}

/** The handler of a function, or its callers, on one node. Without a report, the figures are undefined. */
export interface FunctionEnd {
  readonly peerId: PeerId
  readonly name: string
  /** Number of calls under way. */
  readonly inflight: number | undefined
  /** Maximum number of calls that a handler runs at a time. */
  readonly concurrency: number | undefined
  readonly total: CallFigures | undefined
  readonly rate: CallFigures | undefined
  readonly latency: Latency | undefined
}

export interface CallFigures {
  /** Calls that have ended, in whatever way. */
  readonly calls: number
  /** Calls that ended with an error, except for the function's own errors (`ERR_APPLICATION`) and cancelled calls. */
  readonly failed: number
  /** Refusals by handlers. A refused call may still succeed later. */
  readonly refused: number
  /** Calls that ended without a result, by error code. `ABORTED` stands for cancelled calls. */
  readonly errors: Readonly<Record<string, number>>
}

/**
 * Percentiles of the duration of calls in ms, rounded up by at most 19 %. They cover the time over which rates were
 * measured or, if no call ended in that time, all calls.
 */
export interface Latency {
  readonly p50: number
  readonly p99: number
}

/**
 * The calls of one function from one node to another. If any calls of the function fail, `failed` may also include
 * cancelled calls.
 */
export interface CallEdge {
  readonly from: PeerId
  readonly to: PeerId
  readonly total: Pick<CallFigures, 'calls' | 'failed'>
  readonly rate: Pick<CallFigures, 'calls' | 'failed'> | undefined
}

export interface CollectionState {
  /** The database that holds the collection. Missing for a standalone one. */
  readonly database?: { readonly id: StoreId; readonly name: string | undefined }
  readonly id: StoreId
  readonly name: string | undefined
  readonly kind: string
  /** Id of the group that holds the collection. That group is listed in `Overview.groups`. */
  readonly group: GroupId
  /** Number of entries in the leader's replica or, without a leader, in the most advanced replica. */
  readonly size: number
  /** The memory of that replica. Missing if it is empty, or its release does not report that. */
  readonly bytes?: number
  /** Writes per second on that replica. Missing until it has reported twice. */
  readonly writeRate?: number
  /** The memory of the replica's node that is nearest to its limit. All collections of a node share that limit. */
  readonly memory?: NonNullable<NodeReport['memory']> & { readonly node: string }
  readonly version: number
  readonly replicas: readonly ReplicaState[]
  /**
   * The values that lost a conflict when two lineages (diverged Raft logs) were merged. They come from the replica that
   * reports the most such values.
   */
  readonly displaced?: NonNullable<CollectionReport['displaced']>
  /** The lock requests, job counts or cursors, from the same replica as `size`. */
  readonly details?: NonNullable<CollectionReport['details']>
  /**
   * The collection's options. Passing them to `defineMap`, or to the define function of its kind, recreates the
   * definition.
   */
  readonly definition: CollectionDefinition
  /**
   * Group ids of other collections that have the same name but different options. Members of those groups never connect
   * to this collection's group.
   */
  readonly strangers: readonly GroupId[]
  /** The nodes that have this collection of a database open with another kind or capacity, and so cannot use it. */
  readonly misfits?: readonly { readonly node: string; readonly shape: string }[]
}

export interface ReplicaState {
  readonly peerId: PeerId
  readonly name: string
  readonly size: number
  readonly version: number
  readonly isCurrent: boolean
}

export interface NodeWarning extends WarningReport {
  readonly peerId: PeerId
  /** Display name of the node that logged the warning. */
  readonly name: string
}

/** The result of one check of `mosaik doctor`. */
export interface Finding {
  readonly check: string
  readonly verdict: 'ok' | 'warning' | 'problem'
  /** Description of the result. It may contain names and text that users chose. */
  readonly text: string
  /** The suggested remedy. */
  readonly help?: string
}
