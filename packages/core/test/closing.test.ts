import { createClosing } from '@mosaik/core'
import { expect, test } from 'vitest'

test('an end runs once, also when it leads to itself, and everyone waits for the same', async () => {
  const closing = createClosing()
  const { promise, resolve } = Promise.withResolvers<void>()
  let runs = 0
  const close = (): Promise<void> =>
    closing.run((done) => {
      runs++
      expect([closing.hasBegun, close()]).toEqual([true, done])
      return promise
    })
  expect(closing.hasBegun).toBe(false)
  const first = close()
  expect(close()).toBe(first)
  resolve()
  await first
  expect(runs).toBe(1)
})

test('an end that fails fails for everyone', async () => {
  const closing = createClosing()
  const close = (): Promise<void> => closing.run(() => Promise.reject(new Error('stuck')))
  await expect(close()).rejects.toThrow('stuck')
  await expect(close()).rejects.toThrow('stuck')
})
