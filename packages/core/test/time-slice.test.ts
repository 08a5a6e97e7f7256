import { timeSlice } from '@mosaik/core/internal'
import { systemClock } from '@mosaik/core/system'
import { expect, it } from 'vitest'

it('shares one budget between loops, which take turns with each other and with the event loop', async () => {
  let now = 0
  const clock = { ...systemClock, monotonic: () => now }
  let trace = ''
  const loop = async (name: string): Promise<void> => {
    const slice = timeSlice(clock)
    for (let i = 0; i < 4; i++) {
      if (slice.isOver) await slice.next()
      trace += name
      now += 6
      setImmediate(() => (trace += '.'))
    }
  }
  await Promise.all(['a', 'b', 'c'].map(loop))
  expect(trace).toBe('aa..aa..bb..cc..bb..cc')
})
