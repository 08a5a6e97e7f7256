import { expect, it } from 'vitest'
import { QueueWorld } from './kit.ts'

const HOUR = 3_600_000

/** Returns a leader with a worker, and the time on the leader's clock at which each job has started. */
async function withWorker(world) {
  const queue = await world.queue()
  const { endpoint } = world.nodeOf(queue)
  const starts = {}
  queue.work(({ id }) => void (starts[id] = endpoint.clock.now()))
  return { queue, starts, clock: endpoint.clock, step: (ms) => world.sim.stepClock(endpoint, ms) }
}

const within = (from, ms) => expect.toSatisfy((time) => time >= from && time <= from + ms)

it('a job starts at its date after the clock has jumped ahead, and a delay still takes its time', async () => {
  await using world = new QueueWorld('sleep')
  const { queue, starts, clock, step } = await withWorker(world)
  const now = Math.ceil(clock.now())
  await world.add(queue, ['ahead'], { at: now + 3 * HOUR + 4_000 })
  await world.add(queue, ['passed'], { at: now + HOUR })
  await world.add(queue, ['tomorrow'], { at: now + 24 * HOUR })
  await world.add(queue, ['delayed'], { delay: '1h' })
  step(3 * HOUR)
  await world.pass(7_000)
  expect(starts).toEqual({ passed: within(now + 3 * HOUR, 2_000), ahead: within(now + 3 * HOUR + 4_000, 2_000) })
})

it('a job waits for its date after the clock has stepped back, and a delay does not', async () => {
  await using world = new QueueWorld('back')
  const { queue, starts, clock, step } = await withWorker(world)
  const now = Math.ceil(clock.now())
  await world.add(queue, ['dated'], { at: now + 2_000 })
  await world.add(queue, ['delayed'], { delay: '2s' })
  step(-5_000)
  await world.pass(8_000)
  expect(starts).toEqual({ delayed: within(now - 3_000, 1_000), dated: within(now + 2_000, 1_000) })
})

it.each([
  ['a little ahead', 2_000],
  ['past the date', 30_000],
  ['behind', -30_000],
])("a job starts at its date on the leader's clock, although the adder's clock is %s", async (_, skew) => {
  await using world = new QueueWorld('skew')
  const { starts, clock } = await withWorker(world)
  const adder = await world.observer()
  world.sim.stepClock(world.nodeOf(adder).endpoint, skew)
  const now = Math.ceil(clock.now())
  await world.add(adder, ['dated'], { at: now + 4_000 })
  await world.add(adder, ['past'], { at: now - HOUR })
  await world.pass(7_000)
  expect(starts).toEqual({ past: within(now, 1_000), dated: within(now + 4_000, 2_000) })
})
