import * as fc from 'fast-check'
import { expect, it, vi } from 'vitest'
import { within } from '../../src/kinds/map/machine/tree-map.ts'
import { UnexpiredTree } from '../../src/kinds/map/machine/unexpired-tree.ts'
import { createKeyTree } from '../../src/logic/structures/key-tree.ts'
import { Timers } from '../../src/machine/time/timers.ts'

it.each([false, true])('a range looks at no expired entry outside its bounds (reverse: %s)', (isReverse) => {
  const [tree, timers] = [createKeyTree(), new Timers()]
  for (const key of 'abcdefgh') {
    tree.set(key, key)
    if (key !== 'd') timers.setAt(key, 1)
  }
  const lookups = vi.spyOn(timers, 'get')
  const unexpired = new UnexpiredTree(tree, timers, { due: 2, serial: 0, waited: 0 })
  expect([...within(unexpired, { from: 'c', to: 'f' }, isReverse)]).toEqual([['d', 'd']])
  expect(lookups.mock.calls.flat().join('')).toBe(isReverse ? 'edc' : 'cde')
})

it('counts the timers that are over, however the cutoff moves and the timers change between two counts', () => {
  const time = fc.nat(400)
  const steps = fc.array(fc.tuple(fc.constantFrom('count', 'count', 'count', 'set', 'clear', 'retain', 'clearAll'), time, time))
  const play = (all) => {
    const timers = new Timers()
    let dues = new Map(Array.from({ length: 300 }, (_, due) => [String(due), due]))
    for (const [key, due] of dues) timers.setAt(key, due)
    for (const [step, first, second] of all) {
      const key = String(first)
      if (step === 'set') {
        timers.setAt(key, second)
        dues.set(key, second)
      } else if (step === 'clear') {
        timers.clear(key)
        dues.delete(key)
      } else if (step === 'retain') {
        Array.from(timers.retain((each) => each > key))
        dues = new Map(dues.entries().filter(([each]) => each > key))
      } else if (step === 'clearAll') {
        timers.clearAll()
        dues.clear()
      } else {
        expect(timers.countOver({ due: first, serial: 0, waited: 0 })).toBe([...dues.values()].filter((due) => due < first).length)
      }
    }
  }
  return fc.assert(fc.property(steps, play), { seed: 1, numRuns: 60 })
})
