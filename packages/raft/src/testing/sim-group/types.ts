import type { Duration, Endpoint, PeerId } from '@mosaik/core'
import type { SimDisk, SimEndpointOptions, SimWorld, SimWorldOptions, Trace } from '@mosaik/core/testing'
import type { Discovery, DiscoveryOptions } from '@mosaik/discovery'
import type { DiskStateMachine } from '../../disk-machine.ts'
import type { AnyMachine } from '../../driver/machine/guarded-machine.ts'
import type { LogStore } from '../../storage/types.ts'
import type { Group, GroupEvent, Groups, JoinOptions, Machine } from '../../types.ts'

/** A user's state machine in memory, of any type. */
export type SimMachine = AnyMachine

/** A user's state machine on disk, of any type. */
export type SimDiskMachine = DiskStateMachine<unknown, unknown, unknown, unknown>

/** A state machine that the test helpers accept. */
export type AnySimMachine = SimMachine | SimDiskMachine

/** The handle of a group that replicates state machines of this type. */
export type SimHandle<M> =
  M extends Machine<infer Command, infer Query, infer Result, infer Reply> ? Group<Command, Query, Result, Reply> : never

/**
 * A member's kind of store. `memory` is lost with the process. `durable` is a `fileLog` on the member's simulated disk.
 * To use your own store, pass a function that creates it; the function is called at each start of the member.
 */
export type SimStorage = 'memory' | 'durable' | ((place: SimPlace) => LogStore)

/** The simulated resources from which a member's store can be built. */
export interface SimPlace {
  readonly name: string
  /** The member's endpoint. Pass its `clock` to `disk.mount`. */
  readonly endpoint: Endpoint
  /** The member's disk, which survives restarts. */
  readonly disk: SimDisk
}

/** The options with which a member joins. Omitted ones are taken from the options of the whole group. */
export interface SimMemberOptions<M extends AnySimMachine> extends Omit<Partial<JoinOptions>, 'storage'> {
  /** Creates the state machine. Called at each start of each member. */
  readonly machine?: () => M
  /** Default `memory`, or `durable` for a state machine on disk. */
  readonly storage?: SimStorage
  /** Discovery options. By default a member bootstraps from all running members, and announces itself every 2 s. */
  readonly discovery?: DiscoveryOptions
  /**
   * Options of the member's simulated host: clock skew, address, key and so on. Used only at the member's first start.
   */
  readonly endpoint?: SimEndpointOptions
}

/**
 * Options of `simGroup`. `consensus` defaults to `'fast'`, and `latency` to 1 to 5 ms. For a state machine on disk, `replicas`
 * defaults to `members`, or to 3 if that is 0.
 */
export interface SimGroupOptions<M extends AnySimMachine> extends SimWorldOptions, SimMemberOptions<M> {
  readonly machine: () => M
  /** Number of members that may vote and lead. Default 3. With 0, the group starts when members are added. */
  readonly members?: number
  /** Number of observers. Default 0. */
  readonly observers?: number
}

/**
 * A member of a simulated group. The member may be restarted, and its properties always refer to its latest process.
 * Read them again after a restart: a handle that was obtained earlier, such as `group`, stops working.
 */
export interface SimMember<M extends AnySimMachine> {
  /** The member's name in the trace: `n1`, `n2` and so on. */
  readonly name: string
  readonly id: PeerId
  /** `gone` means that the member has crashed or left. */
  readonly state: 'running' | 'paused' | 'gone'
  readonly group: SimHandle<M>
  readonly machine: M
  /** The group's events that have been collected since the member's latest start. */
  readonly events: readonly GroupEvent[]
  readonly endpoint: Endpoint
  readonly discovery: Discovery
  readonly groups: Groups
  readonly disk: SimDisk
}

/** One member or several. */
export type SimMembers<M extends AnySimMachine> = SimMember<M> | readonly SimMember<M>[]

export interface SettledOptions {
  /**
   * Number of voters that the group must have to count as settled.
   *
   * The default is the number of members that may vote, capped at `maxVoters`. An even result above two is rounded down
   * to an odd number: 4 such members make 3 voters, but 2 make 2.
   */
  readonly voters?: number
  /** Timeout in virtual time. Default 60 s. */
  readonly within?: Duration
}

/**
 * A group that runs in virtual time. Time passes only while one of these methods is awaited, so pass the promises of
 * the group's handles to `run`. The methods may also be called inside `run`. The same seed and program always produce the
 * same execution.
 */
export interface SimGroup<M extends AnySimMachine> extends AsyncDisposable {
  /** All members that were ever added, in that order. */
  readonly members: readonly SimMember<M>[]
  /** The members that are not paused, crashed or gone. */
  readonly running: readonly SimMember<M>[]
  /** Virtual ms since the start. */
  readonly now: number
  /**
   * The trace of the simulation. `trace.hash` is the same for the same seed and program; `trace.lines()` returns the
   * latest messages.
   */
  readonly trace: Trace
  /**
   * The underlying network simulator. Use it to inject further faults: slow and lossy paths, broken connections and
   * clock changes.
   */
  readonly world: SimWorld

  /**
   * Advances time until `work` settles. Rejects with `ERR_TIMEOUT` after `within` (default 10 minutes of virtual time).
   */
  run<T>(work: Promise<T> | (() => Promise<T>), options?: { readonly within?: Duration }): Promise<T>
  /** Advances virtual time by `duration`. */
  pass(duration: Duration): Promise<void>
  /**
   * Advances time until `holds` returns true. `what` describes the condition for the error message. Rejects if the
   * condition is still false after `within` (default 60 s).
   */
  until(holds: () => boolean, what: string, within?: Duration): Promise<void>
  /** Advances time until all `members` (default: all running ones) follow the same leader, and returns that leader. */
  leader(members?: readonly SimMember<M>[]): Promise<SimMember<M>>
  /**
   * Advances time until `members` (default: all running ones) are settled, and returns their leader. The members are
   * settled when all of these hold:
   * - They are in one lineage.
   * - They agree on a leader, which is one of them.
   * - The expected number of them are voters.
   * - Each has applied every committed entry, including one from the leader's term.
   *
   * Rejects with an `ERR_TIMEOUT` that says what is missing. Rejects at once if the group has failed on a member.
   */
  settled(members?: readonly SimMember<M>[], options?: SettledOptions): Promise<SimMember<M>>
  /**
   * Like `settled`, and then checks that all states have identical bytes. Rejects with the name of a member that
   * differs. State machines on disk are compared by their digests.
   */
  converged(members?: readonly SimMember<M>[], options?: SettledOptions): Promise<SimMember<M>>

  /**
   * Adds a member, or an observer with `preference: 'observer'`. It may not have found the other members yet when this
   * resolves.
   */
  add(options?: SimMemberOptions<M>): Promise<SimMember<M>>
  /**
   * Makes a member leave gracefully and stop. It can be restarted. Rejects with `ERR_INVALID_OPTION` if the member is
   * not running.
   */
  leave(member: SimMember<M>): Promise<void>
  /**
   * Kills a member as `SIGKILL` would: its host closes its connections, and its calls never settle. Its disk keeps
   * everything that it wrote.
   */
  crash(member: SimMember<M>): void
  /** Crashes a member and cuts its power, so its peers hear nothing, and its disk keeps only some of the writes that were not synced. */
  cutPower(member: SimMember<M>): void
  /**
   * Restarts a member with the same key and disk, and a new state machine. A member that is still running or paused is
   * crashed first. With `wiped`, its disk is emptied.
   */
  restart(member: SimMember<M>, options?: SimMemberOptions<M> & { readonly wiped?: boolean }): Promise<SimMember<M>>
  /** Pauses a member as `SIGSTOP` would: its incoming messages and timers wait until `resume`. */
  pause(member: SimMember<M>): void
  resume(member: SimMember<M>): void
  /**
   * Cuts the network between `members` and `others` (default: all others). With `oneWay`, only messages from `members`
   * are dropped. Returns a function that heals this partition.
   */
  partition(members: SimMembers<M>, others?: SimMembers<M>, options?: { readonly oneWay?: boolean }): () => void
  /** Heals all partitions. */
  heal(): void
}
