import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { SortedTree } from '../../src/logic/structures/sorted-tree.ts'

/** Key prefixes that test the heads: some overlap, some are prefixes of others, and some contain zeros. */
const PREFIXES = ['', 'account:', 'account:0000', 'account:\0', 'b', '\0n@\x8f', '\xff\xff\xff\xff\xff']
const ALPHABET = ['\0', '0', '1', '2', '9', 'a', '\x7f', '\x80', '\xff']

const sorted = (keys: Iterable<string>): string[] => [...keys].sort((a, b) => (a < b ? -1 : 1))

function check(tree: SortedTree<number>, twin: ReadonlyMap<string, number>): void {
  const keys = sorted(twin.keys())
  expect(tree.size).toBe(twin.size)
  expect([...tree.keys()]).toEqual(keys)
  for (const limit of [...PREFIXES, ...keys.slice(64, 66)]) expect(tree.countBelow(limit)).toBe(keys.filter((key) => key < limit).length)
  expect([...tree.entries()]).toEqual(keys.map((key) => [key, twin.get(key)]))
  expect([...tree.valuesDown()]).toEqual(keys.map((key) => twin.get(key)).toReversed())
  expect([tree.first(), tree.last()]).toEqual([keys[0], keys.at(-1)].map((key) => (key === undefined ? undefined : twin.get(key))))
}

/** Returns a seeded generator of pseudo-random numbers. */
function numbers(seed: number): (below: number) => number {
  let state = seed
  return (below) => {
    state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0
    return Math.floor((state / 2 ** 32) * below)
  }
}

test('a tree behaves like a sorted Map, and its clones stay unchanged', { tags: ['slow'] }, async () => {
  await fc.assert(
    fc.property(fc.nat(), fc.integer({ min: 1, max: 4 }), (seed, length) => {
      const next = numbers(seed)
      const keyOf = (step: number): string =>
        (step < 2_000 ? PREFIXES[2] : PREFIXES[next(PREFIXES.length)]) +
        Array.from({ length: 1 + next(length) }, () => ALPHABET[next(ALPHABET.length)]).join('')
      const tree = new SortedTree<number>()
      const twin = new Map<string, number>()
      const clones: [SortedTree<number>, Map<string, number>][] = []
      for (let step = 0; step < 6_000; step++) {
        const key = keyOf(step)
        const isRemoval = next(10) < (step % 3_000 < 1_500 ? 1 : 8)
        const found = [tree.get(key), tree.has(key), isRemoval ? tree.delete(key) : tree.set(key, step)]
        const wanted = [twin.get(key), twin.has(key), twin.get(key)]
        if (found.some((each, i) => each !== wanted[i])) expect(found).toEqual(wanted) // asserting each would take most of the time
        if (isRemoval) twin.delete(key)
        else twin.set(key, step)
        if (step % 1_000 === 999) clones.push([tree.clone(), new Map(twin)])
      }
      check(tree, twin)
      const from = keyOf(6_000)
      expect(Array.from(tree.entries(from), ([key]) => key)).toEqual(sorted(twin.keys()).filter((key) => key >= from))
      for (const [clone, before] of clones) check(clone, before)
      const [[clone, before]] = clones as [(typeof clones)[0]]
      for (const key of before.keys()) clone.delete(key)
      check(clone, new Map())
      clone.set('again', 1)
      check(clone, new Map([['again', 1]]))
      check(tree, twin)
    }),
    { numRuns: 8 },
  )
})

test('keys added in ascending or descending order are found', () => {
  for (const step of [1, -1]) {
    const tree = new SortedTree<undefined>()
    const all = Array.from({ length: 10_000 }, (_, n) => String(n).padStart(9, '0'))
    for (const key of step === 1 ? all : all.toReversed()) tree.set(key, undefined)
    expect([...tree.keys()]).toEqual(all)
    expect(all.every((key) => tree.has(key))).toBe(true)
    expect(tree.has('00000999')).toBe(false)
    expect(tree.size).toBe(all.length)
  }
})
