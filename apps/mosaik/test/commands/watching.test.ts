import { format } from 'node:util'
import { silentLogger, sleep } from '@mosaik/core'
import { expect, it } from 'vitest'
import { simulate, Ticks } from './simulated.ts'

function listener() {
  const warnings = []
  return { warnings, logger: { ...silentLogger, warn: (...words) => void warnings.push(format(...words)) } }
}

it('sub leaves waiting items to their consumer, says so once, and then shows them too', () =>
  simulate(async ({ node, background }, world) => {
    const producer = (await node('ann')).streams.produce(Ticks)
    const sent = producer.send(7)
    const { warnings, logger } = listener()
    await using sub = background('sub ticks', logger)
    await sleep(world.clock, 10_000)
    expect(warnings).toEqual([expect.stringMatching(/producer of ticks on ann has too few consumers.*--take/)])
    const consumer = (await node('bob')).streams.consume(Ticks)
    await sent
    expect([await consumer.receive(), await sub.next()]).toEqual([7, 7])
  }))

it('sub names a consumer that does not read as the cause of its silence', () =>
  simulate(async ({ node, background }, world) => {
    const producer = (await node('ann')).streams.produce(Ticks, { bufferSize: 1 })
    const bob = await node('bob')
    bob.streams.consume(Ticks, { bufferSize: 1 })
    for (const n of [1, 2, 3]) producer.send(n).catch(() => {})
    await sleep(world.clock, 2_000)
    const { warnings, logger } = listener()
    await using _sub = background('sub ticks', logger)
    await sleep(world.clock, 6_000)
    expect(warnings).toEqual([expect.stringContaining('has a consumer that does not read')])
  }))

it('sub says that a producer refuses it', () =>
  simulate(async ({ node, background }, world) => {
    const ann = await node('ann')
    ann.streams.produce(Ticks, { require: (peer) => peer.hasTag('trader') })
    const { warnings, logger } = listener()
    await using _sub = background('sub ticks', logger)
    await sleep(world.clock, 6_000)
    expect(warnings).toEqual([expect.stringMatching(/a producer of ticks refuses this node.*--tags/)])
  }))
