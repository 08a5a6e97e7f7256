import type { PeerId } from '@mosaik/core'
import type { RestoredState } from '../../logic/effects.ts'
import type { Lineage } from '../../logic/lineage/lineage.ts'
import type { LineageId, Term } from '../../logic/types.ts'
import type { GroupEvent, GroupTransition } from '../../types.ts'
import type { MemberEnvironment } from '../context.ts'

export function lineageEvent({ id, parent, fork }: Lineage): GroupEvent {
  return { type: 'lineage', lineage: id, ...(parent !== undefined && { parent }), ...(fork !== undefined && { fork: fork.index }) }
}

/** The present history after those that it goes on from, as far back as the log and the snapshot tell. */
export function storedLineages({ hardState, snapshot, entries }: RestoredState): readonly Lineage[] {
  const known = new Map<string, Lineage>()
  if (snapshot !== undefined) known.set(snapshot.lineage.id, snapshot.lineage)
  for (const { data } of entries) if (data.kind === 'founding') known.set(data.lineage, { ...data, id: data.lineage })
  if (hardState.lineage === undefined) return []
  known.delete(hardState.lineage.id)
  return [...known.values(), hardState.lineage]
}

/** Reports the elections and new lineages that a member witnesses. The leader that it finds when it joins a lineage was elected earlier, and is not reported. */
export class TransitionReporter {
  readonly #member: MemberEnvironment
  /** Lineage and term of the latest leader that this member has known. */
  #leaderChanged: { readonly lineage: LineageId; readonly term: Term } | undefined

  constructor(member: MemberEnvironment) {
    this.#member = member
  }

  leaderChanged(leader: PeerId | undefined, lineage: LineageId | undefined, term: Term): void {
    if (leader === undefined || lineage === undefined) return
    const isObserved = leader === this.#member.me || (this.#leaderChanged?.lineage === lineage && this.#leaderChanged.term < term)
    this.#leaderChanged = { lineage, term }
    if (isObserved) this.#report('elected', lineage, { leader, term })
  }

  /** This member has entered a lineage: as its founder, from its parent, or as a newcomer. */
  entered({ id, parent }: Lineage, previous: LineageId | undefined, isFounder: boolean): void {
    if (parent === undefined && isFounder) this.#report('founded', id)
    if (parent === undefined || parent !== previous) return
    this.#leaderChanged = { lineage: id, term: this.#leaderChanged?.term ?? 0 }
    this.#report('recovered', id)
  }

  #report(type: GroupTransition['type'], lineage: LineageId, election?: Pick<GroupTransition, 'leader' | 'term'>): void {
    const { groupId, label, onTransition } = this.#member
    onTransition({ type, group: groupId, name: label.name, lineage, ...election })
  }
}
