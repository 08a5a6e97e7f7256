import type { PeerId } from '@mosaik/core'
import { appendOwn } from './replication/append.ts'
import { advanceCommit } from './replication/commit.ts'
import { probeFollowers } from './membership/follower-health.ts'
import { missingVoters } from './membership/reachability.ts'
import type { Peer } from './peer.ts'
import { unquiesce } from './quiescence.ts'
import { hasQuorumOf, isVoterPeer, type State } from './state.ts'
import { raiseBeforeRules } from './upgrade.ts'

// A `rules` entry switches a program's state machine to a later `rulesVersion`, and stops each member that lacks it.
// An appended entry can commit at any later time, also after a rollback. So the leader appends it only when every voter
// has just responded, and the commit takes one more round trip.

/** What keeps a group from switching its rules. */
export type RulesObstacle =
  | { readonly why: 'older' | 'absent' | 'departed'; readonly peerId: PeerId }
  /** The leader has run for less than `memberGrace`, so it cannot know all members that were heard in that time. */
  | { readonly why: 'new-leader' }

/** Asks the leader for a `rules` entry. The driver repeats the request until that entry is applied. */
export function requestRules(s: State, version: number): void {
  if (s.leading !== undefined) return onRulesRequest(s, version)
  if (s.leader !== undefined && rulesObstacle(s, version) === undefined) s.out.send(s.leader, { type: 'rules-request', version }, 'nothing')
}

/** Makes a leader that knows no obstacle ask all voters for a sign of life. */
export function onRulesRequest(s: State, version: number): void {
  const { leading } = s
  if (leading === undefined || leading.rulesProbe !== undefined || !mayAppendRules(s, version)) return
  leading.rulesProbe = { version, until: s.uptime + s.options.timing.electionTimeout }
  unquiesce(s)
  probeFollowers(s)
}

/** Appends the requested `rules` entry once all voters have responded. */
export function advanceRules(s: State): void {
  const { leading } = s
  if (leading?.rulesProbe === undefined) return
  const { version, until } = leading.rulesProbe
  if (s.uptime > until || !mayAppendRules(s, version)) return void (leading.rulesProbe = undefined)
  if (s.peers.values().some((peer) => peer.isProbed && isVoterPeer(s, peer))) return
  if (!hasQuorumOf(s, (peer) => peer.progress !== undefined && !peer.isProbed)) return
  leading.rulesProbe = undefined
  leading.rulesVersion = version
  raiseBeforeRules(s)
  appendOwn(s, { kind: 'rules', version })
  advanceCommit(s)
}

function mayAppendRules(s: State, version: number): boolean {
  const { leading, log } = s
  if (leading === undefined || leading.transfer !== undefined || log.yieldIndex !== undefined || s.closing !== undefined) return false
  if (s.commit < Math.max(leading.start, log.configurationIndex)) return false
  return version > (leading.rulesVersion ?? 0) && rulesObstacle(s, version) === undefined && !hasPendingRules(s)
}

/** Whether the log has a `rules` entry that this member has yet to apply. */
export function hasPendingRules({ log, applied }: Readonly<State>): boolean {
  return log.spans(applied + 1, log.lastIndex).some(({ data }) => data.kind === 'rules')
}

/**
 * Returns what this member knows against a switch to `version`. Bonded members of any lineage count. An absent voter
 * counts whatever it has announced, because it may return with another release.
 */
export function rulesObstacle(s: Readonly<State>, version: number): RulesObstacle | undefined {
  const { options, peers, leading } = s
  if ((options.rulesVersion ?? 0) < version) return { why: 'older', peerId: options.me.peerId }
  for (const [peerId, peer] of peers) if (rulesOf(peer) < version) return { why: 'older', peerId }
  const absent = missingVoters(s)[0] ?? peers.values().find((peer) => peer.isLeaving && isVoterPeer(s, peer))?.id
  if (absent !== undefined) return { why: 'absent', peerId: absent.peerId }
  for (const [peerId, { rulesVersion }] of s.departed) if (rulesVersion < version && !peers.has(peerId)) return { why: 'departed', peerId }
  const hasFounded = leading?.start === 1 + (s.bootstrap.restoredIndex ?? 0)
  return leading === undefined || hasFounded || s.uptime >= options.timing.memberGrace ? undefined : { why: 'new-leader' }
}

export function rulesOf({ introduction }: Peer): number {
  return introduction?.rulesVersion ?? 0
}

/** Remembers a peer whose bond has ended, if it has earlier rules than this member. */
export function noteDeparted(s: State, peer: Peer): void {
  const rulesVersion = rulesOf(peer)
  if (rulesVersion < (s.options.rulesVersion ?? 0)) s.departed.set(peer.id.peerId, { rulesVersion })
  else s.departed.delete(peer.id.peerId)
}

/** Forgets departed members after `memberGrace`. That time begins at a tick, since the one before may be long ago. */
export function tickDeparted({ departed, uptime, options }: State): void {
  for (const [peerId, member] of departed) {
    member.until ??= uptime + options.timing.memberGrace
    if (uptime >= member.until) departed.delete(peerId)
  }
}
