import { countDurable, majorityOf, type Voter } from '../configuration.ts'
import { hasQuorumOf, isVoterPeer, type State } from '../state.ts'
import { isPromotable, isSilent } from './follower-health.ts'
import { isGoneForGood } from './reachability.ts'
import { ENOUGH_DISKS, voterTarget } from './voter-selection.ts'

/**
 * Whether the leader keeps a voter in the configuration while that voter is silent or closed. Any two of three voters on
 * disk can write, whereas two voters need both. So a seat goes only to a replacement on disk, or in a scale-down.
 */
export function keepsSeat(s: State, voter: Voter): boolean {
  const disks = countDurable(s.log.configuration)
  if (!voter.durable || disks < ENOUGH_DISKS || isGoneForGood(s, voter)) return false
  const seats = voterTarget(Math.max(ENOUGH_DISKS, s.options.replicas ?? 2 * s.options.quorum - 1), s.options.maxVoters)
  const replacements = [...s.peers.values()].filter((peer) => isPromotable(s, peer) && peer.introduction?.durable === true)
  return disks + replacements.length <= seats && !isScalingDown(s)
}

/** Whether a leaving voter would take the majority with it, although enough members stay to continue. */
function isScalingDown(s: State): boolean {
  const present = [...s.peers.values()].filter((peer) => isVoterPeer(s, peer) && !isSilent(s, peer))
  const staying = present.filter((peer) => !peer.isLeaving)
  if (staying.length === present.length || 1 + staying.length >= majorityOf(s.log.configuration)) return false
  return hasQuorumOf(s, (peer) => staying.includes(peer) || isPromotable(s, peer))
}
