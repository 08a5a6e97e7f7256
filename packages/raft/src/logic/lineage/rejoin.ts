import { factsOf } from '../hello.ts'
import { LEVEL_OF_RELEASE, MAX_LEVEL } from '../level.ts'
import { isOfLiveLineage, presentMembers } from '../membership/reachability.ts'
import type { StateOffer } from '../messages.ts'
import { isOlder, type Peer } from '../peer.ts'
import { hasQuorumOf, type State } from '../state.ts'
import type { Index, LineageId } from '../types.ts'
import { bindingOf } from './binding.ts'
import { adoptLineage } from './join.ts'
import type { Lineage } from './lineage.ts'
import { discardsCommands, hasGivenUp, isUsedRecovery } from './origin.ts'
import { isRecoveryDue, needsRecovery, recoveryQuorum } from './recovery-timing.ts'
import { initialRecoveryState } from './state.ts'
import { type Ancestry, ancestryOf, sharedIndex } from './summary.ts'

// This file implements the first step after a lineage has lost its majority. Its members try to join another lineage of
// the group that has a leader. Only if that fails do they continue their own log in a new (child) lineage.
//
// 1. A member asks the other lineage to offer a snapshot.
// 2. The offer lists that lineage's ancestors. From them, the member decides whether to move.
// 3. If so, the member fetches the snapshot. It stays in its own lineage until the snapshot has arrived.

/** How long a member waits for another lineage to offer a snapshot, in election timeouts. */
const OFFER_TIMEOUT = 3

/** Requests the snapshot of a lineage that has a leader. The caller creates no child while this returns true. */
export function tickRejoin(s: State): boolean {
  const living = [...s.peers.values()].filter((peer) => isOfLiveLineage(s, peer))
  if (s.recovery.rejoin?.isMoving === true) return true
  const longer = living.length === 0 ? longerLineage(s) : undefined
  if (longer !== undefined) return abandonLineage(s, longer)
  if (living.length === 0 || s.ended !== undefined || s.log.lastIndex === 0) {
    s.recovery.rejoin = undefined
    return false
  }
  const { electionTimeout } = s.options.timing
  const rejoin = (s.recovery.rejoin ??= { askAt: s.now, awaitsUntil: s.now + OFFER_TIMEOUT * electionTimeout, isMoving: false })
  if (s.now >= rejoin.askAt) {
    rejoin.askAt = s.now + electionTimeout / 2
    const peer = living[Math.floor(s.prng.float() * living.length)] as Peer
    s.out.send(peer.id.peerId, { type: 'state-request' }, 'nothing')
  }
  return s.now < rejoin.awaitsUntil
}

/**
 * Handles another lineage's offer of its snapshot, after this member's own lineage has lost its majority. Decides
 * whether the member moves to the offering lineage.
 */
export function onRejoinOffer(s: State, peer: Peer, { line, terms, snapshot }: StateOffer): void {
  const { rejoin } = s.recovery
  const other = line.at(-1)?.id
  if (rejoin === undefined || rejoin.isMoving || other === undefined || s.lineage === undefined) return
  if (!needsRecovery(s) || !isOfLiveLineage(s, peer) || s.closing !== undefined || s.installing !== undefined) return
  const target = ancestryOf(other, line, bindingOf(snapshot).took)
  const isLossless = losesNothing(s, target)
  const commands = Math.max(snapshot.commands, peer.introduction?.origin?.commands ?? 0)
  const isGivenUp = discardsCommands(s) && hasGivenUp({ ...target, commands }, { id: s.lineage.id, ancestors: [], took: [] })
  if (!isLossless && !isGivenUp && canContinueAlone(s)) {
    rejoin.awaitsUntil = s.now
    return
  }
  rejoin.awaitsUntil = s.now + OFFER_TIMEOUT * s.options.timing.electionTimeout
  const isDescendant = [...target.ancestors, ...target.took].includes(s.lineage.id)
  const isLastChance = s.holdings?.isClosing === true && !s.options.durable
  // This member's lineage has lost its majority. Decide whether the member has waited long enough for the missing
  // voters, and may join the other lineage instead.
  //
  // Normally it would wait forever for voters that keep their log on disk. `isOverdue` ends the wait after
  // `recoveryTimeout`, but only if joining loses none of this member's writes (`isLossless`). Joining is then safe even
  // if the missing voters return later and continue the old lineage, because the two lineages will merge.
  const isOverdue = isLossless && s.now - (s.recovery.since ?? s.now) >= s.options.timing.recoveryTimeout
  if (!isDescendant && !isLastChance && !isOverdue && !isRecoveryDue(s, 0)) return
  rejoin.isMoving = true
  s.out.emit({ type: 'need-successor', by: { line, terms }, snapshot })
}

/**
 * Whether this member can join the lineage `target` without losing a command. That is true in either of these cases:
 * - `target` already has all of this member's commands.
 * - This member can add the missing commands to `target`, by merging its state or by resubmitting them.
 */
function losesNothing(s: State, target: Ancestry): boolean {
  const { log, holdings, lineage } = s
  if (holdings === undefined || lineage === undefined) return false
  if (holdings.mergesStates) return true
  const shared: Index = sharedIndex(ancestryOf(lineage.id, log.binding.line, log.binding.took), target)
  if (shared >= log.lastIndex) return true
  if (holdings.first > shared + 1) return false
  return holdings.resubmits || (shared >= log.base.index && log.commandsUpTo(shared) === log.commandsUpTo(log.lastIndex))
}

/** Whether this member or a peer could create a child lineage, which would later merge in the regular way. */
function canContinueAlone(s: State): boolean {
  return presentMembers(s) >= recoveryQuorum(s)
}

/**
 * Returns the lineage that this member should switch to in order to break a deadlock, or undefined if it should stay.
 *
 * The deadlock arises as follows:
 * 1. The connected members are split over several lineages.
 * 2. This member's lineage cannot elect a leader, because it has fewer members than a recovery needs. All
 *    lineages together would have enough.
 * 3. A member normally joins another lineage only if that lineage has a leader. If none has one, all members keep
 *    waiting.
 *
 * To end the deadlock, all members switch to the lineage with the longest log, unless an operator has given it up.
 */
function longerLineage(s: State): Lineage | undefined {
  if (s.lineage === undefined || s.options.preference === 'observer') return undefined
  if (canContinueAlone(s) || !hasQuorumOf(s, () => true) || !isRecoveryDue(s, 0)) return undefined
  const givenUp = givenUpLineages(s)
  let longest = { index: givenUp.includes(s.lineage.id) ? -1 : s.log.lastIndex, lineage: s.lineage }
  for (const { introduction, mayVote } of s.peers.values()) {
    if (!mayVote || introduction?.origin === undefined || givenUp.includes(introduction.origin.id)) continue
    const { last, origin } = introduction
    if (last.index > longest.index || (last.index === longest.index && origin.id < longest.lineage.id))
      longest = { index: last.index, lineage: origin }
  }
  return longest.lineage.id === s.lineage.id ? undefined : longest.lineage
}

/** Returns the parents of the forced recoveries that have taken a command, as far as every member can tell them from `hello` messages. */
function givenUpLineages(s: State): LineageId[] {
  // An older member goes by the length alone, and each side would wait for the other.
  const level = LEVEL_OF_RELEASE['0.9'] + 1
  const hasOlder = (s.options.maxLevel ?? MAX_LEVEL) < level || s.peers.values().some((peer) => isOlder(peer, level))
  if (hasOlder || !discardsCommands(s)) return []
  const others = s.peers.values().map(({ mayVote, introduction }) => (mayVote ? introduction?.origin : undefined))
  return [factsOf(s), ...others].flatMap((each) =>
    each?.parent !== undefined && isUsedRecovery(each.id, each.commands) ? each.parent : [],
  )
}

/**
 * Leaves this lineage in order to join the lineage `next`.
 * - If this member's term is 0 and its log is empty, it switches directly.
 * - Otherwise it halts, and restarts under a new member id. Once its new lineage has a leader, it resubmits the
 *   commands of its old log there.
 */
function abandonLineage(s: State, next: Lineage): true {
  if (s.term === 0 && s.log.lastIndex === 0) {
    s.recovery = initialRecoveryState()
    adoptLineage(s, next)
  } else {
    s.halted = `this member's lineage has fewer than the ${recoveryQuorum(s)} members that a recovery needs, and the other members belong to another lineage`
    s.out.emit({ type: 'breach', reason: s.halted })
  }
  return true
}
