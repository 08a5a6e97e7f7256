import { expect, it } from 'vitest'
import type { ChildEvent } from '../src/demo/child.ts'
import { failedChecks } from '../src/demo/summary.ts'
import type { FinalEvents } from '../src/demo/summary.ts'

const trader: ChildEvent = { sent: 10, acknowledged: 10, rejected: 1, repeated: 3 }
const state: ChildEvent = {
  instructions: 20, orders: 15, ordersOpen: 4, ordersFilled: 8, ordersCancelled: 3, rejected: 2, fills: 9, lotsBought: '40', notional: '400', digest: 'a', broken: [],
} // prettier-ignore
const observer: ChildEvent = { fills: 9, lots: '40', notional: '400', lost: 0 }
const right: FinalEvents = { traders: [trader, trader], matchers: [state, state, state], observer }

it('finds nothing where everything adds up', () => {
  expect(failedChecks(right)).toEqual([])
})

it.each<[string, Partial<FinalEvents>]>([
  ['different states', { matchers: [state, { ...state, digest: 'b' }] }],
  ['0 different states', { matchers: [] }],
  ['1 different states', { matchers: [{ ...state, digest: undefined }] }],
  ['counted 3 rejected instructions, but the market rejected 2', { traders: [trader, { ...trader, rejected: 2 }] }],
  ['39 lots on the stream, but 40, 40', { observer: { ...observer, lots: '39' } }],
  ['401 ticks on the stream', { observer: { ...observer, notional: '401' } }],
  ['violates an accounting invariant', { matchers: [{ ...state, broken: ['lots'] }] }],
  ['19 were acknowledged', { traders: [trader, { ...trader, acknowledged: 9 }] }],
  ['matchers accepted 20, 19', { matchers: [state, { ...state, instructions: 19 }] }],
  ['20 accepted instructions are not the sum', { matchers: [{ ...state, rejected: 1 }] }],
  ['15 orders are not the sum', { matchers: [{ ...state, ordersOpen: 5 }] }],
  ['8 fills on the stream', { observer: { ...observer, fills: 8 } }],
  ['no order was filled', { matchers: [{ ...state, fills: 0 }], observer: { ...observer, fills: 0 } }],
  ['1 fills were lost', { observer: { ...observer, lost: 1 } }],
])('says what does not: %s', (words, wrong) => {
  expect(failedChecks({ ...right, ...wrong }).join('\n')).toContain(words)
})
