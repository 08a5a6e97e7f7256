import type { Duration } from '@mosaik/core'
import type { CollectionDetails } from '@mosaik/core/internal'
import type { HandleContext } from '../host/handle.ts'
import type { LocalCopy } from '../host/local-copy.ts'
import type { CollectionCommand, KindMachine, MachineOptions } from '../machine/types.ts'
import type { CollectionOptions } from '../types/collection.ts'
import type { KindFormat } from './format.ts'
import type { KindRemote } from './remote.ts'

/**
 * Why a collection in a database has a replica on this node, from the weakest reason to the strongest: no reason,
 * the metrics of its size, metrics that alerts read, a duty of the leader, work that is in progress, and an open handle.
 */
export const NEED = { none: 0, size: 1, alerts: 2, duty: 3, work: 4, handle: 5 } as const

/** All that the rest of the package knows about one kind of collection. */
export interface Kind<State = unknown, Settings = unknown> {
  /**
   * The shape of a definition's second argument, which holds schemas or codecs. It is either one type, or an object with
   * these names. The order of the names must never change.
   */
  readonly types: 'single' | readonly string[]
  /** Names of the definition's options that only this kind has. */
  readonly optionNames: readonly string[]
  /** The word for this kind in the metric `mosaik.collections.<word>.size`. */
  readonly metricName: string
  /**
   * The measured heap of a nearly empty collection in a database, KiB. It includes the collection's share of the last snapshot,
   * but no handle.
   */
  readonly emptyKib: number
  /** The `preferredLevel` of the kind's machine. A database prefers the highest among all kinds. */
  readonly preferredLevel?: number
  /** How the command line reads and writes the stored items. Undefined if a backup does not save the kind. */
  readonly format: KindFormat | undefined
  /** Undefined if the kind needs a copy. */
  readonly remote?: KindRemote<State>
  /** The highest `leaseTimeout` that a handle may have. Default 1 h. */
  readonly maxLeaseTimeout?: Duration
  /** Whether the leader must open a gate before the collection grants anything. See `driveGate`. */
  readonly hasGate?: boolean

  machine(options: MachineOptions & { readonly capacity: number | undefined }, types: never): KindMachine<State>
  reader(context: HandleContext<State>): object
  /** Checks the options that only this kind has, and returns them for `writer`. Throws `ERR_INVALID_OPTION`. */
  settings?(options: CollectionOptions | undefined): Settings
  writer(context: HandleContext<State>, settings: Settings): object
  /**
   * Starts the background work of a replica that does not depend on its handles, such as its metrics. That work must end when
   * `replica.signal` aborts.
   */
  driver?(replica: LocalCopy<State>): void
  /** Describes the state for operators, with lists of at most `limit` items. */
  details?(state: State, limit: number): CollectionDetails

  /** Returns the capacity that is part of the collection's address in a database. Throws if the definition cannot be in one. */
  addressCapacity?(name: string, types: readonly unknown[], options: CollectionOptions & { capacity?: number }): number | undefined
  /** Returns the `NEED` of a collection in a database that has no handle on this node. Without this method, it is `size`. */
  need?(state: State): number
  /** Whether `need` can reach `duty`, so that the replica may have to run without a handle and without metrics. */
  readonly hasDuties?: boolean
  /**
   * Starts the work that every member does for a collection of a database, even if the collection has no replica on that member.
   * `root` is the database's replica.
   */
  withoutReplica?(root: LocalCopy<unknown>, state: State, submit: (command: CollectionCommand) => Promise<unknown>): void
}
