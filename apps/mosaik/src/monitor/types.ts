import type { GroupId, NetworkId, PeerId, StoreId, StreamId } from '@mosaik/core'
import type { CollectionDefinition, CollectionReport, HistoryEvent, NodeReport, Traffic, WarningReport } from '@mosaik/inspect'

/**
 * A whole network at one moment, merged from what its nodes say of themselves. Immutable. Names, labels and texts are those of users:
 * printable, on one line, and never markup.
 */
export interface Overview {
  /** When the last round of questions ended, ms since the epoch. 0 before the first one. */
  readonly at: number
  readonly network: NetworkId
  /** Sorted by name, without the node that looks and without lost nodes that have been replaced. */
  readonly nodes: readonly NodeState[]
  /** Those that need attention first, then by name. So are streams and collections. */
  readonly groups: readonly GroupState[]
  readonly streams: readonly StreamState[]
  readonly collections: readonly CollectionState[]
  /** All nodes' warnings of the last hour, the latest first. Those about a wait for peers or a leader are left out once it has ended. */
  readonly warnings: readonly NodeWarning[]
  /** Names of lost nodes that are still in the catalog, and of the nodes that have replaced them. */
  readonly replaced: readonly { readonly name: string; readonly by: string }[]
  /** Events that the nodes remember, the latest first. */
  readonly timeline: readonly TimelineEvent[]
}

export interface TimelineEvent {
  /** When the first node noticed it, ms since the epoch by this machine's clock. */
  readonly at: number
  /** `founded` and `recovered` are forks. */
  readonly type: HistoryEvent['type']
  /** One sentence, with the names of nodes and groups. */
  readonly text: string
  /** The nodes that it happened to. */
  readonly nodes: readonly { readonly peerId: PeerId; readonly name: string }[]
  /** Empty for events about nodes. */
  readonly groups: readonly { readonly id: GroupId; readonly name: string | undefined }[]
  /** The nodes that reported it. */
  readonly seenBy: TimelineEvent['nodes']
}

/**
 * `up`: has answered. `silent`: in contact with others, but has given no report; `problem` says why. `unreachable`: nobody reaches it.
 */
export type NodeStatus = 'up' | 'silent' | 'unreachable'

export interface NodeState {
  readonly peerId: PeerId
  /** Its label, with the end of its peer id where others have the same label; that end alone where it has none. */
  readonly name: string
  readonly status: NodeStatus
  /** ms since the epoch. Undefined unless it is unreachable. */
  readonly unreachableSince: number | undefined
  readonly label: string | undefined
  /** Of the program. */
  readonly version: string | undefined
  /** Of Mosaik. */
  readonly mosaik: string | undefined
  /** ms since the epoch, by its own clock. */
  readonly startedAt: number
  /** Round-trip time from the node that looks, ms. */
  readonly rtt: number | undefined
  /** How far its clock is ahead of this machine's, ms, give or take the round trip. */
  readonly drift: number | undefined
  /** Somebody who looks, as with the program `mosaik`. */
  readonly isVisitor: boolean
  /** Its latest one, from the last round. */
  readonly report: NodeReport | undefined
  /** Why there is no report. */
  readonly problem: Problem | undefined
}

export interface Problem {
  /** Of the error, as in `ERR_NOT_SERVED`. */
  readonly code: string | undefined
  readonly message: string
}

/**
 * `ok`: another voter may fail. `at-risk`: with the next failure writes stop. `stopped`: no leader, or no majority. `unknown`: no member has
 * given a report.
 */
export type GroupHealth = 'ok' | 'at-risk' | 'stopped' | 'unknown'

export interface GroupState {
  readonly id: GroupId
  /** Undefined where every member withholds it. */
  readonly name: string | undefined
  /** `group`, or the kind of the collection that it holds, as in `map`. */
  readonly kind: string
  readonly health: GroupHealth
  /** By the highest term that anybody reports. */
  readonly leader: PeerId | undefined
  readonly term: number
  /** Log index up to which entries are committed, as the most advanced member knows. */
  readonly committed: number
  readonly voters: { readonly total: number; readonly up: number; readonly needed: number }
  /** How many more voters may fail before writes stop. A negative number is how many must come back. */
  readonly mayLose: number
  /** Voters first. */
  readonly members: readonly MemberState[]
  /** While no leader is known: who is missing and what happens next, in the words of a member. */
  readonly missing: string | undefined
  /** Leaders that have histories of their own, when there is more than one. */
  readonly rivals: readonly PeerId[]
}

/**
 * In the group, by the leader's report: `voter`, `learner`, `observer`. By the catalog only: `gone` was a member and cannot be reached, `apart` is
 * there and not connected to the leader, `unknown` where no member has given a report.
 */
export type MemberRole = 'voter' | 'learner' | 'observer' | 'gone' | 'apart' | 'unknown'

export interface MemberState {
  readonly peerId: PeerId
  readonly name: string
  readonly standing: MemberRole
  readonly isLeader: boolean
  /** From the leader; without one, from any member. */
  readonly isReachable: boolean
  /** ms since the epoch; undefined while it can be reached. */
  readonly missingSince: number | undefined
  /** Entries that it lacks, by the leader's report. */
  readonly lag: number | undefined
  /** Whether it keeps the log on disk. Undefined without its report. */
  readonly isDurable: boolean | undefined
}

export interface StreamState {
  readonly id: StreamId
  readonly name: string | undefined
  readonly producers: readonly StreamEnd[]
  readonly consumers: readonly StreamEnd[]
  readonly edges: readonly StreamEdge[]
  /** Of all producers. Undefined where none has given a report. */
  readonly total: Traffic | undefined
  /** Of all producers, per second. Undefined before there are two rounds to compare. */
  readonly rate: Traffic | undefined
}

export interface StreamEnd {
  readonly peerId: PeerId
  readonly name: string
  readonly isOnline: boolean | undefined
  readonly total: Traffic | undefined
  readonly rate: Traffic | undefined
  /** Items in its longest queue. */
  readonly queued: number
  /** Items that a queue holds at most. */
  readonly bufferSize: number | undefined
}

/** What flows from one node to another in a stream. */
export interface StreamEdge {
  readonly from: PeerId
  readonly to: PeerId
  readonly isConnected: boolean
  readonly total: Traffic
  readonly rate: Traffic | undefined
  /** Items that wait at the producer, and at the consumer for its application. */
  readonly queued: { readonly producer: number | undefined; readonly consumer: number | undefined }
}

export interface CollectionState {
  readonly id: StoreId
  readonly name: string | undefined
  readonly kind: string
  /** Also in `groups`. */
  readonly group: GroupId
  /** Of the leader's replica; without one, of the most advanced. */
  readonly size: number
  readonly version: number
  readonly replicas: readonly ReplicaState[]
  /** Values that merges have displaced, from the replica that has seen most of them. */
  readonly displaced?: NonNullable<CollectionReport['displaced']>
  /** What to give `defineMap` or a sibling beside the name. */
  readonly definition: CollectionDefinition
  /** Groups of collections with the same name and other options: their members never meet. */
  readonly strangers: readonly GroupId[]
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
  /** Of the node. */
  readonly name: string
}
