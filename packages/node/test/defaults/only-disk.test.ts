// @module-tag slow
import { expect, it } from 'vitest'
import { ledgerOf, ordersOf, outcome, story } from './pods.ts'

const votersOf = ({ group }) => group.members.value.filter(({ standing }) => standing === 'voter').length

it.each(['after', 'with'])('two workers in memory that start %s the only disk acknowledge no write without it', (order) =>
  story(async ({ add, start, stop, sleep, areReady }) => {
    const server = await start([], { volume: 'a' })
    const own = ordersOf(server)
    if (order === 'after') await own.set('hat', 1)
    const workers = await add(2, ordersOf, {}, [server])
    await own.set('hat', 1)
    await sleep(20_000)
    await stop(server)
    expect(await outcome(workers.handles[0].set('scarf', 2))).toBe('ERR_OFFLINE')

    const restarted = await start(workers.nodes, { volume: 'a' })
    const orders = ordersOf(restarted)
    expect(await areReady([restarted, ...workers.nodes])).toBe(true)
    await sleep(20_000)
    expect([votersOf(orders), ...orders.keys()]).toEqual([1, 'hat'])
  })(),
)

it(
  'the only disk votes alone also after a start from a backup',
  story(async ({ add, start, sleep }) => {
    const source = ledgerOf(await start())
    await source.execute('paid')
    const server = await start([], { volume: 'a' })
    const group = ledgerOf(server, { restore: await source.backup() })
    await group.when.online()
    await add(2, ledgerOf, {}, [server])
    await sleep(20_000)
    expect([group.members.value.length, votersOf({ group })]).toEqual([3, 1])
  }),
)

it(
  'after a second disk has joined, a rollout can replace both with members in memory',
  story(async ({ add, stop, sleep, areReady }) => {
    const first = await add(1, ordersOf, { volume: 'a' })
    await first.handles[0].set('hat', 1)
    const second = await add(1, ordersOf, { volume: 'b' }, first.nodes)
    await sleep(15_000)
    await stop(...first.nodes)
    const pods = await add(2, ordersOf, {}, second.nodes)
    await areReady(pods.nodes)
    await sleep(15_000)
    await stop(...second.nodes)
    expect((await pods.handles[0].increment('hat')).result).toBe(2)
  }),
)

it.each([
  ['has a quorum', { volume: 'a', quorum: 1 }],
  ['was founded in memory', {}],
])('members in memory vote in a group that %s', (_, options) =>
  story(async ({ add, sleep }) => {
    const founder = await add(1, ordersOf, options)
    await founder.handles[0].set('hat', 1)
    await add(2, ordersOf, { quorum: options.quorum }, founder.nodes)
    await sleep(20_000)
    expect(votersOf(founder.handles[0])).toBe(3)
  })(),
)
