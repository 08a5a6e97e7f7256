import { sleep } from '@mosaik/core'
import { expect, it } from 'vitest'
import { simulate, Ticks } from './simulated.ts'

it('doctor warns of a consumer that cannot connect to its producer, until it can', { tags: ['slow'] }, () =>
  simulate(async ({ node, mosaik }, world) => {
    await node('hub')
    const [ann, bob] = [await node('ann'), await node('bob')]
    const warnings = async () => (await mosaik('doctor')).filter(({ check, verdict }) => verdict !== 'ok' && check !== 'log')
    const heal = world.partition(ann, bob)
    await sleep(world.clock, 15_000)
    ann.streams.produce(Ticks)
    bob.streams.consume(Ticks)
    await sleep(world.clock, 50_000)
    expect(await warnings()).toMatchObject([
      { check: 'links', verdict: 'warning', text: expect.stringContaining('bob has had no connection to its producer ann for') },
      { check: 'streams', verdict: 'warning', text: expect.stringContaining('consumers on bob miss') },
    ])
    heal()
    await sleep(world.clock, 35_000)
    expect(await warnings()).toEqual([])
  }),
)
