import { isOfLiveLineage, reachesEnoughMembers } from '../membership/reachability.ts'
import type { StateOffer } from '../messages.ts'
import type { Peer } from '../peer.ts'
import { hasQuorumOf, type State } from '../state.ts'
import type { Index } from '../types.ts'
import { bindingOf } from './binding.ts'
import { adoptLineage } from './join.ts'
import type { Lineage } from './lineage.ts'
import { isRecoveryDue, needsRecovery } from './recovery-timing.ts'
import { hasOlderVoter } from './stamps.ts'
import { initialRecoveryState } from './state.ts'
import { type Ancestry, ancestryOf, sharedIndex } from './summary.ts'

// When a lineage has lost its majority, its members first try to join another lineage that has a leader, instead of
// creating a child lineage. A member requests the other lineage's snapshot, and decides once the offer shows that
// lineage's ancestry. It remains a full member of its own lineage until the snapshot has arrived.

/**
 * Number of election timeouts that a member waits for another lineage to offer its snapshot. After that, it creates a
 * child lineage instead.
 */
const OFFER_TIMEOUT = 3

/**
 * Requests the snapshot of another lineage that has a leader, if one is reachable. Returns true while this member must
 * not create a child lineage. Called on each tick while its own lineage needs recovery.
 */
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
 * Decides whether this member leaves its lineage, which has lost its majority, for the lineage that offers its state.
 */
export function onRejoinOffer(s: State, peer: Peer, { line, terms, snapshot }: StateOffer): void {
  const { rejoin } = s.recovery
  const other = line.at(-1)?.id
  if (rejoin === undefined || rejoin.isMoving || other === undefined || s.lineage === undefined) return
  if (!needsRecovery(s) || !isOfLiveLineage(s, peer) || s.closing !== undefined || s.installing !== undefined) return
  const target = ancestryOf(other, line, bindingOf(snapshot).took)
  const isLossless = losesNothing(s, target)
  if (!isLossless && canContinueAlone(s)) return void (rejoin.awaitsUntil = s.now)
  rejoin.awaitsUntil = s.now + OFFER_TIMEOUT * s.options.timing.electionTimeout
  const isDescendant = [...target.ancestors, ...target.took].includes(s.lineage.id)
  const isLastChance = s.holdings?.isClosing === true && !s.options.durable
  // Missing durable voters are normally awaited without limit, but not when another lineage with a leader is reachable.
  // If they return later, their lineage merges with that one.
  const isOverdue = isLossless && s.now - (s.recovery.since ?? s.now) >= s.options.timing.recoveryTimeout
  if (!isDescendant && !isLastChance && !isOverdue && !isRecoveryDue(s, 0)) return
  rejoin.isMoving = true
  s.out.emit({ type: 'need-successor', by: { line, terms }, snapshot })
}

/**
 * Whether this member can join the lineage `target` without losing a command. That is the case if `target` already has
 * all of this member's commands, or if this member can carry the missing ones over.
 */
function losesNothing(s: State, target: Ancestry): boolean {
  const { log, holdings, lineage } = s
  if (holdings === undefined || lineage === undefined) return false
  if (holdings.mergesStates && !hasOlderVoter(s, target.id)) return true
  const shared: Index = sharedIndex(ancestryOf(lineage.id, log.binding.line, log.binding.took), target)
  if (shared >= log.lastIndex) return true
  if (holdings.first > shared + 1) return false
  return holdings.resubmits || (shared >= log.base.index && log.commandsUpTo(shared) === log.commandsUpTo(log.lastIndex))
}

/**
 * Whether this member or another survivor could fork a child lineage, whose leader would then negotiate a regular
 * merge.
 */
function canContinueAlone(s: State): boolean {
  if (!reachesEnoughMembers(s)) return false
  return (
    s.options.preference !== 'observer' || s.peers.values().some((peer) => peer.mayVote && peer.introduction?.lineage === s.lineage?.id)
  )
}

/**
 * Returns the lineage to switch to when enough members for the `quorum` option are connected, but too few of them are
 * in this lineage to elect a leader. All members pick the lineage with the longest log. They cannot wait to be offered
 * a snapshot, because only a lineage with a leader offers one.
 */
function longerLineage(s: State): Lineage | undefined {
  if (s.lineage === undefined || s.options.preference === 'observer') return undefined
  if (reachesEnoughMembers(s) || !hasQuorumOf(s, () => true) || !isRecoveryDue(s, 0)) return undefined
  let longest = { index: s.log.lastIndex, lineage: s.lineage }
  for (const { introduction, mayVote } of s.peers.values()) {
    if (!mayVote || introduction?.origin === undefined) continue
    const { last, origin } = introduction
    if (last.index > longest.index || (last.index === longest.index && origin.id < longest.lineage.id))
      longest = { index: last.index, lineage: origin }
  }
  return longest.lineage.id === s.lineage.id ? undefined : longest.lineage
}

/**
 * Leaves this lineage for `next`. A member with a term or a log restarts as a new incarnation, and resubmits its
 * commands once its next lineage has a leader.
 */
function abandonLineage(s: State, next: Lineage): true {
  if (s.term === 0 && s.log.lastIndex === 0) {
    s.recovery = initialRecoveryState()
    adoptLineage(s, next)
  } else {
    s.halted = `this member's lineage has fewer than the ${s.options.quorum} members that the quorum option requires, and the other members belong to another lineage`
    s.out.emit({ type: 'breach', reason: s.halted })
  }
  return true
}
