import type { PeerId } from '@mosaik/core'
import type { MemoryUse } from './logic/membership/voter-selection.ts'

/** What a node's groups know of its memory limit, so that they choose voters with room. */
export interface NodeMemory {
  /** In bytes. Undefined for a node without collections. */
  readonly limit: number | undefined
  readonly use: MemoryUse
}

interface Items {
  readonly count: number
  items(): Iterable<readonly [key: Uint8Array, value: Uint8Array]>
}

interface Situation {
  /** Whether a majority of the voters keeps its log on disk. */
  readonly isOnDisks: boolean
  readonly isChild: boolean
  /** Whether this member is connected to a member of another lineage, or has recently heard of one. */
  readonly seesOtherLineage: boolean
  /** Whether this member or a connected one has a disk. */
  readonly hasDisk: boolean
  /** This member's options. */
  readonly replicas: number | undefined
  readonly existing: boolean
}

/**
 * The part of a group with which a collection keeps time. A new leader may need to bring the state up to date before it
 * serves calls, using what the other members know outside the log.
 *
 * Internal: shared by Mosaik's packages; programs should not need it.
 *
 * @category Internal
 */
export interface GroupLeadership<Command> {
  /**
   * Called when this member becomes the leader of a log that has earlier terms. If it returns true, the calls and
   * strong reads of all members wait until `open`, or until the term ends.
   */
  onElected: (() => boolean) | undefined
  /** Whether this member leads, and calls wait for `open`. */
  readonly isClosed: boolean
  /**
   * Appends a command ahead of the waiting calls. The command or its fallback must fit the group's level. Only the state
   * shows whether it has been applied.
   */
  append(command: Command): void
  open(): void
  /** In ms. */
  readonly heartbeatInterval: number
  /** Returns the ms since a majority of the voters and `quorum` members were last known to be alive, or `Infinity`. Stalls count. */
  quorumSilence(): number
  /** @internal Describes this member and its lineage. */
  situation(): Situation
  /** A connected voter that has reached its memory limit. */
  readonly fullVoter: PeerId | undefined
  /** Called before each of a new member's first commands is sent, once it has caught up. If it throws, the call rejects. */
  onFirstSend?(command: Command): void
  /** Returns the response to a node outside the group that has its key and tickets. It must read the state at once. */
  onQuestion?(question: Uint8Array): Promise<Items>
  /** Sends a note outside the log. It may be lost, and releases up to 0.5 ignore it. */
  send(peer: PeerId, note: Uint8Array): void
  /** Called with each note, whose bytes are valid only during the call. Throws `ERR_PROTOCOL` if it is malformed. */
  onNote: ((peer: PeerId, note: Uint8Array) => void) | undefined
}
