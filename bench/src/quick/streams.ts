import { LISTEN } from '../listen.ts'
import { pause } from '../pause.ts'
import { untilIdle } from '../processes.ts'
import { alternate } from '../rows/alternate.ts'
import { sample, startStream, startSubject, warm } from '../rows/flows.ts'
import type { Ends, Start } from '../rows/flows.ts'
import { select } from './section.ts'
import type { Row, Section } from './section.ts'

/** Further warm-up for each consumer, since all of them compile their code on the same cores. */
const WARM_EACH_MS = 200
const LEAD_IN_MS = 250

export const oneToOne: Section = section(1, [
  { name: 'stream of bytes, 1 → 1 ÷ NATS', ours: 'bytes', peer: 'NATS', unit: '/s' },
  { name: 'stream of objects, 1 → 1 ÷ NATS', ours: 'objects', peer: 'NATS', unit: '/s', goal: 1.5 },
])

export const fanOut: Section = section(8, [{ name: 'stream of bytes, 1 → 8 ÷ NATS', ours: 'bytes', peer: 'NATS', unit: '/s', goal: 2 }])

/** Starts and warms each flow once. A flow is paused while another one is measured. */
function section(consumers: number, rows: readonly Row[]): Section {
  const title = `streams 1 to ${consumers}`
  return {
    title,
    rows,
    async run(context) {
      const { runs, ms, nats, current } = context
      await using stack = new AsyncDisposableStack()
      const start: Start = (role, options) => stack.adopt(current.launch(title, role, options), (child) => child.stop())
      const flows = select<() => Promise<Ends>>(context, {
        bytes: () => startStream(start, { listen: LISTEN, items: 'bytes', consumers }),
        objects: () => startStream(start, { listen: LISTEN, items: 'objects', consumers }),
        NATS: nats !== undefined && (() => startSubject(start, nats.port, consumers)),
      })
      const trials: Record<string, () => Promise<number>> = {}
      for (const [name, startFlow] of Object.entries(flows)) {
        const ends = await startFlow()
        await warm(ends.receivers)
        await pause(WARM_EACH_MS * consumers)
        await drain(ends)
        trials[name] = () => rateOf(ends, ms)
      }
      return await alternate(title, runs, trials)
    },
  }
}

async function rateOf(ends: Ends, ms: number): Promise<number> {
  ends.sender.tell({ type: 'resume' })
  await pause(LEAD_IN_MS)
  const { rate } = await sample(ends, ms)
  await drain(ends)
  return rate
}

/** Pauses the sender, and waits until the receivers have taken what was queued for them. */
async function drain({ sender, receivers }: Ends): Promise<void> {
  sender.tell({ type: 'pause' })
  await untilIdle(receivers.map(({ pid }) => pid))
}
