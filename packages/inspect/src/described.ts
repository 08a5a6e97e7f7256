/**
 * What a report reads from each layer. The layers satisfy these interfaces without this package importing them, so a node
 * needs only the layers that it uses.
 */
import type { DiskSpace, PeerId, TicketValidator } from '@mosaik/core'
import type { CollectionDetails, GroupTransition, ListedGroup } from '@mosaik/core/internal'
import type {
  CallCounts,
  CallTraffic,
  CollectionDefinition,
  CollectionReport,
  FunctionReport,
  GroupReport,
  MemberReport,
  NodeReport,
  StreamReport,
} from './report.ts'

export interface DescribedStreams {
  describe(): readonly DescribedStream[]
}

export interface DescribedStream extends Pick<StreamReport, 'id' | 'name' | 'role' | 'isOnline' | 'bufferSize'> {
  readonly stats: DescribedTraffic
  readonly peers: readonly { readonly peerId: PeerId; readonly state: string; readonly stats: DescribedTraffic; readonly queued: number }[]
}

export interface DescribedTraffic {
  readonly datums: number
  readonly bytes: number
  readonly dropped: number
}

export interface DescribedFunctions {
  describe(): readonly DescribedFunction[]
}

export interface DescribedFunction extends Omit<FunctionReport, 'inflight' | 'total' | 'rate' | 'peers' | 'omittedPeers'> {
  readonly stats: CallCounts & { readonly refused: number; readonly inflight: number }
  readonly errors: CallTraffic['errors']
  readonly latency: { readonly buckets: CallTraffic['durations'] }
  readonly peers: readonly (CallCounts & { readonly peerId: PeerId })[]
}

export interface DescribedGroups {
  describe(): readonly DescribedGroup[]
  list?(): readonly ListedGroup[]
  findStores?(): Promise<void>
  onTransition?(listener: (transition: GroupTransition) => void): () => void
}

export interface DescribedGroup extends Omit<GroupReport, 'members' | 'omittedMembers' | 'mayLose' | 'isDurable' | 'stored'> {
  readonly members: readonly (Omit<MemberReport, 'lag' | 'silence'> & Partial<Pick<MemberReport, 'lag' | 'silence'>>)[]
  readonly store: {
    readonly durable: boolean
    readonly last: { readonly index: number }
    space?(): Promise<DescribedSpace | undefined>
  }
}

export interface DescribedSpace extends DiskSpace {
  readonly directory: string
}

export interface DescribedCollections {
  describe(): readonly DescribedCollection[]
  describeDatabases?(): readonly DescribedDatabase[]
  describeMemory?(): NodeReport['memory']
}

export interface DescribedCollection extends Omit<CollectionReport, 'isCurrent' | 'details' | 'definition' | 'writeRate'> {
  readonly isOnline: boolean
  readonly options: CollectionDefinition['options'] & {
    readonly secret?: unknown
    readonly requireTicket?: TicketValidator | readonly TicketValidator[]
  }
  readonly details?: (limit: number) => CollectionDetails
}

export interface DescribedDatabase extends Omit<DescribedCollection, 'kind' | 'details'> {
  readonly client?: { readonly replica: PeerId | undefined }
  largest(limit: number): readonly DescribedCollection[]
}
