import { expect, test } from 'vitest'
import { callSite, traced } from '../src/async/call-site.ts'
import { MosaikError } from '../src/check/error.ts'

test('32 calls in a row get a stack trace, and then 20 a second', () => {
  let now = 0
  const clock = { monotonic: () => now }
  const tracesOf = (calls) => Array.from({ length: calls }, () => callSite(tracesOf, clock)).filter(({ stack }) => stack).length
  expect([tracesOf(100), tracesOf(100)]).toEqual([32, 0])
  now += 1_000
  expect(tracesOf(100)).toBe(20)
  now += 60_000
  expect(tracesOf(100)).toBe(32)
})

test('the error of a call without a trace names the function that awaits it', async () => {
  const clock = { monotonic: () => 0 }
  const error = new MosaikError('ERR_CLOSED', 'closed')
  const call = (outcome) => traced(outcome, call, clock)
  async function placeOrder() {
    await call(Promise.reject(error))
  }
  for (let i = 0; i < 100; i++) await call(Promise.resolve())
  await expect(placeOrder()).rejects.toBe(error)
  expect(error.stack).toMatch(/\n {2}called\n +at async placeOrder /)
})
