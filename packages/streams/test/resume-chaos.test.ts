import { describe, expect, test } from 'vitest'
import { sized } from '../../../tools/test/time.ts'
import { defineStream } from '../src/index.ts'
import type { Consumer } from '../src/index.ts'
import { range, TestWorld } from './support/world.ts'
import type { Node } from './support/world.ts'

const Numbers = defineStream<number>('numbers', undefined, { producer: { lagging: 'wait' } })

/** Reads with random pauses until the consumer ends, and returns the numbers that it has read. */
async function read(world: TestWorld, consumer: Consumer<number>, pauseMs: number): Promise<number[]> {
  const got: number[] = []
  try {
    for await (const n of consumer) {
      got.push(n)
      if (n % 50 === 0) await world.sim.run(`${Math.floor(world.sim.prng.float() * pauseMs)}ms`)
    }
  } catch {
    // its node has crashed
  }
  return got
}

/** Injects one fault of up to 12 s between the producer and one or all consumer nodes. */
async function fault(world: TestWorld, producer: Node, consumer: Node): Promise<void> {
  const { sim } = world
  const kind = sim.prng.uint32() % 5
  const time = `${Math.floor(sim.prng.float() * 12_000)}ms` as const
  if (kind === 0) return void sim.breakConnection(producer.endpoint, consumer.endpoint)
  if (kind === 1) {
    const paused = sim.prng.float() < 0.5 ? producer.endpoint : consumer.endpoint
    sim.pause(paused)
    await world.pass(time)
    return sim.resume(paused)
  }
  const [from, to] = sim.prng.float() < 0.5 ? [producer, consumer] : [consumer, producer]
  const heal = sim.partition(from.endpoint, kind === 2 ? undefined : to.endpoint, { oneWay: kind === 4 })
  await world.pass(time)
  heal()
}

async function storm(seed: number): Promise<void> {
  const world = new TestWorld(seed)
  const { sim } = world
  try {
    await sim.run(
      async () => {
        const nodes = [await world.node(), await world.node(), await world.node(), await world.node()] as const
        const [source, fast, slow] = nodes
        let mortal: Node = nodes[3]
        const producer = source.streams.produce(Numbers, { bufferSize: 1 + (sim.prng.uint32() % 40), onlineWhen: { minimumOf: 3 } })
        const lasting = [fast.streams.consume(Numbers), slow.streams.consume(Numbers, { bufferSize: 7 }), slow.streams.consume(Numbers)]
        const reads = [read(world, lasting[0]!, 0), read(world, lasting[1]!, 4000), read(world, lasting[2]!, 100)]
        const lives = [read(world, mortal.streams.consume(Numbers), 0)]
        await producer.when.online()
        await world.pass('100ms') // after a first round trip a subscription can be resumed
        let accepted = 0
        let running = true
        const sending = (async () => {
          while (running) {
            await producer.send(accepted)
            accepted += 1
            if (sim.prng.float() < 0.1) await sim.run(`${Math.floor(sim.prng.float() * 200)}ms`)
          }
        })()
        for (let i = 0; i < 12; i++) {
          await fault(world, source, [fast, slow][i % 2] as Node)
          if (i % 4 === 3) {
            mortal = world.nodeOn(await sim.restart(mortal.endpoint))
            lives.push(read(world, mortal.streams.consume(Numbers), 0))
          }
          await world.pass('3s')
          for (const { producers } of lasting) expect(producers.map(({ state }) => state)).toEqual(['connected'])
          await world.pass(`${Math.floor(sim.prng.float() * 2000)}ms`)
        }
        running = false
        await sending
        await world.pass('60s')
        await producer.close()
        await world.pass('60s')
        for (const consumer of lasting) await consumer.close()
        await mortal.streams.close()
        expect(accepted).toBeGreaterThan(1000)
        for (const got of await Promise.all(reads)) expect(got).toEqual(range(0, accepted))
        for (const got of await Promise.all(lives.slice(-1))) expect(got).toEqual(range(got[0] ?? 0, accepted))
      },
      { within: '60m' },
    )
  } finally {
    await sim.close()
  }
}

describe('every accepted item arrives once and in order, whatever happens to connections', () => {
  test.for(range(1, sized(11, 21)))('seed %i', { tags: ['slow'] }, (seed) => storm(seed))
})
