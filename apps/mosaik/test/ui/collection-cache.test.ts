import { setImmediate } from 'node:timers/promises'
import type { Clock } from '@mosaik/core'
import { expect, it } from 'vitest'
import { createCollectionCache, type Handle } from '../../src/ui/collection-cache.ts'

/** Creates a cache whose collections count how often they are opened and closed, and whose timers fire on demand. */
function cacheOf() {
  const timers = new Set<() => void>()
  const counts = { opened: 0, closed: 0 }
  const clock: Clock = {
    now: () => 0,
    monotonic: () => 0,
    turn: (task) => task(),
    after: (_, task) => {
      timers.add(task)
      return () => void timers.delete(task)
    },
  }
  const open = async () => {
    counts.opened++
    return { kind: 'map', handle: { close: async () => void counts.closed++ } as unknown as Handle } as const
  }
  const goOff = (): void => {
    for (const task of [...timers]) {
      timers.delete(task)
      task()
    }
  }
  return { cache: createCollectionCache({ clock, open }), counts, timers, goOff }
}

it('opens a collection once for all viewers, and closes it some time after the last one leaves', async () => {
  const { cache, counts, timers, goOff } = cacheOf()
  const [one, two] = [await cache.acquire('a'), await cache.acquire('a')]
  one[Symbol.dispose]()
  expect([counts, timers.size]).toEqual([{ opened: 1, closed: 0 }, 0])
  two[Symbol.dispose]()
  const again = await cache.acquire('a')
  expect([counts, timers.size]).toEqual([{ opened: 1, closed: 0 }, 0])
  again[Symbol.dispose]()
  goOff()
  await setImmediate()
  expect(counts).toEqual({ opened: 1, closed: 1 })
})

it('has a limit, makes room by closing unused collections, and leaves no timer behind', async () => {
  const { cache, counts, timers } = cacheOf()
  const [first, second] = await Promise.all(Array.from({ length: 8 }, (_, i) => cache.acquire(`${i}`)))
  await expect(cache.acquire('one more')).rejects.toMatchObject({ code: 'ERR_TOO_LARGE' })
  first?.[Symbol.dispose]()
  await cache.acquire('one more')
  await setImmediate()
  expect(counts).toEqual({ opened: 9, closed: 1 })
  await cache[Symbol.asyncDispose]()
  second?.[Symbol.dispose]()
  expect([counts.closed, timers.size]).toEqual([9, 0])
})
