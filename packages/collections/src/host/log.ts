import { type CanonicalValue, type Clock, type GroupId, MosaikError, type PeerId, sleep, type WatchSource } from '@mosaik/core'
import type { CallOptions, Group, LineageId } from '@mosaik/raft'
import type { ProcedureRouter } from '@mosaik/raft/internal'
import type { CollectionCommand, CollectionReply } from '../machine/types.ts'
import type { CollectionGroup, Version } from '../types/collection.ts'

/** Pause before `retryTransient` makes its next attempt, ms. */
const RETRY_MS = 100

/** Resolves when a command has been applied, with its log index and the state machine's reply. */
export type Execution = Promise<{ readonly index: number; readonly reply: CollectionReply }>

/** What a member knows of its Raft group, and may do as its leader. Commands and reads go through the log instead. */
export type MemberGroup = CollectionGroup & Pick<Group<CollectionCommand, unknown, unknown, CollectionReply>, 'leadership' | 'quorum'>

/** What a client holds of one collection: a copy, or an excerpt (see `KindRemote`). */
export interface LocalPart {
  /** Whether the copy or the excerpt has arrived. */
  readonly isOnline: boolean
  /** Whether the state is the whole collection. */
  readonly hasCopy: boolean
  /** The `ERR_FULL` that reads throw, if the copy was dropped. */
  readonly dropped: Error | undefined
  /** Throws `ERR_OFFLINE` while the copy has not arrived, and `ERR_FULL` if it was dropped. */
  assertCopy(): void
  /** See `LocalCopy.arrival`. */
  arrival(): () => boolean
  /** Whether the state is current for this key. */
  holds(key: string): boolean
  /** Makes the state hold a key, from before the next strong read until the returned function is called. */
  follow(key: string): () => void
  /** Like `follow`, but only keeps the last entry that has arrived. It sends nothing until the client moves to another replica. */
  keep(key: string): () => void
  /** Has the replica call `KindRemote.answer`, after a strong read. */
  ask(question: CanonicalValue, options: CallOptions | undefined): Promise<CanonicalValue>
}

/** What only the log of a client has. */
export interface ClientSide {
  readonly view: CollectionGroup
  /** The member that serves this client now. */
  readonly replica: PeerId | undefined
  /** The lineage of the changes that are being applied. The log's `lineage` follows at the end of their frame. */
  readonly feedLineage: LineageId | undefined
  /** See `GroupClient.isReader`. */
  readonly isReader: boolean
  /** See `GroupClient.setbacks`. */
  readonly setbacks: number
  /** The error that has ended the client, or that of a dropped copy. */
  readonly error: Error | undefined
  /** Whether the replicas refuse writes that add data. */
  readonly isFull: boolean
  readonly hasCopies: boolean
  /** Whether a copy that handlers may read is dropped, so that this client takes no work. A change wakes every collection. */
  readonly lacksCopy: boolean
  /** An estimate of the replicated time, ms. */
  readonly now: number
  /** Whether the collections that the client has opened at its start have arrived, and no copy is dropped. */
  readonly isReady: boolean
  /** Returns a function that says whether the copies that are open now have arrived. */
  arrival(): () => boolean
  /** Asks the replica to send changes without a delay, because a write waits for its turn. */
  hurry(): void
  /** Counts a call that has timed out before it could be sent. */
  countFailure(call: 'command' | 'query', error: MosaikError): void
  open(slot: object, wantsCopy: boolean): LocalPart
  release(slot: object): void
  /** Resolves with the replica's `list()`, after a strong read. */
  list(options: CallOptions | undefined): Promise<CanonicalValue>
  /** Resolves with the replica's `MemoryBudget.roomOf`. */
  room(slot: object, maxBytes: number, options: CallOptions): Promise<CanonicalValue>
}

/**
 * The replicated log behind a standalone collection or a database. It is all that collections need from Raft. The log
 * applies committed commands to the state machine with which it was opened, and then changes `wakeups`.
 */
export interface CollectionLog {
  readonly id: GroupId
  /** Undefined if this node is not a member of the group. It then has none of the leader's duties. */
  readonly group: MemberGroup | undefined
  readonly client?: ClientSide

  readonly lineage: LineageId | undefined
  readonly term: number
  /** The group's *level*: a version number for the set of commands that all members can apply. See `Group.level`. */
  readonly level: number
  /** Index of the last entry that the state machine has applied. */
  readonly applied: number
  /** Index of the last entry that is known to be committed. */
  readonly committed: number
  /** Returns whether the state machine includes `version`, may include it later, or never will. */
  compare(version: Version): 'reached' | 'ahead' | 'never'

  readonly leader: PeerId | undefined
  /** Whether commands can reach a leader. */
  readonly isOnline: boolean
  /** Whether a strong read has succeeded since the log came online, so that the state is not an old one. */
  readonly isCaughtUp: boolean
  /**
   * Whether this member's state may lack writes from before it joined. That ends for good with its first completed command or strong
   * read, or with `allowReads`. Always false on a client, which tracks each copy by itself.
   */
  readonly isEarly: boolean
  /**
   * Whether this member's state has gone back, after a disk error or because it joins again, and still lacks writes that it had
   * before. A command or strong read that completes ends that too. Always false on a client.
   */
  readonly isRebuilding: boolean
  /** Ends `isEarly` and `isRebuilding`. */
  allowReads(): void
  /** What the log waits for while it is offline, for error messages. */
  readonly missing: string | undefined
  /**
   * Changes after each batch of applied entries, and when the leader, the lineage, `isCaughtUp`, `isEarly` or `isRebuilding`
   * changes. It closes with the error that ends the log.
   */
  readonly wakeups: WatchSource<number>

  /** Appends a command, which is applied exactly once and in the order of the calls. Rejects like `Group.execute`. */
  execute(command: CollectionCommand, options?: CallOptions): Execution
  /**
   * A strong read: resolves when the state machine includes every write that was acknowledged before the call. A client also waits
   * until `hasArrived` says that it holds the collections that the caller will read.
   */
  read(options?: CallOptions, hasArrived?: () => boolean): Promise<unknown>
  /**
   * Calls `send` once: before the next command, read or `gather`, and at the latest when the calls of this event-loop iteration
   * leave. A caller can thus collect writes into one command, without a delay and without changing their order.
   */
  gather(send: () => void): void
  /** Calls the function of `gather` now, if it is still due. */
  sendGathered(): void
  readonly route: ProcedureRouter
  close(): Promise<void>
}

/** Implements `CollectionLog.gather`. */
export abstract class GatheringLog {
  #gathered: (() => void) | undefined

  gather(send: () => void): void {
    this.sendGathered()
    this.#gathered = send
    this.beforeFlush(this.sendGathered)
  }

  readonly sendGathered = (): void => {
    const send = this.#gathered
    this.#gathered = undefined
    send?.()
  }

  /** Runs `task` just before the calls of this event-loop iteration leave. A later task replaces it. */
  protected abstract beforeFlush(task: () => void): void
}

/** Whether a call has failed for a reason that may pass, such as a missing leader or a lost lease. */
export function isTransient(error: unknown): error is MosaikError {
  return MosaikError.is(error) && ['ERR_OFFLINE', 'ERR_UNKNOWN', 'ERR_SUPERSEDED', 'ERR_LEASE_LOST', 'ERR_STORAGE'].includes(error.code)
}

/**
 * Repeats `attempt` while it fails with a transient error, and rejects with any other error. The reason of `ended` never counts
 * as transient, whatever its code. Once `signal` has aborted, rejects with its reason instead of making another attempt.
 */
export async function retryTransient<T>(clock: Clock, attempt: () => Promise<T>, signal: AbortSignal, ended: AbortSignal): Promise<T> {
  for (;;) {
    try {
      return await attempt()
    } catch (error) {
      if (!isTransient(error) || error === ended.reason) throw error
    }
    await sleep(clock, RETRY_MS, { signal })
  }
}
