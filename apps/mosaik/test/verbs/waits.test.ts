/** No verb waits for ever in silence: it ends with an error, or warns that it is still waiting. */
import { format } from 'node:util'
import { createWatch, silentLogger, sleep } from '@mosaik/core'
import { defineMap } from '@mosaik/node'
import { expect, it } from 'vitest'
import { BENCH } from '../../src/bench/stream.ts'
import { FAST } from './collections.ts'
import { simulate, Ticks } from './simulated.ts'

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

it('pub warns when a consumer stops reading', () =>
  simulate(async ({ node, background }, world) => {
    const { streams } = await node('ann')
    streams.consume(Ticks)
    const warning = createWatch('')
    const logger = { ...silentLogger, warn: (...words: unknown[]) => warning.set(format(...words)) }
    await using _pub = background('pub ticks 1 --count 1000000', logger)
    await sleep(world.clock, 6_000)
    expect(warning.value).toContain('a consumer of ticks takes no more items; still waiting')
  }))
