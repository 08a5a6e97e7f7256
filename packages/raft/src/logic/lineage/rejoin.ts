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

// A member whose lineage has lost its majority joins the leader of another lineage rather than found a child. It asks for that lineage's
// state, and decides when the offer tells it the ancestry. It stays a full member of its own lineage until the state has arrived.

/** Election timeouts for which a member that could found a child waits for an offer. */
const OFFER_TIMEOUT = 3

/** Asks a living lineage for its state. Returns true while this member must not found a child. Called on ticks while the lineage is stuck. */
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

/** Decides whether this member leaves its stuck lineage for the one that offers its state. */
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
  // Voters on disk are awaited without limit, but not beside a living lineage: if they return, their lineage merges with it.
  const isOverdue = isLossless && s.now - (s.recovery.since ?? s.now) >= s.options.timing.recoveryTimeout
  if (!isDescendant && !isLastChance && !isOverdue && !isRecoveryDue(s, 0)) return
  rejoin.isMoving = true
  s.out.emit({ type: 'need-successor', by: { line, terms }, snapshot })
}

/** Whether `target` has everything that this member holds, or will have it once the member has joined. */
function losesNothing(s: State, target: Ancestry): boolean {
  const { log, holdings, lineage } = s
  if (holdings === undefined || lineage === undefined) return false
  if (holdings.mergesStates && !hasOlderVoter(s, target.id)) return true
  const shared: Index = sharedIndex(ancestryOf(lineage.id, log.binding.line, log.binding.took), target)
  if (shared >= log.lastIndex) return true
  if (holdings.first > shared + 1) return false
  return holdings.resubmits || (shared >= log.base.index && log.commandsUpTo(shared) === log.commandsUpTo(log.lastIndex))
}

/** Whether a child can be founded, by this member or by another survivor. Its leader then negotiates the merge. */
function canContinueAlone(s: State): boolean {
  if (!reachesEnoughMembers(s)) return false
  return (
    s.options.preference !== 'observer' || s.peers.values().some((peer) => peer.mayVote && peer.introduction?.lineage === s.lineage?.id)
  )
}

/**
 * Returns the lineage to gather in, if `quorum` members are connected, this lineage has too few of them for a leader, and another one has the
 * longest log. Without a leader nobody offers a state.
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

/** A member that holds anything returns as a new incarnation, and hands that over once its next lineage has a leader. */
function abandonLineage(s: State, next: Lineage): true {
  if (s.term === 0 && s.log.lastIndex === 0) {
    s.recovery = initialRecoveryState()
    adoptLineage(s, next)
  } else {
    s.halted = `its lineage has fewer than ${s.options.quorum} members (quorum), and the other members are in another one`
    s.out.emit({ type: 'breach', reason: s.halted })
  }
  return true
}
