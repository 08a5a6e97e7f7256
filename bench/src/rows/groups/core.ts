import { startChild } from '../../child.ts'
import { median, short } from '../../stats.ts'
import { progress } from '../../table.ts'
import type { Bench } from '../../table.ts'
import { goal } from './goals.ts'

const BATCHES = [1, 64, 1_024]
/**
 * Entries per second of `@coaty/consensus.raft` 1.0.0, measured in the same way on two similar cores. It is not run
 * here, because it needs sqlite3 and a broker.
 */
const COATY = [133_000, 214_000, 134_000]
/** Entries per second that openraft has published, for 16 workers on an M1 Max. */
const OPENRAFT = [33_000, 912_000, 3_000_000]

export const coreAlone: Bench = {
  title: 'Groups: the core alone',
  async run({ runs, ms }) {
    const all: number[][] = []
    for (let run = 0; run < runs; run += 1) {
      const child = startChild(this.title, 'core', { batches: BATCHES, ms: ms / 2 })
      try {
        all.push((await child.next<{ rates: number[] }>('measured')).rates)
      } finally {
        await child.stop()
      }
      progress(`  ${run + 1}/${runs}: ${all.at(-1)?.map(short).join('/s  ')}/s`)
    }
    const rates = BATCHES.map((_, at) => median(all.map((one) => one[at] ?? NaN)))
    const [, many = NaN, flood = NaN] = rates
    const slowest = Math.min(...rates.map((rate, at) => rate / (COATY[at] ?? NaN)))
    return {
      title: this.title,
      head: ['three cores in one process, 256 B', 'entries/s', '@coaty/consensus.raft', 'openraft, published'],
      rows: BATCHES.map((batch, at) => [`batches of ${batch}`, ...[rates, COATY, OPENRAFT].map((each) => short(each[at] ?? NaN))]),
      goals: [
        goal('more', '÷ coaty, the least of the three', slowest, [2, undefined, undefined]),
        goal('more', 'batches of 64 ÷ coaty', many / (COATY[1] ?? NaN), [2, 5]),
        goal('more', 'batches of 1024 ÷ openraft', flood / (OPENRAFT[2] ?? NaN), [undefined, undefined, 0.8]),
      ],
      note: 'Function calls replace the network, and disk writes complete at once. The last two columns were not measured in this run: coaty ran on two similar cores without sqlite3, and the figures of openraft are as published (M1 Max, 16 workers).',
    }
  },
}
