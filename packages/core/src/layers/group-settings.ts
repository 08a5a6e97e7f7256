/** The settings of a group that a node's report quotes. `raft` exports them. */
import type { Duration } from '../time/duration.ts'

/**
 * Consensus settings. They are hashed into the group's id, so nodes with different settings end up in different groups.
 * All members must therefore pass exactly the same options: even omitting an option produces a different id than setting
 * it to its default.
 *
 * The exceptions are `forwardTimeout` and `queryTimeout`, which may differ between members.
 */
export interface ConsensusOptions {
  /** `fast` shortens the defaults of the timings below, for tests and local networks. */
  preset?: 'fast'
  /** Interval between heartbeats of two members. Default 500 ms. */
  heartbeatInterval?: Duration
  /**
   * Maximum random amount of time by which a heartbeat is sent early. Default 150 ms. Must not exceed
   * `heartbeatInterval`.
   */
  heartbeatJitter?: Duration
  /**
   * A bond (the connection between two members) is closed after this many heartbeat intervals without a response.
   * Default 10.
   */
  maxMissedHeartbeats?: number
  /** Time without contact with a leader after which a voter starts an election. Default 2 s. */
  electionTimeout?: Duration
  /** Maximum random time added to each election timeout. Default 500 ms. */
  electionJitter?: Duration
  /** How long a new member looks for an existing group before it starts one itself. Default 3 s. */
  bootstrapDelay?: Duration
  /** Timeout of each attempt to forward a command to the leader. Default 2 s. */
  forwardTimeout?: Duration
  /** Timeout of each attempt to confirm a strong query with the leader. Default 2 s. */
  queryTimeout?: Duration
  /** Maximum number of voters. Further members replicate as learners. Default 5, or `replicas` if that is more. */
  maxVoters?: number
  /**
   * Which members may vote. Default `any`.
   *
   * With `durable`, only members with a durable store can vote, lead or start the group. All other members are
   * observers. Every successful write is then on disk. In return, the group makes no progress while its durable members
   * are unavailable.
   *
   * This option is part of the group's id. Writing `any` explicitly produces a different id than omitting the option, so
   * all members must write it the same way.
   */
  voters?: 'any' | 'durable'
  /** Number of members that must be connected before the group starts. Default 1. */
  minMembers?: number
  /**
   * How long an unresponsive voter stays in the configuration. Default 3 × `heartbeatInterval` × `maxMissedHeartbeats`.
   */
  memberGrace?: Duration
  /**
   * How long a group that has lost its majority waits for the missing voters, before it continues without them. Default
   * 30 s.
   *
   * This applies only to voters that keep their log in memory. The group waits indefinitely for voters with a log on
   * disk.
   */
  recoveryTimeout?: Duration | 'never'
}

/** Settings for members that catch up from a snapshot. */
export interface SyncOptions {
  /** Maximum number of state items in one chunk of a snapshot. Default 2 000. */
  fetchBatchSize?: number
  /** How long an outdated snapshot stays available after it was last requested. Default 10 s. */
  snapshotTtl?: Duration
  /** A member abandons fetching a snapshot if no part of it arrives for this long. Default 15 s. */
  snapshotRequestTimeout?: Duration
  /** Timeout of the request for one chunk, after which another member is asked. Default 5 s. */
  fetchTimeout?: Duration
}
