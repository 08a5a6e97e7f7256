import type { Caller } from './entry.ts'
import { hasMergeName } from './lineage/unmerged.ts'
import type { Log } from './log.ts'
import { SequenceMap } from './sequence-map.ts'
import { type CacheContent, FIRST_TRIM, type SessionCache } from './session-trimming.ts'
import type { Index } from './types.ts'

/** Maximum number of client sessions in a group. Opening one more evicts the least recently used session. */
export const MAX_SESSIONS = 4_096
/**
 * Maximum number of cached command results per client session. A session with more results is evicted. The value equals
 * the number of calls that one member may have pending.
 */
export const MAX_SESSION_OUTCOMES = 65_536
/**
 * Maximum number of command results that are cached across all client sessions. Exceeding it evicts the least recently
 * used session.
 */
export const MAX_OUTCOMES: number = 4 * MAX_SESSION_OUTCOMES

/** Memory of an outcome without its replies, in bytes. */
const OUTCOME_BYTES = 128
/** Number of outcomes without data that are not worth a log entry to discard. */
const FEW_OUTCOMES = 64

/** The result of applying a batch: its log index and the reply to each command. */
export interface BatchOutcome {
  readonly index: Index
  readonly replies: readonly unknown[]
}

/**
 * The result of checking a batch of commands for duplicates. It tells the state machine what to do with the batch:
 * - `new`: apply it.
 * - `unknown`: skip it, because its session is not open.
 * - an object: skip it, because it was applied before. `outcome` is the cached result, unless that has been discarded.
 */
export type Admission = 'new' | 'unknown' | { readonly outcome: BatchOutcome | undefined }

interface ClientSession {
  lastUsed: Index
  /**
   * The low-water mark: the client has received the replies to all its batches of commands with a number below this
   * one.
   */
  lowWater: number
  /** The cached result of each applied batch of commands, keyed by the sequence number of the batch's first command. */
  readonly outcomes: SequenceMap<BatchOutcome>
}

/** A client session as it is stored in a snapshot. */
export interface StoredSession {
  readonly session: string
  readonly lastUsed: Index
  readonly lowWater: number
  readonly outcomes: readonly { readonly number: number; readonly outcome: BatchOutcome }[]
}

/**
 * The client session table, which ensures that each command is applied at most once (Raft thesis, 6.3). The table is
 * part of the replicated state: only log entries change it, so it is the same on every member.
 *
 * Batches of commands may arrive out of order, so remembering a session's highest sequence number is not enough. The
 * table detects a duplicate by looking up its exact sequence number.
 */
export class ClientSessions {
  readonly #sessions = new Map<string, ClientSession>()
  #outcomes = 0
  #evictedUpTo: Index = 0

  /** No session that was opened or used after this index has been evicted. */
  get evictedUpTo(): Index {
    return this.#evictedUpTo
  }

  get size(): number {
    return this.#sessions.size
  }

  /**
   * Opens a session, unless it is open already. Returns the name of the session that was evicted to make room, if any.
   */
  open(session: string, index: Index): string | undefined {
    if (this.#sessions.has(session)) return undefined
    this.#sessions.set(session, { lastUsed: index, lowWater: 0, outcomes: new SequenceMap() })
    return this.#sessions.size > MAX_SESSIONS ? this.#forgetSilent() : undefined
  }

  expire(session: string): void {
    this.#outcomes -= this.#sessions.get(session)?.outcomes.size ?? 0
    this.#sessions.delete(session)
  }

  admit(session: string, number: number): Admission {
    const found = this.#sessions.get(session)
    if (found === undefined) return 'unknown'
    const outcome = found.outcomes.get(number)
    return outcome === undefined && number >= found.lowWater ? 'new' : { outcome }
  }

  /**
   * Caches the outcome of a batch of commands that has just been applied, so that a retry of the batch gets the same
   * result. `lowWater` says that the client no longer needs the outcomes of batches with lower numbers.
   *
   * If too many outcomes are now cached, one client session is evicted, and its name is returned.
   */
  settle(session: string, number: number, lowWater: number, outcome: BatchOutcome): string | undefined {
    const found = this.#sessions.get(session)
    if (found === undefined) return undefined
    const { outcomes } = found
    found.lastUsed = outcome.index
    outcomes.set(number, outcome)
    this.#outcomes++
    if (lowWater > found.lowWater) {
      const before = outcomes.size
      outcomes.deleteBelow(lowWater)
      this.#outcomes -= before - outcomes.size
      found.lowWater = lowWater
    }
    if (outcomes.size > MAX_SESSION_OUTCOMES) {
      this.#evict(session, found.lastUsed)
      return session
    }
    return this.#outcomes > MAX_OUTCOMES ? this.#forgetSilent() : undefined
  }

  /**
   * Returns true if a batch of commands has already been applied. The batch is identified by the session and number
   * that its client gave it.
   *
   * The batch may have been applied in either of two ways, and this method checks the records of both:
   * - It came directly from the client. It is then recorded under the client's session.
   * - A member resubmitted it after two lineages merged. It is then recorded under a separate session,
   *   `proxySessionOf(session)`.
   */
  hasHad({ session, number }: Caller): boolean {
    return [session, proxySessionOf(session)].some((name) => {
      const admission = this.admit(name, number)
      return admission !== 'new' && admission !== 'unknown'
    })
  }

  /**
   * Records that a batch of commands has been applied after it was resubmitted in a merge. Several members may resubmit
   * the same batch, and this record makes the later copies count as duplicates. The batch is identified by the client
   * session and sequence number under which it was first submitted.
   *
   * Returns the names of any sessions that were evicted to make room for this record.
   */
  count({ session, number, lowWater }: Caller, index: Index): (string | undefined)[] {
    const proxy = proxySessionOf(session)
    return [this.open(proxy, index), this.settle(proxy, number, lowWater, { index, replies: [] })]
  }

  /** Describes each session for a `SessionTrimmer`. `sizeOf` returns the bytes of data in a reply. */
  *caches(sizeOf: (reply: unknown) => number): Generator<SessionCache> {
    for (const [session, found] of this.#sessions)
      yield { session, lastUsed: found.lastUsed, measure: () => contentOf(session, found, sizeOf) }
  }

  #forgetSilent(): string | undefined {
    let silent: string | undefined
    let least = Number.POSITIVE_INFINITY
    for (const [name, { lastUsed }] of this.#sessions) if (lastUsed < least) [silent, least] = [name, lastUsed]
    if (silent !== undefined) this.#evict(silent, least)
    return silent
  }

  #evict(session: string, lastUsed: Index): void {
    this.#evictedUpTo = Math.max(this.#evictedUpTo, lastUsed)
    this.expire(session)
  }

  /** Returns all sessions for a snapshot, sorted so that every member produces the same list. */
  store(): StoredSession[] {
    return [...this.#sessions]
      .map(([session, { lastUsed, lowWater, outcomes }]) => ({
        session,
        lastUsed,
        lowWater,
        outcomes: outcomes.keys().map((number) => ({ number, outcome: outcomes.get(number) as BatchOutcome })),
      }))
      .sort((a, b) => (a.session < b.session ? -1 : 1))
  }

  restore(stored: readonly StoredSession[], evictedUpTo: Index = 0): void {
    this.#evictedUpTo = evictedUpTo
    this.#sessions.clear()
    this.#outcomes = 0
    for (const { session, lastUsed, lowWater, outcomes } of stored) {
      const cache = new SequenceMap<BatchOutcome>()
      for (const { number, outcome } of outcomes) cache.set(number, outcome)
      this.#sessions.set(session, { lastUsed, lowWater, outcomes: cache })
      this.#outcomes += outcomes.length
    }
  }
}

function contentOf(session: string, { lowWater, outcomes }: ClientSession, sizeOf: (reply: unknown) => number): CacheContent {
  const numbers = outcomes.keys()
  const count = 1 + numbers.findLastIndex((number) => number < FIRST_TRIM)
  let data = 0
  for (const { replies } of outcomes.values()) for (const reply of replies) data += sizeOf(reply)
  const isOfMerge = session.startsWith(proxySessionOf('')) || hasMergeName({ session })
  // Without a low-water mark, a member that returns may still resubmit earlier batches.
  const isTrimmable = count > 0 && (lowWater > 0 || !isOfMerge)
  const number = Math.max(FIRST_TRIM, 1 + (numbers.at(-1) ?? 0))
  return {
    bytes: data === 0 && count <= FEW_OUTCOMES ? 0 : data + count * OUTCOME_BYTES,
    trim: isTrimmable ? { kind: 'commands', session, number, lowWater: 1 + (numbers[count - 1] as number), payloads: [] } : undefined,
    isOfMerge,
  }
}

/**
 * Returns the name of a client session's proxy: a second session that the group keeps in order to detect duplicates
 * after a merge.
 *
 * After two lineages merge, members resubmit the command batches of the absorbed lineage. The proxy records which of
 * the client's resubmitted batches have been applied. A second copy of such a batch is then recognized as a duplicate.
 *
 * The client's own session cannot hold this record. The group may have evicted that session, and reopening it would let
 * its old commands be applied again.
 */
function proxySessionOf(session: string): string {
  return `~${session}`
}

/**
 * Maximum number of client sessions that `SessionOpenings` tracks (16 times `MAX_SESSIONS`). When one more is added,
 * the oldest is forgotten.
 */
const MAX_OPENINGS = 65_536

/**
 * Remembers the log index at which each client session was opened, so that a leader does not open the same session
 * twice.
 *
 * A session lets the group recognize commands that it has already applied. If a session ended and was then opened
 * again, delayed copies of its commands would look new, and would be applied a second time.
 */
export class SessionOpenings {
  readonly #indexes = new Map<string, Index>()

  /** Finds the sessions that were already opened, by reading the `session-open` entries that are still in `log`. */
  constructor(log: Log) {
    for (let index = log.first; index <= log.lastIndex; index++) {
      const data = log.spanAt(index)?.data
      if (data?.kind === 'session-open') this.add(data.session, index)
    }
  }

  of(session: string): Index | undefined {
    return this.#indexes.get(session)
  }

  add(session: string, index: Index): void {
    if (this.#indexes.has(session)) return
    this.#indexes.set(session, index)
    if (this.#indexes.size <= MAX_OPENINGS) return
    for (const oldest of this.#indexes.keys()) return void this.#indexes.delete(oldest)
  }
}
