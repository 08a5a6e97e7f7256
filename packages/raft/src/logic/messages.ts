import type { PeerId } from '@mosaik/core'
import type { Configuration } from './configuration.ts'
import type { Entry, ProposedData, RunData, Span } from './entry.ts'
import type { LineageSummary, Lineage, LineageFacts } from './lineage/lineage.ts'
import type { Preference } from './options.ts'
import type { SnapshotMeta } from './snapshot-meta.ts'
import type { Cursor, Index, LineageId, MemberId, Term } from './types.ts'

/** What every message says of its sender. Who that is, the bond knows. */
export interface Envelope {
  /** The sender's history; undefined while it has none. */
  readonly lineage: LineageId | undefined
  readonly term: Term
  /** The sender's life. A message of another life than the bond's is dropped. */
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
  | FetchRequest
  | FetchResponse

/** What members tell each other of themselves, when a bond comes up and when it changes. */
export interface HelloMessage {
  readonly type: 'hello'
  readonly preference: Preference
  readonly durable: boolean
  /** Where the lineage comes from. */
  readonly origin: LineageFacts | undefined
  readonly last: Cursor
  readonly committed: Cursor
  /** Whether a leader is known, which means that the lineage has its quorum. */
  readonly led: boolean
  /** The newest voters known, so that who is founding or recovering knows whom it waits for. */
  readonly configuration: Configuration
}

/** Asked of voters only. `pre` asks whether it would be granted, and changes nothing (th. 9.6). */
export interface VoteRequest {
  readonly type: 'vote'
  readonly pre: boolean
  /** The term that is stood for. */
  readonly campaign: Term
  readonly last: Cursor
  /** The leader itself asked for this election, so who hears it still may grant (th. 3.10). */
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
  /** What stands right before the first entry. */
  readonly previous: Cursor
  readonly entries: readonly Span[]
  readonly commit: Index
  /** Kind of the entry that follows `entries`, when this version does not know it. Only the codec sets it. */
  readonly unknown?: number
}

/** `hint` undefined: everything up to `index` is as the leader has it, durably. Otherwise `previous` (at `index`) did not match. */
export interface AppendResponse {
  readonly type: 'append-answer'
  readonly index: Index
  /** The last own position that may still match: try there. */
  readonly hint: Cursor | undefined
}

export interface HeartbeatRequest {
  readonly type: 'heartbeat'
  /** Not beyond what the receiver is known to have. */
  readonly commit: Index
  /** Of the read index (th. 6.4): echoed by the answer. */
  readonly round: number
  /** Whether an answer is wanted: not when this only carries news of a commit. */
  readonly answer: boolean
  /** The running hash of the leader's log at `commit`. */
  readonly hash: number | undefined
  /** False from a leader that has stepped down: do not wait for it. */
  readonly leading: boolean
  /** Everybody has everything: from the answer on, a living bond counts as a heartbeat. */
  readonly idle: boolean
}

export interface HeartbeatResponse {
  readonly type: 'heartbeat-answer'
  readonly round: number
  /** Agreed. */
  readonly idle: boolean
}

/** A follower asks for a position to read at, for all its waiting reads at once. */
export interface ReadRequest {
  readonly type: 'read'
  readonly ticket: number
}

export interface ReadResponse {
  readonly type: 'read-answer'
  readonly ticket: number
  /** Undefined: not the leader (any more). */
  readonly index: Index | undefined
}

/** Proposals of a member on their way to the leader. */
export interface ForwardRequest {
  readonly type: 'forward'
  readonly proposals: readonly Proposal[]
}

export interface Proposal {
  /** Identifies the proposal in the leader's answer. The commands of a run have consecutive ids, starting with this one. */
  readonly id: number
  readonly data: ProposedData | RunData
  /**
   * From here on its member sends again whatever of this session waits, in order. After a leader has refused a proposal it refuses all
   * later ones of the same session until this comes: what was on its way behind it must not overtake it.
   */
  readonly again?: true
}

export interface ForwardResponse {
  readonly type: 'forward-answer'
  readonly accepted: readonly { readonly id: number; readonly index: Index }[]
  readonly refused: readonly number[]
}

/** A member asks the leader to hand over. */
export interface TransferRequest {
  readonly type: 'transfer'
  readonly to: PeerId | undefined
}

/** Stand for election at once: you have everything. */
export interface TimeoutNow {
  readonly type: 'timeout-now'
}

/** What you need next is no longer in my log: install this. */
export interface SnapshotOffer {
  readonly type: 'snapshot-offer'
  readonly snapshot: SnapshotMeta
  /** In answer to a *fetch*: it comes from a survivor, who need not lead. */
  readonly fetched?: boolean
}

/** The root of my snapshot at a mark. */
export interface SnapshotReport {
  readonly type: 'snapshot-report'
  readonly mark: Index
  readonly root: string
}

/** To all members. First with `isLeaving`: remove me from the voters, and do not promote me. Then without: goodbye. */
export interface DepartureMessage {
  readonly type: 'departure'
  readonly isLeaving: boolean
}

/** From the leader to a member that is leaving: it need not wait any longer. Since version 3. */
export interface DepartureResponse {
  readonly type: 'departure-answer'
}

/** The voters that the sender knows to be absent. Since version 3. */
export interface AbsencesMessage {
  readonly type: 'absences'
  readonly voters: readonly AbsenceReport[]
}

export interface AbsenceReport extends MemberId {
  /** Time since the last contact that the sender knows of, ms. */
  readonly silence: number
  /** Whether there is proof that this incarnation will not return. */
  readonly isForGood: boolean
}

/** May I found a lineage with you in it? With `parent`, a child of it: a recovery. */
export interface BootstrapRequest {
  readonly type: 'founding'
  readonly lineageToBe: LineageId
  readonly parent: LineageId | undefined
  readonly last: Cursor
  /** The operator of the sender has said that missing voters will not return. */
  readonly forced?: boolean
}

export interface BootstrapResponse {
  readonly type: 'founding-answer'
  readonly lineageToBe: LineageId
  readonly granted: boolean
  readonly last: Cursor
  readonly committed: Cursor
}

/** Who recovers a lineage without a leader asks a survivor for what that one has and it has not. */
export interface FetchRequest {
  readonly type: 'fetch'
  /** The last entry that may be common. */
  readonly previous: Cursor
}

/** No entries and another `previous`: try there. No entries and the same: that is all. */
export interface FetchResponse {
  readonly type: 'fetched'
  readonly previous: Cursor
  readonly entries: readonly Entry[]
}

/** The running hash of my log at a committed index; `answer`: tell me yours. */
export interface AuditMessage {
  readonly type: 'audit'
  readonly index: Index
  readonly hash: number
  readonly answer: boolean
}

/** How members of the first release say that they met another history. Not answered: their rules can lose what one of the two holds. */
export interface MeetMessage {
  readonly type: 'meet'
  readonly other: LineageId
  readonly facts: LineageFacts
}

/** `free`: it could take the other history in, or yield to it. `takes`: it is bound to take it in. `busy`: it is bound otherwise. `yields`: it has ended. */
export type Stance = 'free' | 'takes' | 'busy' | 'yields'

/** From the leader of one history to that of another one; followers carry it where the two have no bond. */
export interface MergeMessage {
  readonly type: 'merge'
  /** The history that is spoken to. */
  readonly to: LineageId
  /** The history that speaks, as it is now. */
  readonly claim: LineageSummary
  readonly stance: Stance
  /** Names the sender's present period. */
  readonly round: number
  /** The newest round of the other side that has arrived; 0: none. */
  readonly echo: number
  /** How many members have carried it. */
  readonly hops: number
}

/** A follower tells its leader that it is bonded with a member of another history. */
export interface SightingMessage {
  readonly type: 'sighting'
  readonly other: LineageId
}

/** From a member of an ended history to a living one: offer me your state. From a follower to its leader: somebody needs a snapshot. */
export interface StateRequest {
  readonly type: 'state-request'
}

/** From a living history to a member of an ended one: install this, and go on here. */
export interface StateOffer {
  readonly type: 'state-offer'
  /** The history that offers it, after those that it continues. */
  readonly line: readonly Lineage[]
  /** Where each term began in its log, until now. */
  readonly terms: readonly Cursor[]
  readonly snapshot: SnapshotMeta
}
