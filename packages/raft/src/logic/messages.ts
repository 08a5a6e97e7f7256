import type { PeerId } from '@mosaik/core'
import type { Configuration } from './configuration.ts'
import type { Entry, ProposedData, RunData, Span } from './entry.ts'
import type { LineageSummary, Lineage, LineageFacts } from './lineage/lineage.ts'
import type { Preference } from './options.ts'
import type { SnapshotMeta } from './snapshot-meta.ts'
import type { Cursor, Index, LineageId, MemberId, Term } from './types.ts'

/** The fields that every message carries about its sender. The sender's peer id is known from the bond. */
export interface Envelope {
  /** The sender's lineage, or undefined if it has none yet. */
  readonly lineage: LineageId | undefined
  readonly term: Term
  /**
   * The sender's incarnation. The message is dropped if this differs from the incarnation that established the bond.
   */
  readonly incarnation: string
}

export type Message = Envelope & MessageBody

export type MessageBody =
  | HelloMessage
  | VoteRequest
  | VoteResponse
  | AppendRequest
  | AppendResponse
  | HeartbeatRequest
  | HeartbeatResponse
  | ReadRequest
  | ReadResponse
  | ForwardRequest
  | ForwardResponse
  | TransferRequest
  | TimeoutNow
  | SnapshotOffer
  | SnapshotReport
  | DepartureMessage
  | DepartureResponse
  | AbsencesMessage
  | BootstrapRequest
  | BootstrapResponse
  | AuditMessage
  | MeetMessage
  | MergeMessage
  | SightingMessage
  | StateRequest
  | StateOffer
  | EntriesRequest
  | EntriesResponse

/** A member's description of itself, sent when a bond is established and whenever the description changes. */
export interface HelloMessage {
  readonly type: 'hello'
  readonly preference: Preference
  readonly durable: boolean
  /** The sender's lineage with its origin, or undefined if it has none yet. */
  readonly origin: LineageFacts | undefined
  readonly last: Cursor
  readonly committed: Cursor
  /** Whether the sender knows a leader, and its lineage has not ended. */
  readonly led: boolean
  /**
   * The latest configuration that the sender knows. It tells a bootstrapping or recovering member which voters to wait
   * for.
   */
  readonly configuration: Configuration
}

/** Raft's RequestVote, sent only to voters. With `pre` it is a pre-vote, which changes no state (Raft thesis, 9.6). */
export interface VoteRequest {
  readonly type: 'vote'
  readonly pre: boolean
  /** The term in which the sender wants to be elected. */
  readonly campaign: Term
  readonly last: Cursor
  /**
   * Whether the leader requested this election. Voters may then grant it even though they have a live leader (Raft
   * thesis, 3.10).
   */
  readonly transfer: boolean
}

export type VoteVerdict = 'granted' | 'denied' | 'abstained'

export interface VoteResponse {
  readonly type: 'vote-answer'
  readonly pre: boolean
  readonly campaign: Term
  readonly verdict: VoteVerdict
}

export interface AppendRequest {
  readonly type: 'append'
  /** Position of the entry just before `entries`. */
  readonly previous: Cursor
  readonly entries: readonly Span[]
  readonly commit: Index
  /** Kind of the entry that follows `entries`, when this version does not know it. Only the codec sets it. */
  readonly unknown?: number
}

/**
 * The response to an append. Without `hint`, the follower's log matches the leader's up to `index` and is durable. With
 * `hint`, the follower rejected the append whose previous entry was at `index`.
 */
export interface AppendResponse {
  readonly type: 'append-answer'
  readonly index: Index
  /** The last position in the follower's log that may still match, from which the leader should retry. */
  readonly hint: Cursor | undefined
}

export interface HeartbeatRequest {
  readonly type: 'heartbeat'
  /** The leader's commit index, capped at the receiver's match index. */
  readonly commit: Index
  /** Number of the pending ReadIndex round, or 0 (Raft thesis, 6.4). The response echoes it. */
  readonly round: number
  /** Whether the follower should respond. False if the heartbeat only announces a new commit index. */
  readonly answer: boolean
  /** The running hash of the leader's log at `commit`. */
  readonly hash: number | undefined
  /** False if the sender has stepped down, so that followers stop waiting for it. */
  readonly leading: boolean
  /** Proposes quiescence: all followers are up to date, so activity on the bond can replace heartbeats. */
  readonly idle: boolean
}

export interface HeartbeatResponse {
  readonly type: 'heartbeat-answer'
  readonly round: number
  /** Whether the follower agrees to become quiescent. */
  readonly idle: boolean
}

/** A follower's request for a read index. One request serves all of its waiting reads. */
export interface ReadRequest {
  readonly type: 'read'
  readonly ticket: number
}

export interface ReadResponse {
  readonly type: 'read-answer'
  readonly ticket: number
  /** The read index, or undefined if the sender is not the leader or has too many reads waiting. */
  readonly index: Index | undefined
}

/** Proposals that a member forwards to the leader. */
export interface ForwardRequest {
  readonly type: 'forward'
  readonly proposals: readonly Proposal[]
}

export interface Proposal {
  /**
   * Identifies the proposal in the leader's response. The commands of a run have consecutive ids, starting with this
   * one.
   */
  readonly id: number
  readonly data: ProposedData | RunData
  /**
   * Marks the start of a retransmission: from this proposal on, the member resends all pending proposals of the session
   * in order. After refusing a proposal, the leader refuses the session's later ones until it sees this flag, so that
   * they cannot overtake the refused one.
   */
  readonly again?: true
}

export interface ForwardResponse {
  readonly type: 'forward-answer'
  readonly accepted: readonly { readonly id: number; readonly index: Index }[]
  readonly refused: readonly number[]
}

/** Asks the leader to transfer leadership. */
export interface TransferRequest {
  readonly type: 'transfer'
  readonly to: PeerId | undefined
}

/** Tells the target of a leadership transfer, which now has the whole log, to start an election at once. */
export interface TimeoutNow {
  readonly type: 'timeout-now'
}

/** Tells a member to install a snapshot, because the sender has pruned the entries that the member needs next. */
export interface SnapshotOffer {
  readonly type: 'snapshot-offer'
  readonly snapshot: SnapshotMeta
  /** Whether the offer responds to a `fetch` request, in which case the sender need not be the leader. */
  readonly fetched?: boolean
}

/** Reports to the leader the root hash of the sender's snapshot at index `mark`. */
export interface SnapshotReport {
  readonly type: 'snapshot-report'
  readonly mark: Index
  readonly root: string
}

/**
 * Sent to all peers by a member that leaves. With `isLeaving`, it asks to be removed from the voters and not to be
 * promoted. Without, it is the final goodbye.
 */
export interface DepartureMessage {
  readonly type: 'departure'
  readonly isLeaving: boolean
}

/** The leader's permission for a leaving member to go. Since protocol version 3. */
export interface DepartureResponse {
  readonly type: 'departure-answer'
}

/** Lists the voters that the sender knows to be absent. Since protocol version 3. */
export interface AbsencesMessage {
  readonly type: 'absences'
  readonly voters: readonly AbsenceReport[]
}

export interface AbsenceReport extends MemberId {
  /** Milliseconds since the voter's last contact that the sender knows of. */
  readonly silence: number
  /** Whether there is proof that this incarnation will not return. */
  readonly isForGood: boolean
}

/** Asks a peer for consent to create a lineage. With `parent`, the new lineage is a child that recovers the parent. */
export interface BootstrapRequest {
  readonly type: 'founding'
  readonly lineageToBe: LineageId
  readonly parent: LineageId | undefined
  readonly last: Cursor
  /** Whether an operator has declared that the missing voters will not return. */
  readonly forced?: boolean
}

export interface BootstrapResponse {
  readonly type: 'founding-answer'
  readonly lineageToBe: LineageId
  readonly granted: boolean
  readonly last: Cursor
  readonly committed: Cursor
}

/** Asks a peer for the log entries that the sender lacks, while their lineage has no leader. */
export interface EntriesRequest {
  readonly type: 'fetch'
  /** The last entry that the two logs may have in common. */
  readonly previous: Cursor
}

/**
 * The response to a `fetch` request. If `entries` is empty, a changed `previous` is the position from which to retry,
 * and an unchanged one means that there are no more entries.
 */
export interface EntriesResponse {
  readonly type: 'fetched'
  readonly previous: Cursor
  readonly entries: readonly Entry[]
}

/**
 * The sender's running log hash at a committed index, for a divergence check. With `answer`, the receiver replies with
 * its own hash.
 */
export interface AuditMessage {
  readonly type: 'audit'
  readonly index: Index
  readonly hash: number
  readonly answer: boolean
}

/** The merge request of protocol version 1. It is ignored, because that version's merge rules can lose data. */
export interface MeetMessage {
  readonly type: 'meet'
  readonly other: LineageId
  readonly facts: LineageFacts
}

/**
 * A lineage's position in a merge negotiation:
 * - `free`: it could absorb the other lineage, or yield to it.
 * - `takes`: it is bound to absorb the other lineage.
 * - `busy`: it cannot merge with the other lineage now.
 * - `yields`: it has ended in favour of the other lineage.
 */
export type Stance = 'free' | 'takes' | 'busy' | 'yields'

/** Negotiates a merge between the leaders of two lineages. Followers relay it if the leaders have no bond. */
export interface MergeMessage {
  readonly type: 'merge'
  /** The lineage to which the message is addressed. */
  readonly to: LineageId
  /** The current summary of the sender's lineage. */
  readonly claim: LineageSummary
  readonly stance: Stance
  /** Random id of the sender's current merge period. */
  readonly round: number
  /** The latest `round` received from the other lineage, or 0. */
  readonly echo: number
  /** Number of times that the message has been relayed. */
  readonly hops: number
}

/** A follower's report to its leader that it is bonded with a member of another lineage. */
export interface SightingMessage {
  readonly type: 'sighting'
  readonly other: LineageId
}

/**
 * Asks a member of a live lineage for a `state-offer`. Sent by a follower to its own leader, it asks the leader to
 * trigger a snapshot.
 */
export interface StateRequest {
  readonly type: 'state-request'
}

/** Offers a live lineage's snapshot to a member of another lineage, which can install it and join. */
export interface StateOffer {
  readonly type: 'state-offer'
  /** The offering lineage's ancestors, oldest first, followed by the lineage itself. */
  readonly line: readonly Lineage[]
  /** The first entry of each term in the offering lineage's log, up to the current term. */
  readonly terms: readonly Cursor[]
  readonly snapshot: SnapshotMeta
}
