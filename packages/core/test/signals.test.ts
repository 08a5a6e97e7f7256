import { expect, it } from 'vitest'
import { isRepeatedSignal } from '../src/system/signals.ts'

it.each([
  ['SIGINT', 0, true],
  ['SIGINT', 299, true],
  ['SIGINT', 300, false],
  ['SIGTERM', 0, false],
] as const)('SIGINT, and %s %i ms later, is the same request: %s', (signal, later, isSame) => {
  expect(isRepeatedSignal({ signal: 'SIGINT', at: 1_000 }, { signal, at: 1_000 + later })).toBe(isSame)
})
