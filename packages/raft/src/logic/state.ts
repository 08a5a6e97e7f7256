import type { PeerId, Prng } from '@mosaik/core'
import type { SessionOpenings } from './client-sessions.ts'
import { isVoter } from './configuration.ts'
import type { Role, Standing } from './effects.ts'
import type { Lineage } from './lineage/lineage.ts'
import type { EndedLineage, BootstrapState, Holdings, MergeState, RecoveryState } from './lineage/state.ts'
import type { Log } from './log.ts'
import type { VoteVerdict } from './messages.ts'
import type { CoreOptions } from './options.ts'
import type { EffectCollector } from './outbox.ts'
import type { Absence, Peer } from './peer.ts'
import type { SnapshotMeta } from './snapshot-meta.ts'
import type { Cursor, Index, MemberId, Term } from './types.ts'

/** What only a leader has. */
export interface Leadership {
  readonly since: number
  /** The no-op (or founding entry) that opened the term. */
  readonly start: Index
  /** Hands over: to whom, and when it gives up. */
  transfer: { readonly to: PeerId; readonly until: number; sent: boolean } | undefined
  heartbeatAt: number
  /** Sessions of which a proposal was refused, and which have not begun again. */
  readonly refusing: Set<string>
  /** Sessions that the log has opened; undefined until something is proposed. */
  openings?: SessionOpenings
  /** Roots that members have reported for a mark. */
  readonly reports: Map<PeerId, { readonly mark: Index; readonly root: string }>
  /** The newest mark whose root has been appended. */
  rooted?: Index
  /** When it last offered to hand over to a member that should decide without it. */
  offeredAt?: number
  /** Whether it has appended the entry at which stamps begin. */
  hasBegunStamps?: boolean
}

/** Where a write ends, until it is durable. */
export interface PendingWrite {
  readonly write: number
  last: Index
  /** When it was requested. */
  readonly at: number
}

/** The whole state of a core. Owned by one core; only the functions beside it change it, within a step. */
export interface State {
  /** Of these only the preference may change. */
  options: CoreOptions
  readonly prng: Prng
  readonly out: EffectCollector
  readonly log: Log
  /** Ticked ms. */
  now: number
  lineage: Lineage | undefined
  term: Term
  vote: MemberId | undefined
  role: Role
  leader: PeerId | undefined
  /** When a leader was last heard, or when this node last had reason to wait for one. */
  lastContactAt: number
  /** How long it waits this time. */
  randomizedElectionTimeout: number
  /** The connection to the leader broke: so many times this member may still stand without waiting for long. */
  fastElectionsLeft: number
  /** Durable up to here. */
  stored: Index
  readonly writes: PendingWrite[]
  /** Whether a hanging write has been reported. */
  isStoreStalled: boolean
  /** The newest write that has been asked for. */
  lastWrite: number
  commit: Index
  /** Handed to the machine. */
  applying: Index
  applied: Index
  leading: Leadership | undefined
  readonly votes: Map<PeerId, VoteVerdict>
  readonly peers: Map<PeerId, Peer>
  readonly absences: Map<PeerId, Absence>
  /** Whether `absences` has changed in a way that peers should learn. */
  mustSendAbsences: boolean
  vacancy: Vacancy | undefined
  readonly reads: ReadState
  /** The settled snapshot, which is the boundary of what may be pruned. */
  snapshot: SnapshotMeta | undefined
  /** Own snapshots under no root yet, oldest first. */
  readonly taken: SnapshotMeta[]
  /** The newest committed root. */
  rooted: { readonly mark: Index; readonly root: string } | undefined
  installing: SnapshotMeta | undefined
  lastMark: Index
  /** Of the newest own snapshot. */
  chunks: number
  divergenceCheck: DivergenceCheck | undefined
  bootstrap: BootstrapState
  recovery: RecoveryState
  merge: MergeState
  /** Undefined until the driver has reported it. */
  holdings: Holdings | undefined
  /** The history has committed its end, and this member still has all of it. */
  ended: EndedLineage | undefined
  /** Leaving: since when. */
  closing: number | undefined
  /** Whether the leader has confirmed that this member may leave. */
  isReleased: boolean
  /** Messages that were dropped: of another life, or of somebody who claims to lead and does not. */
  ignored: number
  /** Nothing is done any more, and why. */
  halted: string | undefined
  /** As of the last tick: how long ago each bond was alive. */
  heard: ReadonlyMap<PeerId, number> | undefined
  /** Nothing happens, and all have agreed that bonds speak for members. */
  isQuiescent: boolean
  /** What this node says of itself has changed. */
  mustSendHello: boolean
  /** A step has changed what followers should have. */
  mustReplicate: boolean
}

export function standingOf(s: State): Standing {
  if (isVoter(s.log.configuration, s.options.me)) return 'voter'
  return s.options.preference === 'observer' ? 'observer' : 'learner'
}

export function committedCursor(s: State): Cursor {
  return { index: s.commit, term: s.log.termAt(s.commit) ?? 0 }
}

/** Whether this member and the bonded peers for which `holds` is true satisfy the `quorum` option. Observers do not count. */
export function hasQuorumOf({ options, peers }: State, holds: (peer: Peer) => boolean): boolean {
  if (options.quorum === 1) return true
  let count = options.preference === 'observer' ? 0 : 1
  for (const peer of peers.values()) if (peer.mayVote && holds(peer)) count++
  return count >= options.quorum
}

/** Whether this bonded peer is the very voter that the configuration names. */
export function isVoterPeer(s: State, peer: Peer): boolean {
  return isVoter(s.log.configuration, peer.id)
}

/** The voters as they were before recent removals. Every member tracks this, since any of them may be the next leader. */
export interface Vacancy {
  /** Number of voters to restore: odd, and at least three. */
  readonly places: number
  /** Places that were held by durable voters. */
  readonly disks: number
  /** Time left, ms. Counted in real time, since ticked time slows down in an idle group. */
  left: number
}

/** Two members have found that their logs differ below a committed index: now every voter says what it has. */
export interface DivergenceCheck {
  readonly index: Index
  readonly at: number
  /** The running hash at `index`, by voter. */
  readonly hashes: Map<PeerId, number>
}

/** Reads of other members that share a round. */
export interface RemoteRead {
  readonly peerId: PeerId
  readonly ticket: number
}

/** One question to a majority: do I still lead? All reads that waited when it was asked share it (th. 6.4). */
interface ReadRound {
  readonly number: number
  readonly index: Index
  readonly local: readonly number[]
  readonly remote: readonly RemoteRead[]
}

/** Where strong reads stand: `waiting` → (`round` here, or `asked` of the leader) → `positioned` → applied: ready. */
export interface ReadState {
  waiting: number[]
  waitingRemote: RemoteRead[]
  round: ReadRound | undefined
  rounds: number
  asked: { readonly ticket: number; readonly ids: readonly number[]; readonly until: number } | undefined
  tickets: number
  positioned: { readonly id: number; readonly index: Index }[]
}

export function initialReadState(): ReadState {
  return { waiting: [], waitingRemote: [], round: undefined, rounds: 0, asked: undefined, tickets: 0, positioned: [] }
}
