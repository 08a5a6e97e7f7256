import assert from 'node:assert/strict'
import { test } from 'node:test' // vitest works too
import { fileLog } from 'mosaik'
import { simWorld } from 'mosaik/testing'
import { openBoxOffice } from './seats.ts'

test('a sold seat survives a power failure', async () => {
  await using world = simWorld({ seed: 1 })
  await world.run(async () => {
    const disk = world.disk('theatre')
    const storage = (group: string) => fileLog(`/data/${group}`, { disk: disk.mount() })
    const node = await world.node('my-app', { groups: { storage } })
    assert.equal(await openBoxOffice(node).reserve('7A'), true)

    world.crash(node)
    disk.cutPower() // loses what was not synced
    assert.equal(await openBoxOffice(await world.restart(node)).reserve('7A'), false)
  })
})
