import { type Configuration, countDurable, majorityOf } from '../configuration.ts'
import { isOfOtherLineage } from '../membership/reachability.ts'
import type { State } from '../state.ts'

/** Whether a lineage is on disks: a majority of its voters keeps its log there. */
export function isOnDisks(configuration: Configuration): boolean {
  return countDurable(configuration) >= majorityOf(configuration)
}

/** Whether this member is connected to a member of another lineage, or has recently heard of one. */
export function seesOtherLineage(s: State): boolean {
  return s.merge.heard.size > 0 || s.peers.values().some((peer) => isOfOtherLineage(s, peer))
}
