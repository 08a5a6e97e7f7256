/** Describes a conflict between lineages to the operator, who alone can end it. */
import type { PeerId } from '@mosaik/core'
import type { State } from '../state.ts'
import type { LineageId } from '../types.ts'
import { describeLineage, isRefusedBy, peersIn, type OtherLineage } from './conflict.ts'
import { forkPolicyOf } from './fork-policy.ts'
import { explainMembersApart, explainRefusedLineage, isStandingApart } from './give-way.ts'
import type { LineageContents } from './lineage.ts'
import { hasGivenUp, isForced } from './origin.ts'
import { contentsOf } from './summary.ts'

/** One lineage of a conflict, as far as this member is connected to it. */
export interface ConflictSide {
  readonly lineage: LineageId
  readonly members: readonly PeerId[]
  /** Number of commands in its longest log, with the uncommitted ones. A backup counts as one. */
  readonly commands: number
  /** The operator's last act that has led to the lineage: none, `recover()` or `restore`. */
  readonly origin: 'founded' | 'recovered' | 'restored'
  readonly hasLeader: boolean
}

export interface Conflict {
  readonly own: ConflictSide
  readonly others: readonly ConflictSide[]
}

const CHOICE =
  'First check that every member has its volume mounted. A side that waits may have the current data. To choose, stop all members of one side, move their data directories away, and start them with existing (MOSAIK_EXISTING). Do not delete those directories: "End a conflict" in docs/lost-disks.md saves their commands'

/** Returns the lineages that stay apart from this member's, if there are any. */
export function conflictOf(s: Readonly<State>): Conflict | undefined {
  const others = lineagesInConflict(s)
  if (others.length === 0) return undefined
  return { own: ownSide(s), others: others.map(sideOf) }
}

/** Says which sides a conflict has, and how to end it. */
export function explainConflict(s: Readonly<State>): string | undefined {
  const others = lineagesInConflict(s)
  if (others.length === 0) return undefined
  const own = contentsOf(s) as LineageContents
  const sides = [`This side ${explainSide(ownSide(s))}`, ...others.map((other) => `The other side ${explainSide(sideOf(other))}`)]
  const hasRecovery = others.some((other) => hasGivenUp(other, own) || hasGivenUp(own, other))
  const doubt = hasRecovery ? ' The extra commands of the side that recover() gave up may never have been acknowledged.' : ''
  return `this member keeps its Raft log (lineage), which is in conflict with another one: each may have commands that the other lacks. ${sides.join(' ')}${doubt} ${CHOICE}`
}

/** Describes a lineage that neither joins this one nor can be joined, under any policy for forks. */
export function explainStandoff(s: Readonly<State>): string | undefined {
  return explainConflict(s) ?? explainRefusedLineage(s) ?? explainMembersApart(s)
}

function lineagesInConflict(s: Readonly<State>): OtherLineage[] {
  if (forkPolicyOf(s) !== 'keep') return []
  const apart = s.peers.values().filter((peer) => isStandingApart(s, peer))
  const ids = new Set(apart.map(({ introduction }) => introduction?.lineage as LineageId))
  // A lineage without a leader that does not refuse this one will join it.
  return [...ids].flatMap((id) => describeLineage(s, id) ?? []).filter(({ id, hasLeader }) => hasLeader || isRefusedBy(s, id))
}

function ownSide(s: Readonly<State>): ConflictSide {
  const own = contentsOf(s) as LineageContents
  const peers = describeLineage(s, own.id)
  const fullest = peers !== undefined && peers.commands > own.commands ? peers : own
  const side = sideOf({ ...fullest, members: peersIn(s, own.id), hasLeader: s.leader !== undefined && s.ended === undefined })
  return { ...side, members: [s.options.me.peerId, ...side.members].sort() }
}

function sideOf({ id, ancestors, backupIndex, members, commands, hasLeader }: OtherLineage): ConflictSide {
  const origin = [...ancestors, id].some(isForced) ? 'recovered' : backupIndex === undefined ? 'founded' : 'restored'
  return { lineage: id, members: members.map((member) => member.id.peerId).sort(), commands, origin, hasLeader }
}

function explainSide({ members, commands, origin, hasLeader }: ConflictSide): string {
  const source = { founded: '', recovered: ', comes from recover()', restored: ', comes from a backup' }[origin]
  return `(${members.join(', ')}) has ${commands} ${commands === 1 ? 'command' : 'commands'}${source}, and ${hasLeader ? 'serves' : 'waits'}.`
}
