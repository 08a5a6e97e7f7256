import assert from 'node:assert/strict'
import { test } from 'node:test' // vitest works too
import { defineMap } from 'mosaik'
import { simWorld } from 'mosaik/testing'

test('a login expires', async () => {
  await using world = simWorld({ seed: 1 })
  const network = await world.run(() => world.node('my-app'))
  const logins = network.database('shop').writer(defineMap<string, string>('logins'))
  await world.run(() => logins.set('token', 'kim', { ttl: '12h' }))

  await world.skip('11h')
  assert.equal(logins.get('token'), 'kim')
  await world.skip('1h')
  assert.equal(logins.get('token'), undefined)
})
