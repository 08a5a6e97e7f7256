import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { IntervalTree } from '../../src/kinds/map/logic/interval-tree.ts'

const key = fc.string({ unit: fc.constantFrom('a', 'b', 'c'), maxLength: 3 })
const found = (tree, first, last) => {
  const items = []
  tree.forEachBetween(first, last, (item) => items.push(item))
  return items.toSorted((a, b) => a - b)
}

test('finds the intervals that a filter finds', async () => {
  const step = fc.record({ item: fc.nat(20), from: key, to: key, span: fc.tuple(key, key) })
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 80, size: 'max' }), (steps) => {
      const tree = new IntervalTree()
      const model = new Map()
      for (const { item, from, to, span } of steps) {
        if (model.delete(item)) tree.delete(item)
        else {
          model.set(item, { from, to })
          tree.add(item, { from, to })
        }
        const [first, last] = span.toSorted()
        const expected = [...model].filter(([, each]) => each.from <= last && each.to > first).map(([each]) => each)
        expect([found(tree, first, last), tree.size]).toEqual([expected.toSorted((a, b) => a - b), model.size])
      }
    }),
  )
})

test('a search among intervals that were added in order compares few keys', () => {
  const tree = new IntervalTree()
  const name = (i) => String(i).padStart(5, '0')
  for (let i = 0; i < 20_000; i++) tree.add(i, { from: name(i), to: name(i + 1) })
  for (const i of [0, 12_345, 19_999]) {
    let comparisons = 0
    const counted = { toString: () => (comparisons++, name(i)) }
    expect(found(tree, counted, counted)).toEqual([i])
    expect(comparisons).toBeLessThan(200)
  }
})
