/**
 * Decides when a leader whose own migrations have worked may say so in the log. Every member that cannot run them stops at that
 * verdict, and members with the same `rulesVersion` may still lack a correction. So the leader first hears how the others have fared.
 */
import type { PeerId } from '@mosaik/core'
import { isVoter, majorityOf } from './configuration.ts'
import { isOfOtherLineage } from './membership/reachability.ts'
import type { MigrationReport } from './messages.ts'
import type { Peer } from './peer.ts'
import { hasQuorumOf, isVoterPeer, type State } from './state.ts'
import type { Index } from './types.ts'

/** What the other members have reported. `majority` means that the group could continue without those that have yet to report. */
export type MigrationTally =
  | { readonly outcome: 'failed'; readonly peerId: PeerId; readonly failure: string }
  | { readonly outcome: 'all' | 'majority' | 'open' }

export function announceMigration(s: State, report: MigrationReport): void {
  s.migration = report
  s.mustSendHello = true
}

/** Counts the reports on the `rules` entry at `index`. */
export function tallyMigrations(s: Readonly<State>, index: Index): MigrationTally {
  const reportOf = (peer: Peer): MigrationReport | undefined => {
    const report = isOfOtherLineage(s, peer) ? undefined : peer.introduction?.migration
    return report?.index === index && report.term === s.log.termAt(index) ? report : undefined
  }
  const peers = [...s.peers.values()]
  for (const peer of peers) {
    const failure = reportOf(peer)?.failure
    if (failure !== undefined) return { outcome: 'failed', peerId: peer.id.peerId, failure }
  }
  const hasWorked = (peer: Peer): boolean => reportOf(peer) !== undefined
  const voters = peers.filter((peer) => isVoterPeer(s, peer))
  const successes = Number(isVoter(s.log.configuration, s.options.me)) + voters.filter(hasWorked).length
  if (successes < majorityOf(s.log.configuration) || !hasQuorumOf(s, hasWorked)) return { outcome: 'open' }
  return { outcome: voters.every(hasWorked) ? 'all' : 'majority' }
}
