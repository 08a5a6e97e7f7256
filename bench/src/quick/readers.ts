import type { LocalRead } from '../roles/replica.ts'
import { alternate } from '../rows/alternate.ts'
import { Keepers } from '../rows/collections/keepers.ts'
import { fill, readLate } from '../rows/collections/late.ts'
import { moreRuns, RELEASE, select } from './section.ts'
import type { Row, Section } from './section.ts'

const WARM_PASSES = 3

/** The floor allows for a tenth of noise. */
const localRead = (label: string, read: LocalRead): Row => ({
  name: `CPU time of ${label} ÷ release ${RELEASE}`,
  ours: `current, ${read}`,
  peer: `release, ${read}`,
  unit: 'ns',
  floor: 1.1,
  goal: 1,
})

export const localReads: Section = {
  title: 'local reads',
  rows: [localRead("a Map's `get`", 'get'), localRead('a weak read', 'query')],
  async run(context) {
    await using stack = new AsyncDisposableStack()
    const trials: Record<string, () => Promise<number>> = {}
    for (const side of ['current', 'release'] as const) {
      const build = context[side]
      if (build === undefined) continue
      const child = stack.adopt(build.launch(this.title, 'replica'), (each) => each.stop())
      await child.next('ready')
      for (const read of ['get', 'query'] satisfies LocalRead[]) {
        const measure = async (): Promise<number> => {
          child.tell({ type: 'measure', read })
          return (await child.next<{ ns: number }>('measured')).ns
        }
        for (let pass = 0; pass < WARM_PASSES; pass += 1) await measure()
        trials[`${side}, ${read}`] = measure
      }
    }
    return await alternate(this.title, 3 * moreRuns(context), select(context, trials))
  },
}

export const lateReader: Section = {
  title: 'late reader',
  rows: [{ name: 'longest stall of a reader that fetches a million entries', ours: 'stall', unit: 'ms', floor: 110, goal: 20 }],
  async run({ runs, current: { launch } }) {
    await using keepers = await Keepers.start(this.title, ['Map'], launch)
    const version = await fill(keepers)
    return await alternate(this.title, runs, { stall: async (row) => (await readLate(row, keepers, version, launch)).ms })
  },
}
