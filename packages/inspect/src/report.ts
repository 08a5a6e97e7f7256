import type { DisplacedSummary } from '@mosaik/collections'
import type { GroupId, PeerId, StoreId, StreamId } from '@mosaik/core'
import type { ConsensusOptions, GroupTransition, LineageId, SyncOptions } from '@mosaik/raft'

/**
 * What a node says of itself at one moment. Names, labels, texts and paths are text of its users: printable characters on one line, of
 * limited length, and never markup. Times in ms since the epoch are by the clock of the node that reports.
 */
export interface NodeReport {
  /** When the report was made, ms since the epoch. */
  readonly at: number
  readonly node: NodeFacts
  readonly links: readonly LinkReport[]
  readonly streams: readonly StreamReport[]
  readonly groups: readonly GroupReport[]
  readonly collections: readonly CollectionReport[]
  /** Of the last hour, the latest first. */
  readonly warnings: readonly WarningReport[]
  /** One for each file system that holds a store of this node. */
  readonly disks: readonly DiskReport[]
  /**
   * Events that the node has witnessed since it started, the oldest first: the latest 64 each about nodes, elections and lineages. Missing
   * from nodes of earlier releases.
   */
  readonly history?: readonly HistoryEvent[]
  /** How many items of a list were left out, because a report has a limit. Lists that are complete are not named. */
  readonly omitted: Readonly<Partial<Record<ReportList, number>>>
}

export type ReportList = 'links' | 'streams' | 'groups' | 'collections' | 'warnings' | 'disks'

export interface NodeFacts {
  readonly peerId: PeerId
  /** For people; by default the program and its host. Undefined where the node withholds it. */
  readonly label: string | undefined
  /** Of the program, as its package.json gives it. */
  readonly version: string | undefined
  /** Of Mosaik. */
  readonly mosaik: string | undefined
  /** ms since the epoch. */
  readonly startedAt: number
  /** As in `linux x64, node 26.10.0`. */
  readonly platform: string | undefined
  /** Where the node says that it can be dialled. */
  readonly addresses: readonly string[]
  /** A public address or a relay is known. */
  readonly isOnline: boolean
}

/** A verified connection to a peer. */
export interface LinkReport {
  readonly peerId: PeerId
  /** The peer's address on this connection. */
  readonly address: string | undefined
  readonly transport: 'quic' | 'tcp' | 'other'
  /** The peer whose relay carries the connection; undefined for a direct one. */
  readonly relay: PeerId | undefined
  /** Which side opened it. */
  readonly direction: 'inbound' | 'outbound' | undefined
  /** Smoothed round-trip time, ms; undefined when the peer did not answer. */
  readonly rtt: number | undefined
}

/** One producer or consumer. */
export interface StreamReport {
  readonly id: StreamId
  /** Undefined where the node withholds names. */
  readonly name: string | undefined
  readonly role: 'producer' | 'consumer'
  /** `onlineWhen` holds. */
  readonly isOnline: boolean
  /** Since it exists: at a producer, items that matched a consumer; at a consumer, items that the application took. */
  readonly total: Traffic
  /** Per second, over `measure`. Undefined without it. */
  readonly rate: Traffic | undefined
  /** Items that one peer's queue on this node holds at most. */
  readonly bufferSize: number
  /** Of a producer its consumers, of a consumer its producers. */
  readonly peers: readonly ChannelReport[]
  /** Peers beyond the limit of a report. */
  readonly omittedPeers: number
}

export interface Traffic {
  readonly items: number
  /** Of encoded payload. */
  readonly bytes: number
  /** Items that a consumer missed because its queue was full. */
  readonly dropped: number
}

export interface ChannelReport {
  readonly peerId: PeerId
  readonly isConnected: boolean
  readonly total: Traffic
  readonly rate: Traffic | undefined
  /** Items that wait on this node: at a producer for the peer, at a consumer for the application. */
  readonly queued: number
}

export interface GroupReport {
  readonly id: GroupId
  /** Undefined where the node withholds names. */
  readonly name: string | undefined
  /** `group`, or the kind of the collection that it holds. */
  readonly kind: string
  /** What this node is in the group. */
  readonly role: 'leader' | 'voter' | 'learner' | 'observer'
  readonly leader: PeerId | undefined
  readonly term: number
  readonly lineage: LineageId | undefined
  /** Log index up to which this node knows entries to be committed. */
  readonly committed: number
  /** Log index up to which this node has applied them. */
  readonly applied: number
  readonly members: readonly MemberReport[]
  /** Members beyond the limit of a report. */
  readonly omittedMembers: number
  readonly voters: {
    readonly total: number
    /** Voters that this node can reach, itself included. */
    readonly up: number
    /** How many must be up for the group to accept writes. */
    readonly needed: number
  }
  /** How many more voters may fail before writes stop: `up - needed`. A negative number is how many must come back. */
  readonly mayLose: number
  /** While no leader is known: who is missing, and what happens next. */
  readonly missing: string | undefined
  /** Whether this node keeps the log on disk. */
  readonly isDurable: boolean
}

export interface MemberReport {
  readonly peerId: PeerId
  readonly standing: 'voter' | 'learner' | 'observer'
  /** The reporting node has a connection to it in this group. */
  readonly isReachable: boolean
  /** Entries of the leader's log that the member lacks. Only the leader knows. */
  readonly lag: number | undefined
  /** ms since the leader has heard of it. Only the leader knows. */
  readonly silence: number | undefined
}

export type CollectionKind = 'map' | 'vec' | 'set' | 'cell' | 'once' | 'priority-queue'

export interface CollectionReport {
  readonly id: StoreId
  /** Undefined where the node withholds names, and for a collection with a secret. */
  readonly name: string | undefined
  readonly kind: CollectionKind
  /** Its group, which is in `groups` too. */
  readonly group: GroupId
  /** Number of entries on this node. */
  readonly size: number
  readonly version: { readonly lineage: LineageId; readonly index: number }
  /** This replica has everything that was committed when it last connected. */
  readonly isCurrent: boolean
  /** Values that merges have displaced, if any. `latest` is also empty where the node withholds names. */
  readonly displaced?: DisplacedSummary
  /** What another program must give to `defineMap` or a sibling, beside the name, to open the same collection. */
  readonly definition: CollectionDefinition
}

/** Pass `options` to the define function as they are: settings that are left out differ from their defaults. */
export interface CollectionDefinition {
  readonly options: {
    readonly version?: number
    readonly consensus?: 'fast' | ConsensusOptions
    readonly sync?: SyncOptions
    readonly capacity?: number
  }
  /** The definition has a secret, which is never shown. */
  readonly hasSecret: boolean
  /** The number of ticket validators in the definition; they cannot be shown. */
  readonly validators: number
}

/** A line that was logged as a warning or an error, once for each text without its values. */
export interface WarningReport {
  readonly level: 'warning' | 'error'
  /** The part that logged it, as in `mosaik:discovery`. */
  readonly component: string | undefined
  /** The latest text. */
  readonly text: string
  readonly count: number
  /** ms since the epoch. */
  readonly lastAt: number
}

export type HistoryEvent = NodeEventReport | GroupEventReport

export interface NodeEventReport {
  /** `left`: the node said goodbye. `lost`: it became unreachable, or restarted without a goodbye. `returned`: it is reachable again. */
  readonly type: 'joined' | 'left' | 'lost' | 'returned'
  /** Time from the event to the report, ms, by a monotonic clock. */
  readonly age: number
  readonly peerId: PeerId
  readonly label: string | undefined
  /** Start time in the node's entry, which identifies one run of it. */
  readonly startedAt: number
}

export interface GroupEventReport {
  /** As in `GroupTransition`. Except for `elected`, the member is the node that reports. */
  readonly type: GroupTransition['type']
  /** Time from the event to the report, ms, by a monotonic clock. */
  readonly age: number
  readonly group: GroupId
  /** The group's name. Undefined where the node withholds names. */
  readonly name: string | undefined
  /** For `merged`, the lineage that the member has left. */
  readonly lineage: LineageId
  /** Only for `elected`, like the leader's `label` and its `term`. */
  readonly leader: PeerId | undefined
  readonly label: string | undefined
  readonly term: number | undefined
}

export interface DiskReport {
  /** Directory of the first store on it. Undefined where the node withholds names. */
  readonly path: string | undefined
  /** Groups with their logs there. */
  readonly groups: readonly GroupId[]
  /** Bytes that the node may still write. */
  readonly free: number
  readonly size: number
}
