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
