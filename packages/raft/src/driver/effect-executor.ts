import { type CloseReason, CloseReasons, MosaikError, type PeerId } from '@mosaik/core'
import { type Entry, isLongWork, isRun, lastIndexOf, type Span } from '../logic/entry.ts'
import type { SnapshotMeta } from '../logic/snapshot-meta.ts'
import type { Steps } from '../merging.ts'
import { compactEntryData } from '../wire/entry-codec.ts'
import type { Applier } from './applier.ts'
import { ApplyQueue } from './apply-queue.ts'
import type { PendingProposals } from './calls/pending-proposals.ts'
import type { PendingReads } from './calls/pending-reads.ts'
import type { MemberEnvironment } from './context.ts'
import type { Incarnation, Wanted } from './incarnation.ts'
import type { Contributor } from './lineage/contributor.ts'
import { lineageEvent, TransitionReporter } from './lineage/events.ts'
import type { LineageMigration } from './lineage/migration.ts'
import type { Resubmission } from './lineage/resubmission.ts'
import type { SnapshotManager } from './snapshot/manager.ts'
import type { MemberView } from './status/view.ts'

export interface PerformerInit {
  readonly member: MemberEnvironment
  readonly view: MemberView
  readonly calls: PendingProposals
  readonly reads: PendingReads
  readonly resubmission: Resubmission
  readonly contributor: Contributor
  readonly applier: Applier
  readonly snapshots: SnapshotManager
  readonly migration: LineageMigration
  /** The one that is lived now. */
  readonly life: () => Incarnation | undefined
  /** The entries that this member acknowledged are gone or no longer count. `isSound` says that its state matches its log. */
  readonly onForfeited: (reason: CloseReason, isSound: boolean) => void
  /** The state has been replaced, or has got stamps. */
  readonly onReplaced: () => void
  /** The group has let it go. */
  readonly onDeparted: () => void
  readonly onFailed: (error: Error) => void
}

const POSTPONED =
  'the lineages %s and %s stay apart, since voters of an earlier version cannot merge them without losing writes; upgrade all members'

/** Before a member applies this many entries it sends its acknowledgements, so that the leader does not wait for the member's machine. */
const LONG_APPLY = 32

/** Effects that are rare in every group. */
type Rare = Exclude<Wanted, { type: 'apply' | 'committed' | 'accepted' | 'refused' | 'read-ready' | 'read-refused' | 'role' | 'leader' }>

/** Does what the core of a member has decided. */
export class EffectExecutor {
  readonly queue: ApplyQueue
  readonly #init: PerformerInit
  readonly #transitions: TransitionReporter

  constructor(init: PerformerInit) {
    this.#init = init
    this.#transitions = new TransitionReporter(init.member)
    this.queue = new ApplyQueue(init.member.background, init.onFailed)
  }

  perform(effect: Wanted): void {
    const { view, calls, reads, member } = this.#init
    const { metrics } = member
    // oxlint-disable-next-line typescript/switch-exhaustiveness-check -- #performRare has the others, all of them
    switch (effect.type) {
      case 'apply':
        if (lengthOf(effect.entries) >= LONG_APPLY) member.sendNow()
        return this.queue.push(() => this.#apply(effect.entries))
      case 'committed':
        metrics.commits.reached(effect.index)
        return view.committed.set(effect.index)
      case 'accepted':
        metrics.forwards.completed(effect.id)
        return calls.accepted(effect.id, effect.index)
      case 'refused':
        if (effect.id === 0) this.#init.contributor.lost()
        return calls.markRetry()
      case 'read-ready':
        return reads.ready(effect.id)
      case 'read-refused':
        return reads.refused(effect.id)
      case 'role':
        metrics.role(effect.role)
        return view.role.set(effect.role)
      case 'leader':
        this.leaderChanged(effect.leader)
        this.#transitions.leaderChanged(effect.leader, this.#init.life()?.core.state.lineage?.id, effect.term)
        return view.events.publish({ type: 'leader', leader: effect.leader, term: effect.term })
      default:
        return this.#performRare(effect)
    }
  }

  /** Who leads, or that nobody is known to. */
  leaderChanged(leader: PeerId | undefined): void {
    const { view, calls, reads, resubmission, member, life } = this.#init
    member.metrics.leaderChanged(leader)
    if (leader === undefined) reads.restart()
    view.leaderChanged(leader)
    life()?.runner.withdraw()
    for (const waiting of [calls, resubmission, reads]) waiting.leaderChanged(leader !== undefined)
    this.#init.contributor.wake()
  }

  #performRare(effect: Rare): void {
    const { view, snapshots, member, migration, onFailed, onForfeited, onDeparted } = this.#init
    const { metrics } = member
    const life = this.#init.life()
    switch (effect.type) {
      case 'membership':
        if (life === undefined) return
        life.membership.want(effect.configuration.voters.map(({ peerId }) => peerId).filter((peer) => peer !== member.me))
        return view.look(life)
      case 'lineage': {
        this.#transitions.entered(effect.lineage, view.lineage, life?.core.state.leading !== undefined)
        view.lineage = effect.lineage.id
        metrics.count('raft.lineages')
        if (effect.lineage.parent !== undefined) metrics.count('raft.lineages.recovered')
        return view.events.publish(lineageEvent(effect.lineage))
      }
      case 'take-snapshot':
        return this.queue.push(() => this.#takeSnapshot(effect.snapshot, life))
      case 'snapshot-settled':
        return life?.writer.saving(snapshots.settle(effect.snapshot))
      case 'need-snapshot':
        return this.#fetchSnapshot(effect.snapshot, life)
      case 'ended':
        return member.logger.info('history %s ends here, and is taken in by %s', view.lineage, effect.by)
      case 'merge-postponed':
        return member.logger.warn(POSTPONED, view.lineage, effect.other)
      case 'need-successor':
        return migration.begin(effect)
      case 'breach':
        return onForfeited({ ...CloseReasons.ProtocolViolation, detail: effect.reason }, true)
      case 'diverged':
        metrics.count('raft.diverged')
        view.events.publish({ type: 'diverged', peerId: effect.peerId, index: effect.index })
        return onForfeited({ ...CloseReasons.ProtocolViolation, detail: `its log or state differs at ${effect.index}` }, false)
      case 'fatal':
        return onFailed(new MosaikError('ERR_GROUP_FAILED', effect.reason))
      case 'departed':
        return onDeparted()
      default:
        effect satisfies never
    }
  }

  #apply(entries: readonly Span[]): Steps<void> | void {
    const last = entries.at(-1)
    if (last === undefined) return
    if (!isRun(last) && isLongWork(last.data)) return this.#applyLong(last)
    const { applier, member } = this.#init
    const { metrics, clock } = member
    const began = clock.monotonic()
    applier.apply(entries)
    metrics.appliedSince(began)
    for (const { data } of entries) if (data.kind === 'commands') compactEntryData(data)
    this.#applied(last)
  }

  *#applyLong(entry: Entry): Steps<void> {
    const { applier, life, onForfeited, onReplaced } = this.#init
    if (entry.data.kind === 'piece' && applier.merger.mergesStates && !applier.merger.hasStamps) {
      this.queue.clear()
      const detail = `it has no stamps for the merge at ${entry.index}`
      return life() === undefined ? undefined : onForfeited({ ...CloseReasons.GracefulShutdown, detail }, false)
    }
    yield* applier.applyLong(entry)
    onReplaced()
    this.#applied(entry)
  }

  #applied(last: Span): void {
    const [term, index] = [last.term, lastIndexOf(last)]
    const { view, life, contributor } = this.#init
    view.position.set({ term, index })
    life()?.runner.submit({ type: 'applied', index })
    if (contributor.pending !== undefined) contributor.wake()
  }

  #takeSnapshot(snapshot: SnapshotMeta, life: Incarnation | undefined): void {
    const { snapshots, applier, onFailed } = this.#init
    if (this.#init.life() !== life) return
    snapshots.take(snapshot, applier.view()).then(
      (taken) => taken !== undefined && life?.runner.submit({ type: 'snapshot-taken', index: snapshot.index, ...taken }),
      (error: unknown) => onFailed(error as Error),
    )
  }

  /** For the life that has asked for it only. */
  #fetchSnapshot(snapshot: SnapshotMeta, life: Incarnation | undefined): void {
    const { snapshots, view, onFailed } = this.#init
    const { term, index } = snapshot
    snapshots.fetch(snapshot, {
      onSwapped: () => {
        if (this.#init.life() !== life) return
        this.queue.clear()
        this.#init.onReplaced()
        view.committed.set(index)
        view.position.set({ term, index })
      },
      onDone: () => life?.runner.submit({ type: 'snapshot-installed', snapshot }),
      onGivenUp: () => life?.runner.submit({ type: 'snapshot-failed' }),
      onError: onFailed,
    })
  }
}

function lengthOf(entries: readonly Span[]): number {
  return entries.length === 0 ? 0 : lastIndexOf(entries.at(-1) as Span) - (entries[0] as Span).index + 1
}
