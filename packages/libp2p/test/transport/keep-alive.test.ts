import { simWorld } from '@mosaik/core/testing'
import { expect, it } from 'vitest'
import { KeepAlive } from '../../src/transport/tls/keep-alive.ts'

/** Creates a `KeepAlive` whose peer responds after 1 ms while it is reachable. */
function scene(isDialer = true) {
  const world = simWorld({ seed: 1 })
  const { clock } = world
  const seen = { asked: [] as number[], stalled: [] as number[], silent: [] as number[], isThere: true }
  const exchange = () => {
    keepAlive.sent()
    if (seen.isThere) clock.after(1, () => keepAlive.received())
  }
  const keepAlive: KeepAlive = new KeepAlive({
    clock,
    isDialer,
    ask: () => {
      seen.asked.push(clock.monotonic())
      exchange()
    },
    onStalled: () => seen.stalled.push(clock.monotonic()),
    onSilent: () => seen.silent.push(clock.monotonic()),
  })
  const repeat = async (times: number, everyMs: number, step = exchange) => {
    for (let i = 0; i < times; i++) {
      step()
      await world.run(everyMs)
    }
  }
  return { world, keepAlive, seen, repeat, [Symbol.asyncDispose]: () => world.close() }
}

it.each([2, 20, 100, 500, 5_000])('a peer that answers every %i ms is never asked', async (ms) => {
  await using s = scene()
  await s.repeat(1_000, ms)
  expect(s.seen).toMatchObject({ asked: [], stalled: [], silent: [] })
})

it.each([2, 20, 100])('a sender that gets no answers to a message every %i ms adds at most a quarter of them', async (ms) => {
  await using s = scene()
  await s.repeat(1_000, ms, () => s.keepAlive.sent())
  expect(s.seen.asked.length).toBeLessThan(250)
  expect(s.seen.stalled).toEqual([])
})

it.each([true, false])('a busy connection that falls silent is asked at once, and stalls once (dialer: %s)', async (isDialer) => {
  await using s = scene(isDialer)
  await s.repeat(1_000, 2)
  s.seen.isThere = false
  const since = s.world.clock.monotonic()
  await s.world.run('2500ms')
  expect(s.seen.asked[0]! - since).toBeLessThan(35)
  expect(s.seen.stalled).toEqual([expect.closeTo(since + 250, -2)])
  expect(s.seen.silent).toEqual([expect.closeTo(since + 2_000, -2)])
  s.keepAlive.stop()
  await s.world.run('3s')
  expect(s.seen.silent).toHaveLength(1)
})

it('the questions end soon after the traffic', async () => {
  await using s = scene()
  await s.repeat(1_000, 2)
  await s.world.run('1m')
  expect(s.seen.asked.length).toBeLessThanOrEqual(6)
})

it.each([true, false])('only the dialer watches a quiet connection (dialer: %s)', async (isDialer) => {
  await using s = scene(isDialer)
  s.seen.isThere = false
  await s.repeat(1, 3_500)
  expect([s.seen.asked.length, s.seen.silent.length]).toEqual(isDialer ? [1, 1] : [0, 0])
})
