import assert from 'node:assert/strict'
import { test } from 'node:test' // vitest works too
import { createNetwork } from 'mosaik'
import { openBoxOffice } from './seats.ts'

test('a seat is sold once', async () => {
  await using network = await createNetwork('my-app', { listen: [] })
  const office = openBoxOffice(network)
  assert.equal(await office.reserve('7A'), true)
  assert.equal(await office.reserve('7A'), false)
})
