import { expect, it } from 'vitest'
import { sized } from '../../../../tools/test/time.ts'
import { playSeed } from './faults.ts'

it.each(Array.from({ length: sized(2, 50) }, (_, i) => i + 1))('loses, doubles and rolls back no job with the seed %d', async (seed) => {
  const { orders, effects, acknowledged, started, rows } = await playSeed(seed)
  expect(acknowledged.length).toBeGreaterThan(10)
  expect(orders).toEqual(expect.arrayContaining(acknowledged))
  expect(effects).toEqual(orders)
  expect(started).toEqual(new Set(orders))
  expect(rows).toBe(1)
})
