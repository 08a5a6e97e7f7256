import type { Index, LineageId } from '../../logic/types.ts'

interface Reached {
  readonly lineage: LineageId | undefined
  readonly index: Index
}

/** Notices that a member's state has gone back, as after a disk error or a rejoin, until it has its earlier writes again. */
export class Rebuild {
  /** What the state had reached at the latest change of the position. */
  #latest: Reached = { lineage: undefined, index: 0 }
  /** What the state had reached before it went back. */
  #former: Reached | undefined

  get isUnderWay(): boolean {
    return this.#former !== undefined
  }

  /** Called when the state is known to be current. A group that has lost writes may never reach the former index. */
  end(): void {
    this.#former = undefined
  }

  /** Called at each change of the position. The indexes of two lineages cannot be compared, so any state of another lineage ends a rebuild. */
  follow(now: Reached): void {
    const before = this.#former ?? this.#latest
    const isBehind = now.index < before.index && (now.index === 0 || now.lineage === before.lineage)
    this.#former = isBehind ? before : undefined
    this.#latest = now
  }
}
