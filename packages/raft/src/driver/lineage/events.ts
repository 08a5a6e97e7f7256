import type { PeerId } from '@mosaik/core'
import type { RestoredState } from '../../logic/effects.ts'
import type { Lineage } from '../../logic/lineage/lineage.ts'
import type { LineageId, Term } from '../../logic/types.ts'
import type { GroupEvent, GroupTransition } from '../../types.ts'
import type { MemberEnvironment } from '../context.ts'

export function lineageEvent({ id, parent, fork, shared = Infinity }: Lineage): GroupEvent {
  const inherited = fork && { fork: fork.index, ...(shared < fork.index && { shared }) }
  return { type: 'lineage', lineage: id, ...(parent !== undefined && { parent }), ...inherited }
}

/**
 * Returns the lineage of a restored member and its ancestors, oldest first. The list goes back only as far as the
 * stored log and snapshot do.
 */
export function storedLineages({ hardState, snapshot, entries }: RestoredState): readonly Lineage[] {
  const known = new Map<string, Lineage>()
  if (snapshot !== undefined) known.set(snapshot.lineage.id, snapshot.lineage)
  for (const { data } of entries) if (data.kind === 'founding') known.set(data.lineage, { ...data, id: data.lineage })
  if (hardState.lineage === undefined) return []
  known.delete(hardState.lineage.id)
  return [...known.values(), hardState.lineage]
}

/**
 * Reports the elections and new lineages that a member observes. It does not report a leader that was already in office
 * when the member joined.
 */
export class TransitionReporter {
  readonly #member: MemberEnvironment
  /** Lineage and term of the latest leader that this member has known. */
  #lastLeader: { readonly lineage: LineageId; readonly term: Term } | undefined

  constructor(member: MemberEnvironment) {
    this.#member = member
  }

  leaderChanged(leader: PeerId | undefined, lineage: LineageId | undefined, term: Term): void {
    if (leader === undefined || lineage === undefined) return
    const isObserved = leader === this.#member.me || (this.#lastLeader?.lineage === lineage && this.#lastLeader.term < term)
    this.#lastLeader = { lineage, term }
    if (isObserved) this.#report('elected', lineage, { leader, term })
  }

  /**
   * Called when this member has entered a lineage: by bootstrapping it, by recovering from a lost majority, or by
   * joining it.
   */
  entered({ id, parent }: Lineage, previous: LineageId | undefined, isFounder: boolean): void {
    if (parent === undefined && isFounder) this.#report('founded', id)
    if (parent === undefined || parent !== previous) return
    this.#lastLeader = { lineage: id, term: this.#lastLeader?.term ?? 0 }
    this.#report('recovered', id)
  }

  #report(type: GroupTransition['type'], lineage: LineageId, election?: Pick<GroupTransition, 'leader' | 'term'>): void {
    const { groupId, label, onTransition } = this.#member
    onTransition({ type, group: groupId, name: label.name, lineage, ...election })
  }
}
