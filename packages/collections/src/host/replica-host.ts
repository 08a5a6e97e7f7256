/** What a replica needs from its host, and what both need from a database. */
import type { Endpoint } from '@mosaik/core'
import type { CallOptions } from '@mosaik/raft'
import type { TimeView } from '../machine/time/timekeeper.ts'
import type { CollectionCommand, CollectionMachine, Refusal } from '../machine/types.ts'
import type { CollectionGroup } from '../types/collection.ts'
import type { CollectionLog, Execution } from './log.ts'
import type { MemoryBudget } from './memory-budget.ts'

/** Leases that one command renews. `prepareRenewal` returns the function that confirms a renewal, unless the lease needs none. */
export type RenewalBatch = Set<{ readonly id: string; prepareRenewal(): (() => void) | undefined }>

/** The place of one collection in a database. It outlasts a drop of the collection. See `Slot`. */
export interface ReplicaSlot {
  readonly exists: boolean
  readonly serial: number
  readonly changedAt: number
}

/** What a host must know about the collections of a database. */
export interface HostedSlots {
  /** The timers of all collections. */
  readonly timers: TimeView
  /** Whether a restore keeps consumers waiting. */
  isHeld(): boolean
  /** Returns the refusal for a slot whose collection exists with another kind or capacity. */
  mismatchOf(slot: ReplicaSlot): Refusal | undefined
  /** Returns the state machine of each collection that exists. */
  machines(): Iterable<CollectionMachine<unknown>>
  /** Whether a command would create a collection that counts towards the memory limit. */
  creates(command: CollectionCommand): boolean
  /** Returns the command that the log gets for a command of a replica. */
  route(command: CollectionCommand): CollectionCommand
}

/** The part of `Host` that replicas use. */
export interface ReplicaHost {
  readonly endpoint: Endpoint
  readonly log: CollectionLog
  readonly group: CollectionGroup
  /** Aborts with the error that has ended the log. */
  readonly signal: AbortSignal
  /** The memory of all collections of this node. */
  readonly memory: MemoryBudget
  /** Undefined for a standalone collection. */
  readonly slots: HostedSlots | undefined
  /** See `TickDriver`. */
  readonly ticks: { readonly now: number; saveTime(): Promise<void> | undefined; timersStarted(): Promise<void> | undefined } | undefined
  /** Whether the latest wakeup has brought another lineage, and whether it has brought a lower index. */
  readonly hasMoved: boolean
  readonly isRewound: boolean
  /** Whether the log has started, gone back or changed its lineage since it was last caught up. It may then pass through old states. */
  readonly isReplaying: boolean
  /** Throws `ERR_FULL` if the command would grow a collection while this node or a voter is full. */
  assertRoom(command: CollectionCommand): void
  submit(command: CollectionCommand, options?: CallOptions): Execution
  /** Returns the batch that a lease with this timeout in ms joins. */
  renewalBatchOf(timeout: number): RenewalBatch
}
