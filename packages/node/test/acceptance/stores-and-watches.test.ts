import { isDeepStrictEqual } from 'node:util'
import type { Watch } from '@mosaik/core'
import { expect, it } from 'vitest'
import { defineMap, fileLog, memoryLog } from '../../src/index.ts'
import type { LogStore } from '../../src/index.ts'
import { simWorld } from '../../src/testing/index.ts'

const Prices = defineMap<string, number>('prices', undefined, { consensus: 'fast' })

/** A store in memory whose `method` waits for `release`. */
function stuckIn(method: 'open' | 'close'): { readonly storage: LogStore; readonly calls: string[]; readonly release: () => void } {
  const storage = memoryLog()
  const { promise, resolve } = Promise.withResolvers<void>()
  const calls: string[] = []
  for (const name of ['open', 'close'] as const) {
    const real: () => Promise<unknown> = storage[name].bind(storage)
    Object.assign(storage, { [name]: () => (name === method ? promise : Promise.resolve()).then(real).finally(() => calls.push(name)) })
  }
  return { storage, calls, release: resolve }
}

it.each(['open', 'close'] as const)('close() ends while the store hangs in %s, and the store is closed later', async (method) => {
  await using world = simWorld({ seed: 1 })
  const network = await world.node('stores', { logger: false })
  const { storage, calls, release } = stuckIn(method)
  const prices = network.collections.writer(Prices, { storage })
  const write = prices.insert('a', 1).catch((error: { code: string }) => error.code)
  await world.run('2s')
  await world.settle(prices.close(), { within: '10s' })
  expect(await write).toEqual(method === 'open' ? 'ERR_CLOSED' : expect.any(Object))
  release()
  await world.run('1s')
  expect(calls).toEqual(['open', 'close'])
})

it('a collection that is opened while its predecessor still waits for the store gets that store afterwards', async () => {
  await using world = simWorld({ seed: 1 })
  const network = await world.node('stores', { logger: false })
  const { storage, calls, release } = stuckIn('open')
  const first = network.collections.writer(Prices, { storage })
  await world.run('100ms')
  void first.close()
  await world.run('100ms')
  const second = network.collections.writer(Prices, { storage })
  release()
  await world.settle(second.insert('a', 1))
  expect(calls).toEqual(['open', 'close', 'open'])
})

it('a store that a second collection is refused stays open for the first', async () => {
  await using world = simWorld({ seed: 1 })
  const network = await world.node('stores', { logger: false })
  const storage = fileLog('/log', { disk: world.disk('one').mount() })
  const prices = network.collections.writer(Prices, { storage })
  await world.settle(prices.when.online())
  const other = network.collections.writer(defineMap('other'), { storage })
  await expect(world.settle(other.when.online())).rejects.toMatchObject({ code: 'ERR_STORAGE' })
  await world.settle(prices.insert('a', 1))
})

it('no watch reports a value that equals the one before', async () => {
  await using world = simWorld({ seed: 1 })
  const network = await world.node('watches', { logger: false })
  const { group } = network.collections.reader(Prices)
  const { connections, addressesWatch, online } = network.discovery.endpoint
  const { bonds, members, position, committed } = group
  const repeated: string[] = []
  for (const [name, watch] of Object.entries<Watch<unknown>>({
    bonds,
    members,
    position,
    committed,
    connections,
    addressesWatch,
    online,
  })) {
    let before = [watch.value]
    let isFirst = true
    const look = (value: unknown): boolean => {
      if (!isFirst && isDeepStrictEqual([value], before)) repeated.push(name)
      ;[before, isFirst] = [[value], false]
      return false
    }
    watch.until(look).catch(() => {})
  }
  await world.run('2s')
  const other = await world.node('watches', { logger: false, discovery: { bootstrap: network.local.addresses } })
  await world.settle(other.collections.writer(Prices).insert('a', 1))
  await world.run('2s')
  expect(bonds.value).toHaveLength(1)
  world.crash(other)
  await world.run('10s')
  expect(repeated).toEqual([])
})
