import type { Build } from '../builds.ts'
import { alternate } from '../rows/alternate.ts'
import { Keepers } from '../rows/collections/keepers.ts'
import { fill, readLate } from '../rows/collections/late.ts'
import { moreRuns, RELEASE } from './section.ts'
import type { Section } from './section.ts'

const WARM_PASSES = 3

export const localReads: Section = {
  title: 'local reads',
  rows: [{ name: `CPU time of a Map's \`get\` ÷ release ${RELEASE}`, ours: 'current', peer: 'release', unit: 'ns', floor: 1.1, goal: 1 }],
  async run(context) {
    await using stack = new AsyncDisposableStack()
    const start = async ({ launch }: Build): Promise<() => Promise<number>> => {
      const child = stack.adopt(launch(this.title, 'replica'), (each) => each.stop())
      await child.next('ready')
      const read = async (): Promise<number> => {
        child.tell({ type: 'measure' })
        return (await child.next<{ ns: number }>('measured')).ns
      }
      for (let pass = 0; pass < WARM_PASSES; pass += 1) await read()
      return read
    }
    const trials = { current: await start(context.current), ...(context.release && { release: await start(context.release) }) }
    return await alternate(this.title, 3 * moreRuns(context), trials)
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
