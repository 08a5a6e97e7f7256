import { expect, it } from 'vitest'
import { nextTime } from '../../src/driver/apply/log-time.ts'

it.each([
  [100_001, 100_001],
  [40_000, 100_000],
  [39_999, 39_999],
])("after the time 100000, a leader's clock of %d gives %d", (now, expected) => {
  expect(nextTime({ now: 100_000, key: '' }, { now, key: Uint8Array.of(7) })).toEqual({ now: expected, key: '07' })
})
