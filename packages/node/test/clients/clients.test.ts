import { defineMap } from '@mosaik/node'
import { simWorld } from '@mosaik/node/testing'
import { expect, it } from 'vitest'
import { ignoredVariables, withGroupVariables } from '../../../runtime/src/environment.ts'

const Flags = defineMap('flags')

it('takes client from MOSAIK_CLIENT, unless the option is set', () => {
  expect(withGroupVariables({}, { MOSAIK_CLIENT: 'true' })).toEqual({ client: true })
  expect(withGroupVariables({ client: false }, { MOSAIK_CLIENT: '1' })).toEqual({ client: false })
  expect(() => withGroupVariables({}, { MOSAIK_CLIENT: 'yes' })).toThrow('MOSAIK_CLIENT')
  expect(ignoredVariables({ MOSAIK_CLIENTS: '1' }, {}, {})).toEqual([expect.stringContaining('did you mean MOSAIK_CLIENT?')])
})

it('is not ready as a client until a replica serves it, and says why', async () => {
  await using world = simWorld({ seed: 1 })
  await world.run(async () => {
    const client = await world.node('shop', { client: true, logger: false })
    const flags = client.database('shop').writer(Flags)
    await new Promise((resolve) => world.clock.after(20_000, resolve))
    expect(client.whyNotReady()).toEqual([expect.stringMatching(/^database shop: no replica is known.*mosaik doctor/)])

    const replica = await world.node('shop', { bootstrap: client.local.addresses })
    await replica.database('shop').writer(Flags).insert('beta', true)
    await client.ready()
    expect(flags.get('beta')).toBe(true)
    expect(client.groups.describe()).toEqual([])
  })
})

it('rejects ready() when a copy does not fit, and is ready once that handle is closed', async () => {
  await using world = simWorld({ seed: 1 })
  await world.run(async () => {
    const replica = await world.node('shop')
    for (let i = 0; i < 4; i++) await replica.database('shop').writer(Flags).insert(i, 'x'.repeat(400_000))
    const client = await world.node('shop', { client: true, memoryLimit: '1MiB', logger: false, bootstrap: replica.local.addresses })
    const flags = client.database('shop').reader(Flags)
    await expect(client.database('shop').ready()).rejects.toMatchObject({ code: 'ERR_FULL' })
    await expect(client.ready()).rejects.toMatchObject({ code: 'ERR_FULL', message: expect.stringContaining('copy: false') })
    expect(client.whyNotReady()).toEqual([expect.stringContaining('the copy of the collection flags was dropped')])
    await flags.close()
    await client.ready()
  })
})
