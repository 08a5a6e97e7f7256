/** Keeps `State.headcounts`, from which a member without a leader knows how many members the group normally had. */
import type { PeerId } from '@mosaik/core'
import { countMembers, type State } from '../state.ts'

/** With `replicas`, how long a count is kept under a leader, in ms. */
const HEADCOUNT_MS = 60_000

export function noteHeadcount(s: State, elapsed: number): void {
  const { replicas, awaitsReplacements = false, timing } = s.options
  if ((replicas === undefined && !awaitsReplacements) || s.leader === undefined) return
  // An unsized group waits for the counted members without limit, so it must soon forget the extra members of a rollout.
  const kept = awaitsReplacements ? timing.memberGrace : HEADCOUNT_MS
  for (const [count, age] of s.headcounts) {
    if (age + elapsed > kept) s.headcounts.delete(count)
    else s.headcounts.set(count, age + elapsed)
  }
  // A dead member's bond may outlast the arrival of its replacement, so only the newest and those heard since then count.
  const arrival = Math.max(...s.peers.values().map(({ since }) => since))
  const heardWithin = s.now - arrival - timing.heartbeatInterval
  const silenceOf = (peerId: PeerId): number => (s.heard === undefined ? 0 : (s.heard.get(peerId) ?? Infinity))
  const count = countMembers(s, ({ id, since }) => since === arrival || silenceOf(id.peerId) <= heardWithin)
  s.headcounts.set(count, 0)
}

/** Forgets a member that has said goodbye. It cannot be on the other side of a partition. */
export function discountMember(s: State): void {
  if (s.leader !== undefined) s.headcounts = new Map(s.headcounts.entries().map(([count, age]) => [count - 1, age]))
}

/** Returns the most members that could vote at one time, shortly before this member lost its leader. It is 0 if it never had one. */
export function peakHeadcount({ headcounts }: Readonly<State>): number {
  return Math.max(0, ...headcounts.keys())
}
