import type { Collection, Collections, Version } from '@mosaik/collections'
import { mapWatch } from '@mosaik/core'
import type { ApplyContext, LogStore } from '@mosaik/raft'
import { consensusOf } from '../../groups/world/consensus.ts'
import type { Life } from '../../groups/world/machine.ts'
import { MemberRun } from '../../groups/world/member.ts'
import type { Kind } from '../kinds/kind.ts'
import { KINDS_BY_NAME } from '../kinds/kinds.ts'
import type { CollectionPlan } from '../plan/types.ts'
import type { CollectionsSim } from './collections-sim.ts'
import { textOf } from './text.ts'
import type { NumberedWrite, Stamp, Witness, WriteReply } from './watched.ts'

/** What a handle shows at one moment, and which version it says that is. */
export interface Reading {
  readonly run: CollectionRun
  readonly version: Version
  readonly shown: string
  /** The member that it was then. */
  readonly member: string
}

/** A process's handle on one collection. */
export class CollectionRun extends MemberRun implements Witness {
  declare readonly plan: CollectionPlan
  readonly kind: Kind
  handle!: Collection<unknown>
  /** What reads on and on, and ends with the handle. */
  readonly following: Promise<void>[] = []
  /**
   * It is about to leave its lineage, and has added its uncommitted entries or an earlier contribution to its state. Until the next position,
   * that state belongs to no version.
   */
  isLeaving = false
  /** Writes that it applied while leaving, as `lineage index`. */
  readonly tail = new Set<string>()
  readonly #sim: CollectionsSim
  #isCovered: ((stamp: Stamp) => boolean) | undefined

  constructor(sim: CollectionsSim, life: Life, plan: CollectionPlan, inner: LogStore | undefined) {
    super(sim, life, plan, inner)
    this.#sim = sim
    this.kind = KINDS_BY_NAME[plan.kind]
  }

  override get mayWrite(): boolean {
    return this.life.machine.plan.preference !== 'observer'
  }

  get digest(): string {
    return textOf(this.kind.shown(this.handle))
  }

  get retention(): number {
    return this.plan.retention
  }

  open(collections: Collections): void {
    const { fetchBatchSize } = this.plan
    const definition = this.kind.define(this.plan, {
      consensus: consensusOf(this.plan),
      ...(fetchBatchSize !== undefined && { sync: { fetchBatchSize } }),
    })
    const options = { storage: this.store }
    this.handle = this.mayWrite ? collections.writer(definition, options) : collections.reader(definition, options)
    mapWatch(this.group.position, ({ index }) => this.#onPosition(index))
  }

  read(): Reading {
    return { run: this, version: this.handle.version, shown: this.digest, member: this.memberId }
  }

  calling(): number {
    if (this.#sim.calling === 0) throw new Error('something is sent that nobody has asked for')
    return this.#sim.calling
  }

  paddingOf(id: number): number {
    return this.#sim.callOf(id)?.padding ?? 0
  }

  joined(group: MemberRun['group']): void {
    this.group = group
  }

  wrote(write: NumberedWrite, reply: WriteReply, context: ApplyContext, stamp?: Stamp): void {
    if (stamp === undefined) this.truth.refused.add(write.id)
    else this.#sim.stamps.set(write.id, stamp)
    if (context.index > Math.max(this.group.committed.value, this.asked.state?.commit ?? 0)) {
      this.isLeaving = true
      this.tail.add(`${this.lineage} ${context.index}`)
    } else this.onApplied({ change: write, reply: textOf(reply), chain: this.digest }, context)
  }

  merged(isCovered: (stamp: Stamp) => boolean): void {
    this.#isCovered = isCovered
    this.isLeaving = true // unless the position of a last piece follows at once
  }

  #onPosition(index: number): void {
    const [entry, isCovered] = [this.asked.log.at(index), this.#isCovered]
    this.#isCovered = undefined
    this.isLeaving = false
    if (isCovered !== undefined && entry?.data.kind === 'piece' && !this.truth.merges.has(entry)) {
      const changes = new Set([...this.#sim.stamps].filter(([, stamp]) => isCovered(stamp)).map(([id]) => id))
      const state = this.handle.snapshot()
      const values = new Map(this.plan.kind === 'map' ? (state as ReadonlyMap<unknown, unknown>) : [[undefined, state]])
      this.markCommitted(index)
      this.truth.merges.set(entry, { chain: this.digest, changes, values })
    }
    this.#sim.tell((probe) => probe.onRead?.(this.read()))
  }
}
