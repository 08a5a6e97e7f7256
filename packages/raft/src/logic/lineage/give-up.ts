/**
 * The one place in which the core gives up a member's log. A member that *rejoins* takes a new incarnation with an empty log, so that
 * no peer relies on its former votes and acknowledgements. A member that *moves* does that only once it has another lineage's snapshot.
 * Each case names its rule in docs/protocol/groups.md. "Giving up a log" there also has the two failures at which the driver empties a store.
 */
import { deriveId } from '@mosaik/core'
import type { Effect } from '../effects.ts'
import type { StateOffer } from '../messages.ts'
import { appendOwn } from '../replication/append.ts'
import { becomeFollower } from '../role.ts'
import type { State } from '../state.ts'
import type { Index } from '../types.ts'
import { mayLeaveFor } from './conflict.ts'
import { carriesWrites, forkPolicyOf } from './fork-policy.ts'
import { adoptLineage } from './join.ts'
import type { Lineage } from './lineage.ts'

/**
 * Why a member gives up its log. *Kept* commands are those of a group whose policy for forks is `keep`. Under the other policies,
 * the member merges its state afterwards, resubmits its commands, or reports them in a `superseded` event.
 */
export type GiveUpCase =
  /**
   * Its lineage has ended in a merge, or has lost its majority, and one with a leader has made `offer`. That is how a voter returns
   * after the others have recovered without it. The member moves. With kept commands, it does so only if that lineage has them all,
   * and checks that again after the fetch. Otherwise it stays, in conflict with that lineage. Its callers pass over an offer if its own
   * lineage would win the merge, or can continue alone and would lose commands. See "Moving", "Joining instead" and "Leaving".
   */
  | { readonly kind: 'offered'; readonly next: Lineage; readonly offer: StateOffer }
  /**
   * Its lineage has ended in favour of `next`, which needs members to elect a leader. The member rejoins there, unless `next` lacks a
   * kept command. An observer waits for an offer instead. See "Without a leader".
   */
  | { readonly kind: 'heir-needs-members'; readonly next: Lineage }
  /**
   * The members are split over lineages that are each too small to recover, and gather in `next`. The member rejoins there, unless
   * `next` lacks a kept command. One that merges or resubmits may rejoin in any lineage. See "Joining instead".
   */
  | { readonly kind: 'gathering'; readonly next: Lineage }
  /**
   * It leads a recovery that has committed nothing, and the parent `next` has a leader again. The member rejoins there, unless `next`
   * lacks a kept command, such as an uncommitted one that the recovery has inherited. See "Giving up a log".
   */
  | { readonly kind: 'recovery-overtaken'; readonly next: Lineage }
  /**
   * It has voted in a lineage, but has no entry, and either another lineage has a leader or no reachable member has an entry. It
   * rejoins, and has no command to lose. See "Giving up a log".
   */
  | { readonly kind: 'empty-lineage' }
  /**
   * It is a visitor, such as a command of `mosaik`, and the members have started again without their data. It rejoins, because a
   * visitor's copy is never kept. See "Giving up a log".
   */
  | { readonly kind: 'outdated-visitor' }
  /**
   * Its leader contradicts a committed entry, as after a majority of the volumes has returned from older copies. The
   * member rejoins. With kept commands on its disk it *stands apart* instead, unless the others are known to have them all: its log
   * becomes a lineage of its own, in conflict with the leader's. See "Appends".
   */
  | { readonly kind: 'contradicted'; readonly othersHaveCommands: boolean }
  /**
   * The hash of its log at the committed `index` differs from that of the majority or the leader, after restored volumes or a flipped
   * bit. The member rejoins or stands apart, as if it were contradicted. But it cannot stand apart while it installs a snapshot. It then
   * rejoins, and only the state that it sets aside has its commands. Unless the others have them all, a rejoin goes on as for
   * `state-differs`, with the check of the files. See "Audits".
   */
  | { readonly kind: 'log-differs'; readonly index: Index; readonly othersHaveCommands: boolean }
  /**
   * Its state at the mark `index` differs from the one that a majority has agreed on. The member rejoins and fetches that state, even
   * with kept commands: the logs agree, so the others have every committed one. A machine on disk first checks its files, and keeps its
   * log if they are damaged. `isAlone` is the result of `differsAlone`. See "Snapshots", and "Comparison" in checkpoints.md.
   */
  | { readonly kind: 'state-differs'; readonly index: Index; readonly isAlone: boolean | undefined }
  /** No majority agrees on the checkpoint at `index`, and the leader has chosen this follower to give way. The rest is as for `state-differs`. */
  | { readonly kind: 'tie'; readonly index: Index }

/** Gives up this member's log, unless that could lose a kept command. Returns whether it has. A rejoin logs `reason`. */
export function giveUpLog(s: State, why: GiveUpCase, reason: string = why.kind): boolean {
  if ('next' in why && !mayLeaveFor(s, why.next.id)) return false
  if (why.kind === 'offered') {
    const { line, terms, snapshot } = why.offer
    s.out.emit({ type: 'need-successor', by: { line, terms }, snapshot })
    return true
  }
  if (!('next' in why) && mustKeepLog(s) && !isExempt(s, why)) {
    standApart(s, reason)
    return false
  }
  s.halted = reason
  s.out.emit(effectOf(s, why, reason))
  return true
}

/** Whether this member's log may hold the last copy of commands that its group never drops. */
export function mustKeepLog(s: State): boolean {
  return s.options.durable && forkPolicyOf(s) === 'keep' && s.log.commandsUpTo(s.log.lastIndex) > 0
}

/** Whether a member with kept commands may rejoin without another lineage that has them. A case that is not listed may not. */
function isExempt(s: State, why: GiveUpCase): boolean {
  if (why.kind === 'contradicted') return why.othersHaveCommands
  if (why.kind === 'log-differs') return why.othersHaveCommands || s.installing !== undefined
  return why.kind === 'state-differs' || why.kind === 'tie'
}

/** Makes this member's log a lineage of its own, with the same voters. That is in conflict with the former one, also after a restart. */
function standApart(s: State, reason: string): void {
  const { options, log } = s
  const id = deriveId(options.groupId, `apart ${options.me.incarnation} ${s.term} ${log.hashAt(log.lastIndex)}`)
  becomeFollower(s, s.term, undefined)
  adoptLineage(s, { id })
  appendOwn(s, { kind: 'founding', lineage: id, founder: options.me, configuration: log.configuration })
  s.out.emit({ type: 'stood-apart', reason })
}

function effectOf(s: State, why: GiveUpCase, reason: string): Effect {
  const diverged = { type: 'diverged', peerId: s.options.me.peerId } as const
  if (why.kind === 'tie') return { ...diverged, index: why.index }
  if (why.kind === 'state-differs') return { ...diverged, index: why.index, ...(why.isAlone !== undefined && { isAlone: why.isAlone }) }
  if (why.kind === 'log-differs' && !why.othersHaveCommands) {
    // On disks, the others may have returned from older copies, so a collection brings its state back in a merge.
    const isSound = s.options.durable && forkPolicyOf(s) === 'merge'
    return { ...diverged, index: why.index, ...(isSound && { isSound }) }
  }
  // A member that takes its writes along may gather in any lineage.
  const isBound = 'next' in why && (why.kind !== 'gathering' || !carriesWrites(forkPolicyOf(s)))
  return { type: 'breach', reason, ...(isBound && { next: why.next }) }
}
