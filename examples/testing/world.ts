import assert from 'node:assert/strict'
import { test } from 'node:test' // vitest works too
import { simWorld } from 'mosaik/testing'
import { openBoxOffice } from './seats.ts'

for (const seed of [1, 2, 3]) {
  test(`each seat is sold once, seed ${seed}`, async () => {
    await using world = simWorld({ seed, loss: 0.02 })
    await world.run(async () => {
      const first = await world.node('my-app', { replicas: 3 })
      const options = { replicas: 3, bootstrap: first.local.addresses }
      const nodes = [first, await world.node('my-app', options), await world.node('my-app', options)]
      const offices = nodes.map(openBoxOffice)
      assert.equal(await offices[0]!.reserve('7A'), true)

      world.partition(first) // cut off from the other two, which continue
      const attempts = offices.flatMap((office) => ['7A', '7B', '7C'].map((seat) => office.reserve(seat)))
      await world.run('10s') // virtual time
      world.heal()

      assert.equal((await Promise.all(attempts)).filter(Boolean).length, 2) // 7B and 7C
    })
  })
}
