import { expect, test } from 'vitest'
import { leavable } from '../src/async/leavable.ts'
import { createWatch, lazyWatch } from '../src/async/watch.ts'

const END = { done: true, value: undefined }

test('overlapping calls of next get the values and the error in order', async () => {
  const numbers = leavable(async function* () {
    yield* [1, 2]
    throw new Error('no more')
  })
  const results = await Promise.allSettled([1, 2, 3, 4].map(() => numbers.next()))
  expect(results).toMatchObject([{ value: { value: 1 } }, { value: { value: 2 } }, { reason: { message: 'no more' } }, { value: END }])
})

test('a break awaits the cleanup of the generator, and passes on its error', async () => {
  const numbers = leavable(async function* () {
    await using _ = { [Symbol.asyncDispose]: () => Promise.reject(new Error('not clean')) }
    yield 1
  })
  await numbers.next()
  await expect(numbers.return()).rejects.toThrow('not clean')
})

test.each([
  ['return', (iterator) => iterator.return()],
  ['throw', (iterator) => expect(iterator.throw(new Error('gone'))).rejects.toThrow('gone')],
  ['disposal', (iterator) => iterator[Symbol.asyncDispose]()],
])('%s ends all pending and later calls, even if the generator ignores its signal', async (_, leave) => {
  let left
  const silent = leavable(async function* (signal) {
    left = signal
    yield await new Promise(() => {})
  })
  const pending = [silent.next(), silent.next()]
  await leave(silent)
  expect(await Promise.all([...pending, silent.next(), silent.return()])).toEqual(Array(4).fill(END))
  expect(left.reason).toMatchObject({ code: 'ERR_CLOSED' })
})

test('a lazy watch stops following its source when a waiting reader leaves', async () => {
  const followers = createWatch(0)
  const follow = () => {
    followers.set(followers.value + 1)
    return () => followers.set(followers.value - 1)
  }
  const iterator = lazyWatch(follow, () => 0)[Symbol.asyncIterator]()
  await iterator.next()
  void iterator.next()
  await followers.until((count) => count === 2)
  await iterator.return()
  await followers.until((count) => count === 0)
})
