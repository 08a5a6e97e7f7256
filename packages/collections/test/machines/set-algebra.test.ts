import * as fc from 'fast-check'
import { expect, test, vi } from 'vitest'
import { z } from 'zod'
import { setMachine } from '../../src/kinds/machines.ts'
import type { SetState } from '../../src/kinds/machines.ts'
import { id, TestCopy, textOf } from './kit.ts'

// Each call creates a new object, so elements are equal only by value.
const element = fc.constantFrom<(() => unknown)[]>(() => 1, () => 1n, () => 'a', () => ({ a: 1 }), () => [1, { b: 2 }], () => new Uint8Array([1]), () => new Date(5), () => null) // prettier-ignore
const elements = fc.array(element, { maxLength: 8 }).map((makers) => makers.map((make) => make()))
const texts = (values: Iterable<unknown>): Set<string> => new Set(Array.from(values, textOf))
const setOf = (values: readonly unknown[], type?: z.ZodType): SetState<unknown> => {
  const replica = new TestCopy(setMachine({ id }, type))
  replica.write('extend', values)
  return replica.state
}

test('the methods of sets compare by value, and give each value once', async () => {
  await fc.assert(
    fc.property(elements, elements, fc.boolean(), (ours, theirs, isReplica) => {
      const set = setOf(ours)
      const other: ReadonlySetLike<unknown> = isReplica ? setOf(theirs) : new Set(theirs)
      const [a, b] = [texts(ours), texts(theirs)]
      for (const method of ['union', 'intersection', 'difference', 'symmetricDifference'] as const) {
        const found = set[method](other)
        expect(found).toBeInstanceOf(Set)
        expect(texts(found)).toEqual(a[method](b))
        expect(found.size).toBe(texts(found).size)
      }
      for (const method of ['isSubsetOf', 'isSupersetOf', 'isDisjointFrom'] as const) expect(set[method](other)).toBe(a[method](b))
    }),
  )
})

test('the other set may hold values that cannot be elements', () => {
  const strange = Symbol('strange')
  const set = setOf([1, { a: 1 }])
  expect(set.union(new Set([strange, { a: 1 }]))).toEqual(new Set([1, { a: 1 }, strange]))
  expect(set.symmetricDifference(new Set<unknown>([strange, 1]))).toEqual(new Set([{ a: 1 }, strange]))
  expect([set.isSupersetOf(new Set([strange])), set.isSubsetOf(new Set<unknown>([1, strange]))]).toEqual([false, false])
})

const PRODUCTS = ['union', 'intersection', 'difference', 'symmetricDifference'] as const
const TESTS = ['isSubsetOf', 'isSupersetOf', 'isDisjointFrom'] as const

test("sets of scalars give the results of JavaScript's own, whichever is larger", async () => {
  const scalars = fc.array(fc.constantFrom(0, -0, 1, 1.5, Infinity, 0n, 1n, 2n ** 70n, '', '1', '\0a', 'é', '東', true, false, null), {
    maxLength: 14,
  })
  const operands = [(values) => new Set(values), (values) => new Map(values.map((value) => [value, 1])), (values) => setOf(values)]
  await fc.assert(
    fc.property(scalars, scalars, fc.constantFrom(...operands), (ours, theirs, operandOf) => {
      const set = setOf(ours)
      for (const method of [...PRODUCTS, ...TESTS]) expect(set[method](operandOf(theirs))).toEqual(new Set(ours)[method](new Set(theirs)))
      expect([...set.intersection(operandOf(theirs))]).toEqual([...set].filter((value) => theirs.includes(value)))
    }),
    { numRuns: 300 },
  )
})

test("this set's schema converts the elements of a larger operand too", () => {
  const set = setOf(['a'], z.string().toLowerCase())
  for (const other of [new Set(['A', 'B']), setOf(['A', 'B']), setOf(['A', 'B'], z.string())])
    expect([set.intersection(other), set.difference(other), set.isSubsetOf(other), set.isDisjointFrom(other)]).toEqual([
      new Set(['a']),
      new Set(),
      true,
      false,
    ])
  expect(setOf([' a']).isDisjointFrom(setOf(['a', 'b'], z.string().trim()))).toBe(true)
})

test('a larger operand whose `has` converts its argument counts by its keys', () => {
  const numbers = new Set([1, 2, 3])
  const other = { size: 3, keys: () => numbers.keys(), has: (value) => numbers.has(Number(value)) }
  expect([setOf(['1']).intersection(other), setOf(['1']).isSubsetOf(other)]).toEqual([new Set(), false])
})

test.each([
  ['a Set of JavaScript', undefined, (values) => new Set(values)],
  ['a replicated Set', undefined, setOf],
  ['a replicated Set with the same schema', z.string(), setOf],
])('a small set does not read all of %s', (_, type, operandOf) => {
  const small = setOf(['1', 'x'], type)
  const large = operandOf(['0', '1', '2', '3'], type)
  using reads = vi.spyOn(large, 'keys')
  const results = [small.intersection(large), small.difference(large), small.isSubsetOf(large), small.isDisjointFrom(large)]
  expect([results, reads.mock.calls]).toEqual([[new Set(['1']), new Set(['x']), false, false], []])
})

test('a large set is not read for a small operand', () => {
  const large = setOf(['0', '1', '2', '3'])
  const small = new Set(['1', 'x'])
  using reads = vi.spyOn(large.tree, 'keys')
  const results = [large.intersection(small), ...TESTS.map((method) => large[method](small))]
  expect([results, reads.mock.calls]).toEqual([[new Set(['1']), false, false, false], []])
})
