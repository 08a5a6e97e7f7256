/** Tests that no command waits forever in silence: it fails, or warns that it is still waiting. */
import { format } from 'node:util'
import { createWatch, silentLogger, sleep } from '@mosaik/core'
import type { Logger } from '@mosaik/core'
import { defineMap } from '@mosaik/node'
import { expect, it, vi } from 'vitest'
import { BENCH } from '../../src/commands/measure.ts'
import { FAST } from './collections.ts'
import { simulate, Ticks, voters } from './simulated.ts'

const Vault = defineMap<string, number>('vault', undefined, { ...FAST, secret: 'right' })

it.each(['group vault transfer', 'group vault recover', 'map vault ls', 'map vault watch'])('%s names a wrong secret', (command) =>
  simulate(async ({ node, mosaik }) => {
    await (await node('ann')).collections.writer(Vault).when.online()
    const refused = { code: 'ERR_NOT_ALLOWED', message: expect.stringContaining('another secret') }
    await expect(mosaik(`${command} --collection-secret wrong`)).rejects.toMatchObject(refused)
  }),
)

it.each([
  ['group stock transfer', 'ERR_OFFLINE'],
  ['group stock recover', 'ERR_TIMEOUT'],
  ['map stock set a 1', 'ERR_OFFLINE'],
  ['bench write stock', 'ERR_OFFLINE'],
])('%s ends when the group never gets a leader', (command, code) =>
  simulate(async ({ node, mosaik }) => {
    const { collections } = await node('ann')
    collections.writer(defineMap('stock', undefined, { consensus: { minMembers: 3 } }))
    await expect(mosaik(command)).rejects.toMatchObject({ code, message: expect.stringContaining('observer') })
  }),
)

it('bench stream ends when a beacon stops reading', () =>
  simulate(async ({ mosaik, node }) => {
    const { streams, discovery } = await node('ann')
    discovery.addTags('beacon')
    streams.consume(BENCH)
    await expect(mosaik('bench stream --seconds 5 --size 1')).rejects.toThrow('stopped reading')
  }))

it('pub warns when a consumer stops reading', { tags: ['slow'] }, () =>
  simulate(async ({ node, background }, world) => {
    const { streams } = await node('ann')
    streams.consume(Ticks)
    const warning = createWatch('')
    const logger = { ...silentLogger, warn: (...words: unknown[]) => warning.set(format(...words)) }
    await using _pub = background('pub ticks 1 --count 1000000', logger)
    await sleep(world.clock, 6_000)
    expect(warning.value).toContain('a consumer of ticks takes no more items; still waiting')
  }),
)

it('pub waits for every consumer that is there, also mosaik sub', { tags: ['slow'] }, () =>
  simulate(async ({ node, mosaik, background }, world) => {
    const [ann, bob] = [await node('ann'), await node('bob')]
    const consumers = [ann, bob, bob].map(({ streams }) => streams.consume(Ticks))
    await using sub = background('sub ticks')
    await sleep(world.clock, 2_000)
    expect(await mosaik('pub ticks 1')).toMatchObject([{ sent: 1, consumers: 3 }])
    expect(await Promise.all([...consumers.map((each) => each.receive()), sub.next()])).toEqual([1, 1, 1, 1])
  }),
)

it('pub ends when a slow consumer has all items, and fails with the number that a stuck one has left', { tags: ['slow'] }, () =>
  simulate(async ({ node, mosaik }, world) => {
    const consumer = (await node('ann')).streams.consume(Ticks, { bufferSize: 5 })
    const read = async (): Promise<void> => {
      while (consumer.stats.datums < 20) await consumer.receive().then(() => sleep(world.clock, 500))
    }
    expect(await Promise.all([mosaik('pub ticks 1 --count 20'), read()])).toMatchObject([[{ sent: 20 }], undefined])
    await expect(mosaik('pub ticks 1 --count 20')).rejects.toThrow('sent 20 items, but 15 deliveries')
  }),
)

it('pub names a consumer that does not subscribe', { tags: ['slow'] }, () =>
  simulate(async ({ node, mosaik }) => {
    const [ann, bob] = [await node('ann'), await node('bob')]
    ann.streams.consume(Ticks)
    bob.streams.consume(Ticks, { require: () => false })
    const warn = vi.fn<Logger['warn']>()
    expect(await mosaik('pub ticks 1', { logger: { ...silentLogger, warn } })).toMatchObject([{ sent: 1, consumers: 1 }])
    expect(warn.mock.calls).toEqual([[expect.stringContaining('have not subscribed'), 'bob']])
  }),
)

it('export --stale does not wait for a majority, and has the leased entries', { tags: ['slow'] }, () =>
  simulate(async (scene, world) => {
    const [ann, bob, eve] = await voters(scene, world)
    await eve.stock.insert('nuts', 2, { lease: true })
    for (const { network } of [ann, bob]) world.crash(network)
    await eve.stock.when.offline()
    using write = vi.spyOn(process.stdout, 'write').mockReturnValue(true)
    await scene.mosaik('map stock export --stale --format csv')
    expect(write.mock.calls.map(([text]) => text).join('')).toBe('key,value\nbolts,1\nnuts,2\n')
  }),
)
