import { LISTEN } from '../listen.ts'
import { pause } from '../pause.ts'
import { watchCpu } from '../processes.ts'
import { alternate } from '../rows/alternate.ts'
import { sample, startStream, startSubject, warm, withChildren } from '../rows/flows.ts'
import type { Ends, Start } from '../rows/flows.ts'
import { select } from './section.ts'
import type { Row, Section } from './section.ts'

const LEAD_IN_MS = 200
const DRAIN_STEP_MS = 100
const MAX_DRAIN_STEPS = 50
/** Share of a core below which the receivers count as idle. */
const IDLE = 0.2

export const oneToOne: Section = section(1, [
  { name: 'stream of bytes, 1 → 1 ÷ NATS', ours: 'bytes', peer: 'NATS', unit: '/s' },
  { name: 'stream of objects, 1 → 1 ÷ NATS', ours: 'objects', peer: 'NATS', unit: '/s', floor: 1.2, goal: 1.5 },
])

export const fanOut: Section = section(8, [
  { name: 'stream of bytes, 1 → 8 ÷ NATS', ours: 'bytes', peer: 'NATS', unit: '/s', floor: 1.5, goal: 2 },
])

/** Starts and warms each flow once. A flow is paused while another one is measured. */
function section(consumers: number, rows: readonly Row[]): Section {
  const title = `streams 1 to ${consumers}`
  return {
    title,
    rows,
    run(context) {
      const { runs, ms, nats, current } = context
      const flows = select<(start: Start) => Promise<Ends>>(context, {
        bytes: (start) => startStream(start, { listen: LISTEN, items: 'bytes', consumers }),
        objects: (start) => startStream(start, { listen: LISTEN, items: 'objects', consumers }),
        NATS: nats !== undefined && ((start) => startSubject(start, nats.port, consumers)),
      })
      return withChildren(
        title,
        async (start) => {
          const trials: Record<string, () => Promise<number>> = {}
          for (const [name, startFlow] of Object.entries(flows)) {
            const ends = await startFlow(start)
            await warm(ends.receivers)
            await drain(ends)
            trials[name] = () => rateOf(ends, ms)
          }
          return await alternate(title, runs, trials)
        },
        current.launch,
      )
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
  for (let step = 0; step < MAX_DRAIN_STEPS; step += 1) {
    const used = watchCpu(receivers.map(({ pid }) => pid))
    await pause(DRAIN_STEP_MS)
    const { cpu, seconds } = used()
    if (Number.isNaN(cpu) || cpu / seconds < IDLE) return
  }
  throw new Error(`the receivers are still busy ${(MAX_DRAIN_STEPS * DRAIN_STEP_MS) / 1_000} s after their sender was paused`)
}
