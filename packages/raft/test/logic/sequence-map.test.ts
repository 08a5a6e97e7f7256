import { seededPrng } from '@mosaik/core'
import { expect, test } from 'vitest'
import { SequenceMap } from '../../src/logic/sequence-map.ts'

test.for([1, 2, 3, 4])('a SequenceMap behaves like a sorted Map under random changes, seed %d', { tags: ['slow'] }, (seed) => {
  const random = seededPrng(seed)
  const below = (limit: number) => Math.floor(random.float() * limit)
  const [map, model] = [new SequenceMap(), new Map()]
  let next = 0
  for (let step = 0; step < 5_000; step++) {
    const choice = below(1_000)
    const recent = next - below(150)
    if (choice < 550) {
      const key = choice < 500 ? (next += choice < 50 ? 1 + below(5) : 1) : recent
      for (const each of [map, model]) each.set(key, { step })
    } else if (choice < 990) {
      for (const each of [map, model]) each.delete(recent)
    } else if (choice < 999) {
      map.deleteBelow(recent)
      for (const key of model.keys()) if (key < recent) model.delete(key)
    } else for (const each of [map, model]) each.clear()
    const keys = [...model.keys()].sort((a, b) => a - b)
    expect([map.size, map.firstKey, map.get(recent)]).toEqual([model.size, keys[0], model.get(recent)])
    if (step % 50 === 0) expect([map.keys(), map.values()]).toEqual([keys, keys.map((key) => model.get(key))])
  }
})
