import { applyPositionOf } from '../../logic/apply-position.ts'
import { type CommandsData, sizeOf } from '../../logic/entry.ts'
import type { StampRange } from '../../logic/lineage/coverage.ts'
import { MAX_AWAITED } from '../../logic/lineage/unmerged.ts'
import type { Proposal } from '../../logic/messages.ts'
import type { State } from '../../logic/state.ts'
import { MERGE_VERSION, noVoterLacks } from '../../logic/versions.ts'
import type { Applier } from '../applier.ts'
import type { DriverContext } from '../context.ts'

/**
 * Maximum total size, in bytes, of the command batches that are resubmitted at a time. To preserve order, further
 * batches wait until these are applied.
 */
const CHUNK_BYTES = 1024 * 1024
/**
 * If a member has pruned older commands from its log, it waits for its peers to resubmit them. This is the timeout, in
 * multiples of `forwardTimeout`. The wait restarts whenever such a command arrives.
 */
const EARLIER_TRIES = 5

interface ResubmissionContext extends DriverContext {
  readonly applier: Applier
}

/**
 * Proposes the commands of an ended lineage to the current one, in order.
 *
 * Each batch of commands is applied once, however many members resubmit it. All members give the batch the same client
 * session and number (see `logic/lineage/unmerged.ts`), so the group recognizes the duplicates. If the group has
 * forgotten that session, it cannot recognize them, and the batch is dropped with a warning.
 */
export class Resubmission {
  readonly #context: ResubmissionContext
  #batches: CommandsData[] = []
  /**
   * Batches that have been proposed but are not yet known to be applied. They come before the batches that are still
   * queued.
   */
  readonly #awaited = new Map<string, CommandsData>()
  #triedAt: number | undefined
  /** Monotonic time at which the current leader became known. Undefined without a leader. */
  #leaderSince: number | undefined
  #onDone: (() => void)[] = []
  /**
   * The older commands of the ended lineage that this member is waiting for, if any. This member has pruned them from
   * its log, so other members must resubmit them. Its own, later commands must not overtake them.
   * - `ranges`: the numbers of the older commands, per client session;
   * - `missing`: how many of them have not arrived;
   * - `since`: the time of the last progress;
   * - `lookedAt`: the time of the last check.
   */
  #earlier: { readonly ranges: readonly StampRange[]; missing: number; since: number; lookedAt: number } | undefined

  constructor(context: ResubmissionContext) {
    this.#context = context
  }

  /** Number of command batches that are queued for resubmission, or resubmitted but not yet known to be applied. */
  get size(): number {
    return this.#awaited.size + this.#batches.length
  }

  /** Whether commands of an ended lineage are still being resubmitted, by this member or by others. */
  get isBusy(): boolean {
    return this.size > 0 || this.#earlier !== undefined
  }

  /**
   * Queues `proposals` for resubmission after this member has moved to another lineage.
   *
   * @param isNative returns whether the new lineage already contains a batch; such batches leave the queue
   * @param onDone called when all `proposals` have been applied or dropped
   * @param covered the commands that the ended lineage had applied; given if `proposals` may lack the earliest of them
   */
  enqueue(
    isNative: (data: CommandsData) => boolean,
    proposals: readonly CommandsData[],
    onDone: () => void,
    covered: readonly StampRange[] = [],
  ): void {
    const queued = [...this.#awaited.values(), ...this.#batches].filter((data) => !isNative(data))
    // Keep commands in their original order. The queued batches may be waiting for older commands that are still
    // missing. If `proposals` contains those commands, it goes ahead of the queued batches. This happens when an older
    // lineage's log is read from the store after the commands of a newer lineage were queued.
    const isOlder = this.#earlier !== undefined && fills(this.#earlier.ranges, proposals)
    this.#batches = isOlder ? proposals.concat(queued) : queued.concat(proposals)
    this.#awaited.clear()
    this.#triedAt = undefined
    this.#onDone.push(onDone)
    const ranges = [...before(this.#earlier?.ranges ?? [], isOlder ? proposals : []), ...before(covered, proposals)]
    this.#earlier = ranges.length === 0 ? undefined : { ranges, missing: Number.POSITIVE_INFINITY, since: 0, lookedAt: 0 }
    if (proposals.length > 0) this.#context.env.logger.info('resubmitting %d batches of commands from an ended lineage', proposals.length)
    if (!this.isBusy) this.#finish()
  }

  leaderChanged(hasLeader: boolean): void {
    this.#leaderSince = hasLeader ? this.#context.env.clock.monotonic() : undefined
    this.#triedAt = undefined
    this.tick()
  }

  /** Called when the member stops. Logs a warning if some batches have not been resubmitted successfully yet. */
  close(): void {
    if (this.size > 0)
      this.#context.env.logger.warn(
        'this member has stopped; %d batches of commands from an ended lineage may not have been applied',
        this.size,
      )
  }

  /** Called when a batch has been applied, or recognized as a duplicate. */
  applied(session: string, number: number): void {
    if (this.#awaited.size > 0 && this.#awaited.delete(keyOf(session, number)) && this.#awaited.size === 0) this.#proposeNext()
  }

  /**
   * Drops the command batches of an expired client session instead of resubmitting them. Without the session, the group
   * can no longer tell whether it has already applied them.
   */
  expired(session: string): void {
    if (this.size === 0) return
    const before = this.size
    for (const [key, data] of this.#awaited) if (data.session === session) this.#awaited.delete(key)
    this.#batches = this.#batches.filter((data) => data.session !== session)
    const lost = before - this.size
    if (lost > 0)
      this.#context.env.logger.warn(
        '%d batches of commands from an ended lineage are not resubmitted, since their client session %s has expired',
        lost,
        session,
      )
    if (lost > 0 && this.#awaited.size === 0) this.#proposeNext()
  }

  /**
   * Proposes the next batches of commands that are to be resubmitted from an ended lineage. If earlier batches were not
   * applied within `forwardTimeout`, proposes those again instead.
   */
  tick(): void {
    if (this.#leaderSince === undefined || !this.isBusy) return
    const { env, state } = this.#context
    if (state === undefined || !applyPositionOf(state).isCurrent) return
    const now = env.clock.monotonic()
    if (this.#awaitsEarlier(now)) return
    if (this.size === 0) return this.#finish()
    // After a new leader appears, wait up to `forwardTimeout` to learn the voters' protocol versions. Those versions
    // determine the format of the resubmitted batches. Each voter announces its version with its first heartbeat.
    if (now - this.#leaderSince < env.settings.forwardTimeout && !this.#votersKnowCallers()) return
    if (this.#triedAt !== undefined && now - this.#triedAt < env.settings.forwardTimeout) return
    if (this.#awaited.size === 0) this.#proposeNext()
    else this.#propose([...this.#awaited.values()])
  }

  /**
   * Whether this member should keep delaying the resubmission of its commands. Its log may no longer have some older
   * commands, which other members should resubmit first. That keeps the commands of each client session in order.
   */
  #awaitsEarlier(now: number): boolean {
    const earlier = this.#earlier
    if (earlier === undefined) return false
    const { settings, logger } = this.#context.env
    const missing = this.#context.applier.merger.coverage.countMissing(earlier.ranges)
    // Do not count a period without a leader as waiting time, because no member can resubmit commands then. Such a
    // period shows as a long gap between two calls of this method, so count at most one `forwardTimeout` of each gap.
    earlier.since += Math.max(0, now - earlier.lookedAt - settings.forwardTimeout)
    earlier.lookedAt = now
    if (missing < earlier.missing) Object.assign(earlier, { missing, since: now })
    if (missing > 0 && now - earlier.since < EARLIER_TRIES * settings.forwardTimeout) return true
    if (missing > 0)
      logger.warn(
        'up to %d commands of an ended lineage cannot be resubmitted, since no log holds them any more; see the "superseded" event',
        missing,
      )
    this.#earlier = undefined
    return false
  }

  /**
   * Whether all voters understand the `caller` field of a resubmitted batch of commands. That field holds the client
   * session and the number under which the batch was first submitted.
   */
  #votersKnowCallers(): boolean {
    const { state } = this.#context
    return state !== undefined && noVoterLacks(state as State, MERGE_VERSION)
  }

  #finish(): void {
    for (const done of this.#onDone.splice(0)) done()
  }

  #proposeNext(): void {
    if (this.#earlier !== undefined) return
    let bytes = 0
    let count = 0
    for (const data of this.#batches) {
      bytes += sizeOf(data)
      if (this.#awaited.size > 0 && (this.#awaited.size === MAX_AWAITED || bytes > CHUNK_BYTES)) break
      count++
      this.#awaited.set(keyOf(data.session, data.number), data)
    }
    this.#batches.splice(0, count)
    if (this.#awaited.size === 0) return this.#finish()
    if (this.#leaderSince !== undefined) this.#propose([...this.#awaited.values()])
  }

  #propose(batches: readonly CommandsData[]): void {
    const isKnown = this.#votersKnowCallers()
    this.#triedAt = this.#context.env.clock.monotonic()
    const begun = new Set<string>()
    const proposals: Proposal[] = []
    for (const batch of batches) {
      const { kind, session, number, lowWater, payloads } = batch
      const data: CommandsData = isKnown ? batch : { kind, session, number, lowWater, payloads }
      const first = begun.has(session) ? {} : ({ again: true } as const)
      if (!begun.has(session)) proposals.push({ id: 0, data: { kind: 'session-open', session }, ...first })
      begun.add(session)
      proposals.push({ id: 0, data, ...first })
    }
    this.#context.incarnation?.runner.propose(proposals)
  }
}

function keyOf(session: string, number: number): string {
  return `${session} ${number}`
}

/** Whether `batches` supply any of the commands in `ranges`, which are ranges of command numbers per client session. */
function fills(ranges: readonly StampRange[], batches: readonly CommandsData[]): boolean {
  const sizeOfAll = (all: readonly StampRange[]): number => all.reduce((sum, { from, to }) => sum + to - from + 1, 0)
  return sizeOfAll(before(ranges, batches)) < sizeOfAll(ranges)
}

/**
 * Trims `ranges` to the commands that come before those in `batches`. Each range holds command numbers of one client
 * session, and is cut off before that session's first command in `batches`. Ranges that become empty are dropped.
 */
function before(ranges: readonly StampRange[], batches: readonly CommandsData[]): StampRange[] {
  if (ranges.length === 0) return []
  const first = new Map<string, number>()
  for (const batch of batches) {
    const { session, number } = batch.caller ?? batch
    first.set(session, Math.min(number, first.get(session) ?? number))
  }
  const clipped = ranges.map((range) => ({ ...range, to: Math.min(range.to, (first.get(range.session) ?? Infinity) - 1) }))
  return clipped.filter(({ from, to }) => from <= to)
}
