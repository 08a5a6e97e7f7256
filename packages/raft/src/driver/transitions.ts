import type { PeerId } from '@mosaik/core'
import type { Lineage } from '../logic/lineage/lineage.ts'
import type { LineageId, Term } from '../logic/types.ts'
import type { GroupTransition } from '../types.ts'
import type { MemberInit } from './member-init.ts'

/** Reports the elections and new lineages that a member witnesses. The leader that it finds when it joins a lineage was elected earlier, and is not reported. */
export class Transitions {
  readonly #member: MemberInit
  /** Lineage and term of the latest leader that this member has known. */
  #led: { readonly lineage: LineageId; readonly term: Term } | undefined

  constructor(member: MemberInit) {
    this.#member = member
  }

  led(leader: PeerId | undefined, lineage: LineageId | undefined, term: Term): void {
    if (leader === undefined || lineage === undefined) return
    const isWitness = leader === this.#member.me || (this.#led?.lineage === lineage && this.#led.term < term)
    this.#led = { lineage, term }
    if (isWitness) this.#report('elected', lineage, { leader, term })
  }

  /** This member has entered a lineage: as its founder, from its parent, or as a newcomer. */
  entered({ id, parent }: Lineage, previous: LineageId | undefined, isFounder: boolean): void {
    if (parent === undefined && isFounder) this.#report('founded', id)
    if (parent === undefined || parent !== previous) return
    this.#led = { lineage: id, term: this.#led?.term ?? 0 }
    this.#report('recovered', id)
  }

  #report(type: GroupTransition['type'], lineage: LineageId, election?: Pick<GroupTransition, 'leader' | 'term'>): void {
    const { groupId, label, onTransition } = this.#member
    onTransition({ type, group: groupId, name: label.name, lineage, ...election })
  }
}
