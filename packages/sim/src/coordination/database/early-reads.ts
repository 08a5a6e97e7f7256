import { unlessEarly } from '../../form.ts'
import type { CoordinationMember } from '../harness/member.ts'
import type { CoordinationRun } from '../harness/run.ts'

/** The longest pauses between two reads, in ms. The short ones meet a replica in the middle of its log. */
const PAUSES_MS = [2, 20, 200] as const
/** Number of successful reads after which a process counts as started. */
const READS = 3

export const EARLY_READ_RULES = {
  'reads-are-loaded': 'a local read throws, or has every write that was acknowledged before its node started (docs/reference/databases.md)',
} as const
export const EARLY_READ_COUNTS = ['early reads that threw', 'reads after a start'] as const

type Run = Pick<CoordinationRun<keyof typeof EARLY_READ_RULES, (typeof EARLY_READ_COUNTS)[number]>, 'count' | 'violate' | 'draw'>

/** Reads at random times while a replica starts, without waiting for anything first. */
export class EarlyReads {
  readonly #run: Run
  readonly #acknowledged: { readonly value: string; readonly lineage: string }[] = []

  constructor(run: Run) {
    this.#run = run
  }

  acknowledge(value: string, lineage: string): void {
    this.#acknowledged.push({ value, lineage })
  }

  /** Call it when the process starts. `read` lists the values that the replica has. */
  async follow(member: CoordinationMember, read: () => Iterable<string>): Promise<void> {
    const run = this.#run
    const draw = run.draw.under(`early reads of ${member.name}`)
    const before = [...this.#acknowledged]
    const pauseMs = draw.pick(PAUSES_MS)
    let reads = 0
    for (let attempts = 0; reads < READS && member.isRunning; attempts++) {
      const shown = unlessEarly(() => new Set(read()))
      run.count(shown === undefined ? 'early reads that threw' : 'reads after a start')
      // The other side of a fork has the writes of its lineage until the merge. A replica may also be on its way to that side.
      const { lineage } = member
      if (shown !== undefined && (lineage !== undefined || reads === 0)) {
        reads++
        const missing = before.find((write) => write.lineage === (lineage ?? write.lineage) && !shown.has(write.value))
        if (missing !== undefined) run.violate('reads-are-loaded', `${member.name} reads ${shown.size} values, but not ${missing.value}`)
      }
      await member.sleep(draw.float(0, pauseMs + attempts))
    }
  }
}
