import { shortId, sleep } from '@mosaik/core'
import { laggingPeers, leavesForkBehind, leavesLastCopy, leavesVoteBehind, peersBehind } from '../../logic/membership/departure.ts'
import type { State } from '../../logic/state.ts'
import type { CallLanes } from '../calls/call-lanes.ts'
import type { PendingReads } from '../calls/pending-reads.ts'
import type { DriverContext } from '../context.ts'
import type { LineageMigration } from '../lineage/migration.ts'
import type { StateKeeper } from '../state/state-keeper.ts'

/** Default timeout of `close()`, ms. */
const DEFAULT_TIMEOUT_MS = 5_000
/**
 * The last part of the close timeout, which a member reserves for handing over its leadership and state, in ms. At most
 * half of the timeout is reserved.
 *
 * A closing member spends the time before that waiting for unfinished merges of lineages. For example, with a timeout
 * of 5 s, it waits at most 3 s and then starts the handover.
 */
const HANDOVER_MS = 2_000
const UNSAVED =
  'this member was closed before a quorum had committed a last checkpoint, so its latest commands are only in its log. Its next start applies them again; start it with the same apply() as now'

interface ShutdownContext extends DriverContext {
  readonly calls: CallLanes
  readonly reads: PendingReads
  readonly migration: LineageMigration
  readonly snapshots: StateKeeper
}

/**
 * Makes a member leave its group gracefully. One deadline covers all steps:
 * 1. The member finishes any merges with other histories (lineages) of the group.
 * 2. It hands over its leadership and its state to the members that stay.
 * 3. It stops being a voter.
 * 4. With a machine on disk, it writes the checkpoint of a last mark.
 */
export class GracefulShutdown {
  readonly #context: ShutdownContext
  readonly #merging = new AbortController()
  readonly #departed = Promise.withResolvers<void>()
  #cancelTimers: (() => void)[] = []
  #running: Promise<void> | undefined
  #isOver = false
  #isLate = false

  constructor(context: ShutdownContext) {
    this.#context = context
  }

  get hasBegun(): boolean {
    return this.#running !== undefined
  }

  /**
   * Starts to leave the group, unless an earlier call has already done so. Resolves when the member has announced its
   * departure. `timeout` sets the deadline, in ms from now, and replaces any deadline from an earlier call.
   */
  run(timeout?: number): Promise<void> {
    if (!this.#isOver && (timeout !== undefined || this.#running === undefined)) this.#limit(timeout ?? DEFAULT_TIMEOUT_MS)
    return (this.#running ??= this.#leave())
  }

  /**
   * Ends the graceful shutdown, so that callers of `run` stop waiting. Called when the Raft core has announced this
   * member's departure, or when the member has stopped.
   */
  end(): void {
    this.#isOver = true
    for (const cancel of this.#cancelTimers) cancel()
    this.#merging.abort()
    this.#departed.resolve()
  }

  #limit(ms: number): void {
    const { clock } = this.#context.env
    for (const cancel of this.#cancelTimers) cancel()
    this.#cancelTimers = [
      clock.after(ms - Math.min(ms / 2, HANDOVER_MS), () => this.#merging.abort()),
      clock.after(ms, () => {
        this.#isLate = true
        this.#context.incarnation?.close(true)
        // The deadline has passed, so end the shutdown. Wait one event-loop iteration first, so that the Raft core can
        // process the `close` above and tell the peers that this member is leaving.
        clock.turn(() => this.end())
      }),
    ]
  }

  async #leave(): Promise<void> {
    if (this.#isOver) return
    const { signal } = this.#merging
    this.#context.calls.forwarded.dismiss('it is closing')
    const aborted = new Promise<void>((resolve) => signal.addEventListener('abort', () => resolve(), { once: true }))
    // Errors are ignored here, because `#warn` reports any unfinished merge later.
    await Promise.race([aborted, this.#finishMerges(signal).catch(() => {})])
    const { incarnation, calls, reads } = this.#context
    if (incarnation !== undefined && !this.#isOver) {
      calls.flush()
      reads.flush()
      const proposals = calls.closingProposals()
      if (proposals.length > 0) incarnation.runner.propose(proposals)
      incarnation.close(false)
      await this.#departed.promise
    }
    this.end()
    this.#warn(incarnation?.core.state as State | undefined)
  }

  /**
   * Resolves when this member has no writes left to hand over to another lineage in a merge. Rejects when `signal`
   * aborts.
   */
  async #finishMerges(signal: AbortSignal): Promise<void> {
    const { env, migration } = this.#context
    this.#context.wake()
    while (migration.unfinished() !== undefined) await sleep(env.clock, env.settings.timing.heartbeatInterval / 10, { signal })
  }

  #warn(s: State | undefined): void {
    const { env, migration, snapshots } = this.#context
    if (snapshots.hasUnsavedChanges && s !== undefined && s.log.commandsUpTo(s.commit) > 0) env.logger.warn(UNSAVED)
    const remaining = [migration.unfinished() ?? [], s?.closing === undefined ? [] : remainingWork(s)].flat()
    if (remaining.length === 0) return
    const advice = this.#isLate ? 'Pass a longer timeout to network.close()' : 'Close members while the group has a leader'
    env.logger.warn('this member was closed with work remaining: %s. %s', remaining.join('; '), advice)
  }
}

function remainingWork(s: State): string[] {
  const lagging = [...laggingPeers(s), ...peersBehind(s)].map(({ id }) => shortId(id.peerId))
  const remaining = lagging.length === 0 ? [] : [`the state has not been fully replicated to ${lagging.join(', ')}`]
  if (leavesLastCopy(s))
    remaining.push(
      'its Raft log (lineage) has no leader, and the remaining members are in another lineage, which has not received the state of this member',
    )
  if (leavesForkBehind(s)) remaining.push('it has continued without voters that may still run, and they lack its writes since then')
  if (!leavesVoteBehind(s)) return remaining
  const effect = s.options.durable ? ', so the other members may wait for it to return until group.recover() is called' : ''
  return [...remaining, `${s.leading === undefined ? 'this member is still a voter' : 'no member has taken over as leader'}${effect}`]
}
