/** How the groups of a node describe their state. `raft` builds the list, and readiness, the metrics and the reports read it. */
import type { GroupId, PeerId, UniqueId } from '../id/types.ts'

/** How short of room a volume is. See {@link DISK}. */
export type DiskUse = 0 | 1 | 2 | 3

/**
 * The steps of {@link DiskUse}. Each includes the measures of those before it.
 * - `short`: the node warns, and its groups take snapshots early to shorten their logs.
 * - `full`: collections refuse writes that add data.
 * - `exhausted`: the next snapshot may not fit, so collections also refuse overwrites, which lengthen the log.
 */
export const DISK = { short: 1, full: 2, exhausted: 3 } as const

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

export interface UnreadyGroup {
  readonly id: GroupId
  /** A sentence that names the group and says why it is not ready. */
  readonly reason: string
  /**
   * True if the group waits for replicas that do not have it open, or was opened on a ready node and may not start beside a store
   * with another key. It then does not keep the node from being ready.
   */
  readonly isExcused?: boolean
  /** @internal True in the `memberGrace` before `isExcused`. The group then takes no node out of service that has been ready. */
  readonly isExcusedSoon?: boolean
  /** Set if the group has failed on this node. */
  readonly error?: Error
}

/** A change of leader or lineage that a member on this node has observed. */
export interface GroupTransition {
  /**
   * The kind of change:
   * - `elected`: a leader was elected.
   * - `founded`: this member has started a new lineage, which does not continue an earlier one.
   * - `recovered`: the group lost its majority, and this member continues the log in a new (child) lineage.
   * - `merged`: two lineages have merged, and this member has left its own for the surviving one.
   */
  readonly type: 'elected' | 'founded' | 'recovered' | 'merged'
  readonly group: GroupId
  /** The group's name in `JoinOptions`. */
  readonly name: string | undefined
  /** The id of the member's lineage. For a `merged` transition, this is the lineage that the member has left. */
  readonly lineage: UniqueId
  /** The new leader. Like `term`, it is set only for `elected`. */
  readonly leader?: PeerId
  readonly term?: number
}

/** Returns the open groups that neither serve nor are merely full. */
export function unreadyAmong(groups: readonly ListedGroup[]): UnreadyGroup[] {
  return groups.flatMap((group) => {
    if (group.role === 'stored' || group.state === 'serving' || group.state === 'full') return []
    const { id, error, isExcused, isExcusedSoon } = group
    return {
      id,
      reason: sentenceOf(group),
      ...(error && { error }),
      ...(isExcused && { isExcused }),
      ...(isExcusedSoon && { isExcusedSoon }),
    }
  })
}

/** Returns a group's reason, after its title. */
export function sentenceOf({ title, reason, hasEnded }: OpenGroup): string {
  return hasEnded === true ? `${title} has failed on this node: ${reason}` : `${title}: ${reason}`
}
