// @module-tag slow
import { expect, it } from 'vitest'
import { outcome, story } from '../../node/test/defaults/pods.ts'
import { keyvStore } from '../src/keyv.ts'
import { rateLimitStore } from '../src/rate-limit.ts'
import { unstorageDriver } from '../src/unstorage.ts'

const OPTIONS = { volume: 'v', replicas: 3 }
const settingsOf = (node) => node.database('settings')
const storesOf = (node) => ({ cache: keyvStore(node.database('shop')), files: unstorageDriver(node.database('shop')) })

it(
  'a ready replica serves no outdated items while the others do not have the database open',
  story(async ({ add, kill, sleep, areReady }) => {
    const before = await add(3, (node) => [settingsOf(node), storesOf(node)], OPTIONS)
    await areReady(before.nodes)
    const [, { cache, files }] = before.handles[1]
    const write = (text) => Promise.all([cache.set('price', text), files.setItem('price', text)])
    await write('old')
    await sleep(5_000)
    kill(before.nodes[0])
    await sleep(5_000)
    await write('new')
    kill(...before.nodes.slice(1))

    const { nodes } = await add(3, settingsOf, OPTIONS)
    const [first, ...others] = nodes
    const stores = storesOf(first)
    const limit = rateLimitStore(first.database('shop'), { batch: 250 })
    limit.init({ windowMs: 60_000 })
    await first.ready()
    const reads = () => [
      stores.cache.get('price'),
      stores.files.getItem('price'),
      stores.files.hasItem('price'),
      stores.files.getKeys(''),
      Array.fromAsync(stores.cache.iterator()),
    ]
    expect(await Promise.all(reads().map(outcome))).toEqual(Array(5).fill('ERR_OFFLINE'))
    // With batches, a rate limit counts alone, as on a replica that is cut off.
    expect(await limit.increment('ann')).toMatchObject({ totalHits: 1 })

    others.forEach((node) => storesOf(node))
    await first.database('shop').ready()
    expect(await Promise.all(reads().map((read) => Promise.resolve(read)))).toEqual(['new', 'new', true, ['price'], [['price', 'new']]])
  }),
)

it(
  'a cache does not look empty while a restarted replica replaces its large outdated state',
  story(async ({ start, stop, sleep }) => {
    const cacheOf = (node) => keyvStore(node.database('shop'), { maxBytes: 2 ** 26 })
    const first = await start([], { volume: 'first' })
    const cache = cacheOf(first)
    const fill = async () => {
      for (let n = 0; n < 20; n++) await cache.set(`page ${n}`, 'x'.repeat(900_000))
      await sleep(5_000)
    }
    await fill()
    const before = await start([first], { volume: 'second' })
    await before.database('shop').ready()
    await stop(before)
    for (let round = 0; round < 3; round++) await fill()

    const second = await start([first], { volume: 'second' })
    const [db, restarted] = [second.database('shop'), cacheOf(second)]
    await db.group.position.until(({ index }) => index > 20)
    await db.group.position.until(({ index }) => index === 0)
    const [step, hasPage] = await Promise.all([restarted.iterator().next(), restarted.has('page 1')])
    expect([step.value[0], hasPage]).toEqual(['page 0', true])
  }),
)

it(
  'with batches, no request waits for a replica that cannot catch up',
  story(async ({ world, start }) => {
    const limit = rateLimitStore((await start([], OPTIONS)).database('shop'), { batch: 250 })
    limit.init({ windowMs: 60_000 })
    const before = world.clock.now()
    expect(await limit.increment('ann')).toMatchObject({ totalHits: 1 })
    expect(world.clock.now()).toBe(before)
  }),
)

it(
  'the first reads of a restarted replica wait for its data',
  story(async ({ start, stop }) => {
    const before = await start([], { volume: 'a' })
    await Promise.all([storesOf(before).cache.set('price', 'kept'), storesOf(before).files.setItem('price', 'kept')])
    await stop(before)
    const { cache, files } = storesOf(await start([], { volume: 'a' }))
    expect(await Promise.all([cache.get('price'), files.getItem('price'), files.getKeys('')])).toEqual(['kept', 'kept', ['price']])
  }),
)
