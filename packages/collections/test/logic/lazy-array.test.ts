import { expect, test } from 'vitest'
import { lazyArray } from '../../src/logic/structures/lazy-array.ts'

const lazy = (): { array: readonly number[]; fills: () => number } => {
  let fills = 0
  const array = lazyArray<number>((into) => {
    fills++
    into.push(1, 2, 3)
  })
  return { array, fills: () => fills }
}

test('is filled once, on first access', () => {
  const { array, fills } = lazy()
  expect(Array.isArray(array)).toBe(true)
  expect(fills()).toBe(0)
  expect([array.length, array[1], array.at(-1), 1 in array, array.includes(3)]).toEqual([3, 2, 3, true, true])
  expect(fills()).toBe(1)
})

test('behaves like an array', () => {
  const { array } = lazy()
  expect(array).toEqual([1, 2, 3])
  expect([...array]).toEqual([1, 2, 3])
  expect(array.map((n) => n * 2)).toEqual([2, 4, 6])
  expect(array.map((_, __, all) => all.length)).toEqual([3, 3, 3])
  expect([0].concat(array)).toEqual([0, 1, 2, 3])
  expect([Object.keys(array), JSON.stringify(array), structuredClone([...array])]).toEqual([['0', '1', '2'], '[1,2,3]', [1, 2, 3]])
  expect(array.toSorted((a, b) => b - a)).toEqual([3, 2, 1])
})

test('can be modified, also before its first read', () => {
  const change: readonly (readonly [(array: number[]) => unknown, readonly number[]])[] = [
    [(array) => array.push(4), [1, 2, 3, 4]],
    [(array) => array.sort((a, b) => b - a), [3, 2, 1]],
    [(array) => (array[0] = 9), [9, 2, 3]],
    [(array) => (array.length = 1), [1]],
    [(array) => Reflect.deleteProperty(array, '0'), [undefined as never, 2, 3]],
    [(array) => Object.defineProperty(array, '0', { value: 9 }), [9, 2, 3]],
    [(array) => Object.freeze(array), [1, 2, 3]],
  ]
  for (const [make, expected] of change) {
    for (const isFresh of [true, false]) {
      const { array } = lazy()
      if (!isFresh) expect(array).toHaveLength(3)
      make(array as number[])
      expect([...array]).toEqual(expected)
    }
  }
  const { array } = lazy()
  expect(Object.isFrozen(Object.freeze(array))).toBe(true)
  expect(() => (array as number[]).push(4)).toThrow(TypeError)
})
