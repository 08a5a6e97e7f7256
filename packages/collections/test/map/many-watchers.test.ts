import { expect, it, vi } from 'vitest'
import { MapWatcher } from '../../src/kinds/map/watch.ts'
import { CollectionWorld } from '../group/world.ts'
import { alone, brief, collected } from './maps.ts'

it('a write neither visits nor wakes the watchers of other keys', async () => {
  await using world = new CollectionWorld('many watchers')
  const map = await alone(world)
  await world.run(map.extend([['m/1', 1], ['m/2', 2]])) // prettier-ignore
  const others = [{ prefix: 'a/' }, { prefix: 'm/10' }, { to: 'm/1' }, { from: 'n' }, { from: 'b', to: 'l' }]
  const unconcerned = others.map((range) => collected(map.watch(range)))
  const concerned = [{ prefix: 'm/' }, { from: 'a', to: 'z' }].map((range) => collected(map.watch(range)))
  await world.pass(100)
  using visits = vi.spyOn(MapWatcher.prototype, 'changed')
  using wakes = vi.spyOn(MapWatcher.prototype, 'wake')
  await world.run(map.set('m/1', 3))
  await world.run(map.removeRange({ prefix: 'm/2' }))
  await world.pass(100)
  expect([new Set(visits.mock.contexts).size, new Set(wakes.mock.contexts).size]).toEqual([2, 2])
  for (const events of concerned) expect(events.slice(1).map(brief)).toEqual(['write m/1:1>3', 'write m/2:2>-'])
  for (const events of unconcerned) expect(events.map(brief)).toEqual(['reset'])
})

it('a watcher that starts after the last one has left gets its events', async () => {
  await using world = new CollectionWorld('watchers in turn')
  const map = await alone(world)
  for (const value of [1, 2]) {
    const watch = map.watch()
    const events = collected(watch)
    await world.pass(10)
    await world.run(map.set('a', value))
    await world.pass(10)
    expect(events.at(-1)).toMatchObject({ type: 'write', entries: [{ value }] })
    await watch.return()
  }
})

it('watchers wake in the order in which they have started', async () => {
  await using world = new CollectionWorld('order of watchers')
  const map = await alone(world)
  const woken = []
  for (const prefix of ['b1', '', 'b']) {
    const watch = map.watch({ prefix })
    await world.run(watch.next())
    void watch.next().then(() => woken.push(prefix))
  }
  await world.run(map.set('b1', 1))
  await world.pass(10)
  expect(woken).toEqual(['b1', '', 'b'])
})

it('a watcher takes a signal of null for none', async () => {
  await using world = new CollectionWorld('no signal')
  const map = await alone(world)
  const events = collected(map.watch({ signal: null }))
  await world.pass(10)
  await world.run(map.set('a', 1))
  await world.pass(10)
  expect(events.map(brief)).toEqual(['reset', 'write a:->1'])
})
