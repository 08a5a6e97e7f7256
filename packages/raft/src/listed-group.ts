/** The items of a node's list of groups. `group-list.ts` builds them. */
import type { GroupId } from '@mosaik/core'
import type { DiskUse } from './logic/disk-use.ts'

/**
 * The state of a group on one node:
 * - `loading`: it opens its store, or catches up.
 * - `waiting`: it has no leader, or something else keeps it from catching up.
 * - `serving`: it completes calls.
 * - `full`: it serves, but refuses writes that add data.
 * - `failed`: it has stopped after an error, waits to reopen its store, or has a damaged state that it has not replaced yet.
 * - `unopened`: its store lies in the data directory, and nothing has opened it.
 */
export type ListedState = 'loading' | 'waiting' | 'serving' | 'full' | 'failed' | 'unopened'

/** Where a group keeps the state of its machine. With `none`, it only elects a leader. */
export type MachinePlace = 'none' | 'memory' | 'disk'

export interface GroupCondition {
  readonly state: ListedState
  /** See `UnreadyGroup`. */
  readonly isExcused?: boolean
  readonly isExcusedSoon?: boolean
  /** Why the state is not `serving`. It does not name the group. Only the first line is free of the program's data, unless `hasEnded`. */
  readonly reason?: string
  /** Set if waiting for the group is futile. */
  readonly error?: Error
  /** Whether the group has failed for good. `reason` is then the message of `error`. */
  readonly hasEnded?: boolean
  /** Whether it has failed in a way that a new process could overcome. Unset for a member that only has a damaged state, and keeps running. */
  readonly needsRestart?: boolean
}

export interface GroupIdentity {
  readonly name: string | undefined
  readonly kind: string
  /** The group's name in log lines, such as `database shop`. */
  readonly title: string
  readonly machine: MachinePlace
}

export interface OpenGroup extends GroupIdentity, GroupCondition {
  readonly id: GroupId
  readonly role: 'member' | 'client'
  /** How short of room the volume of a member's store is. */
  readonly diskUse?: DiskUse
}

/** A store without a manifest has no `title`, `name` or `machine`. */
export interface StoredGroup extends Pick<GroupIdentity, 'name' | 'kind'> {
  /** Undefined if the store's path has only a part of it. */
  readonly id: GroupId | undefined
  readonly role: 'stored'
  readonly state: 'unopened'
  readonly reason: string
  readonly title: string | undefined
  readonly machine: MachinePlace | undefined
  /** The `name` of the group's state machine, if it has one. */
  readonly machineName?: string
  readonly directory: string
}

export type ListedGroup = OpenGroup | StoredGroup
