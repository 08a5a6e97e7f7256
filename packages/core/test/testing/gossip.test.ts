import { expect, it } from 'vitest'
import { simWorld } from '../../src/testing/index.ts'

/** Connects all nodes with each other, publishes one message, and returns the copies that each other node gets on average. */
async function copies(count: number): Promise<number> {
  await using world = simWorld({ seed: 'mesh', traceLines: 100_000 })
  const endpoints = await Promise.all(Array.from({ length: count }, () => world.endpoint('net')))
  let heard = 0
  const topics = endpoints.map(({ gossip }) => gossip.join('news', () => (heard++, 'accept')))
  await world.run(Promise.all(endpoints.flatMap((from, i) => endpoints.slice(i + 1).map((to) => from.connect(to.addresses[0]!)))))
  await world.run('5s')
  topics[0]!.publish(Uint8Array.of(1))
  await world.run('10s')
  expect(heard).toBe(count - 1)
  return world.trace.lines().filter((line) => line.includes(' gossip ')).length / heard
}

it('sends duplicates, but forwards only in a mesh', async () => {
  expect(await copies(4)).toBe(3)
  expect(await copies(24)).toSatisfy((each: number) => each >= 4 && each <= 9)
})
