import type { Clock, CloseReason, GroupId, LocalProcesses, Logger, NetworkId, PeerId, Prng } from '@mosaik/core'
import type { Bonds, GroupLabel, GroupTransport } from '../bond/types.ts'
import type { GroupKey } from '../group-key.ts'
import type { Core } from '../logic/core.ts'
import type { RestoredState } from '../logic/effects.ts'
import type { Holdings } from '../logic/lineage/state.ts'
import type { Preference } from '../logic/options.ts'
import type { State } from '../logic/state.ts'
import type { GroupSettings } from '../options.ts'
import type { LogStore } from '../storage/types.ts'
import type { GroupTransition } from '../types.ts'
import type { BackgroundQueue } from './background-queue.ts'
import type { LogWriter } from './log-writer.ts'
import type { MachineHost } from './machine-host.ts'
import type { Runner } from './runner.ts'
import type { GroupMetrics } from './status/metrics.ts'
import type { MemberView } from './status/view.ts'
import type { Ticker } from './ticker.ts'

/** The identity, settings and services of one member. They do not change while the member runs. */
export interface MemberEnvironment {
  readonly me: PeerId
  readonly networkId: NetworkId
  readonly groupId: GroupId
  readonly key: GroupKey
  readonly label: GroupLabel
  /** The group's name in log lines and errors, such as `collection invoices`. */
  readonly title: string
  readonly settings: GroupSettings
  readonly clock: Clock
  /**
   * Schedules a task to run after the application has made its calls in this event-loop iteration, and before the
   * groups process their Raft events.
   */
  readonly afterCalls: (task: () => void) => void
  /** Runs a task later in this event-loop iteration, after the links have sent the pending frames. */
  readonly afterSends: (task: () => void) => void
  readonly prng: Prng
  /** Logger that prefixes every line with `title`. */
  readonly logger: Logger
  readonly bonds: Bonds
  /** Detects that the process of a member on the same machine has exited. Undefined if the endpoint cannot do that. */
  readonly processes: LocalProcesses | undefined
  /** Returns true while the node is still making its first attempt to reach a bootstrap node. */
  readonly isBootstrapping: () => boolean
  readonly ticker: Ticker
  /** Queue for long-running work, shared by all groups of the node. */
  readonly background: BackgroundQueue
  readonly store: LogStore
  readonly host: MachineHost
  readonly metrics: GroupMetrics
  /**
   * If this node has left the group and joined it again, resolves when the earlier member has stopped. Otherwise
   * undefined.
   */
  readonly after: Promise<void> | undefined
  readonly onTransition: (transition: GroupTransition) => void
  /** Called once, when the member is closed or fails. */
  readonly onEnd: () => void
}

/**
 * One incarnation of a member: a Raft core with its log writer, bonds and timers. A member that loses entries that it
 * has acknowledged, or that moves to another lineage, continues as a new incarnation with a new id.
 */
export interface Incarnation {
  readonly id: string
  readonly core: Core
  readonly runner: Runner
  readonly writer: LogWriter
  readonly membership: GroupTransport
  /** Bonded peers that have announced that they still have writes from another lineage to merge into this lineage. */
  readonly handingOver: ReadonlySet<PeerId>
  /**
   * Advances the Raft core's clock. The member calls this twice per heartbeat interval; an idle core skips most ticks.
   * `heard` maps each bonded peer to the ms since its last contact.
   */
  tick(now: number, heard: ReadonlyMap<PeerId, number>): void
  /** Schedules an extra tick in `ms`, replacing any extra tick that is already scheduled. */
  tickIn(ms: number): void
  /** Whether the group is idle and its bonds are healthy, so that this member can tick rarely. */
  canQuiesce(heard: ReadonlyMap<PeerId, number>): boolean
  /**
   * Reports which state from other lineages this member could contribute to a merge (`holdings`), and whether it still
   * has such writes to add to this lineage (`isHandingOver`). The Raft core and the peers are notified only of changes.
   */
  report(holdings: Holdings, isHandingOver: boolean): void
  /** Raises this member's preference for voting and leading. */
  prefer(preference: Preference): void
  /**
   * Sends a snapshot request or response directly to a peer, without involving the Raft core. Returns false if the
   * frame was dropped.
   */
  sendFrame(peer: PeerId, bytes: Uint8Array): boolean
  /**
   * Starts to leave the group. With `force`, the member announces its departure at once, without first handing over
   * leadership or state.
   */
  close(force: boolean): void
  /** Ends this incarnation immediately. Its store keeps everything that was written. */
  stop(reason?: CloseReason): Promise<void>
}

/**
 * The state and operations that all components of one member share. `GroupMember` implements it and passes itself to
 * each component. A component that calls other components lists them in an interface that extends this one.
 */
export interface DriverContext {
  readonly env: MemberEnvironment
  readonly view: MemberView
  /** The current incarnation. Undefined until the store is open, and between two incarnations. */
  readonly incarnation: Incarnation | undefined
  /** The Raft state of the current incarnation, if there is one. */
  readonly state: Readonly<State> | undefined
  /**
   * How willing this member is to vote and lead. If the group was joined several times with different preferences, the
   * most willing one applies.
   */
  readonly preference: Preference
  /** The error with which this member was closed or failed. Undefined while it runs. */
  readonly ended: Error | undefined
  /**
   * Whether this member holds writes from another lineage that its current lineage may lack. New commands and strong
   * reads wait until those writes have been added, so that they cannot overtake the older writes.
   */
  readonly isHandingOver: boolean
  /** Describes, for error messages, why this member cannot complete calls now. */
  missing(): string
  /** Returns a random id for an incarnation or a client session. */
  newId(): string
  /** Resumes regular ticks if this member is quiescent. */
  wake(): void
  /** Reports to the current incarnation what this member could contribute to a merge; see `Incarnation.report`. */
  reportHoldings(): void
  /** Called when the state that this member had in the former `lineages` has been merged into the current lineage. */
  onMerged(lineages: readonly string[]): void
  /** Starts an incarnation, from `restored` or with an empty log. */
  startIncarnation(id: string, restored: RestoredState | undefined): void
  /**
   * Ends the current incarnation, and resolves when all its committed entries are applied. Pending calls wait for the
   * next incarnation.
   */
  stopIncarnation(reason: CloseReason): Promise<void>
  /**
   * Restarts this member as a new incarnation with an empty log. This is needed when entries that it acknowledged are
   * lost or no longer valid. `isSound` is true if the member's state still matches its log.
   */
  rejoin(reason: CloseReason, isSound: boolean): void
  /** Stops this member with `error`. The node's other groups continue. */
  fail(error: Error): void
}
