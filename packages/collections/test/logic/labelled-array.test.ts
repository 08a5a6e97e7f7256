import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { LabelledArray } from '../../src/kinds/work-queue/logic/labelled-array.ts'

type Model = Map<number, { readonly position: number; readonly label: number }>

const LABELS = [0, 1, 2]
const positions = fc
  .tuple(fc.constantFrom(0, 30, 1_020, 2 ** 31 - 2, 2 ** 35 - 2, Number.MAX_SAFE_INTEGER - 3), fc.nat(3))
  .map(([base, offset]) => base + offset)

function expectToMatch(array: LabelledArray<unknown>, model: Model): void {
  const all = [...model.values()].toSorted((a, b) => a.position - b.position)
  const found = LABELS.map((label) => [array.count(label), array.first(label), [...array.values(label)]])
  const wanted = LABELS.map((label) => all.filter((item) => item.label === label)).map((items) => [items.length, items[0], items])
  expect(JSON.stringify([[...array.values()], found])).toBe(JSON.stringify([all, wanted]))
}

it('agrees with a Map, and leaves its clones unchanged', { tags: ['slow'] }, async () => {
  const steps = fc.array(fc.tuple(positions, fc.constantFrom(...LABELS, 'delete' as const, 'delete' as const, 'clone' as const)), {
    minLength: 30,
  })
  await fc.assert(
    fc.property(steps, (steps) => {
      const [array, model]: [LabelledArray<unknown>, Model] = [new LabelledArray(LABELS.length), new Map()]
      const clones: [LabelledArray<unknown>, Model][] = []
      for (const [position, label] of steps) {
        expect(array.get(position)).toBe(model.get(position))
        if (label === 'clone') clones.push([array.clone(), new Map(model)])
        else if (label === 'delete') {
          model.delete(position)
          array.delete(position)
        } else array.set(position, model.set(position, { position, label }).get(position), label)
        expectToMatch(array, model)
      }
      for (const [clone, then] of clones) expectToMatch(clone, then)
    }),
    { numRuns: 40 },
  )
})
