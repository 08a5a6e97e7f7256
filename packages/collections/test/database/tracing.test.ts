import { tracingChannel } from 'node:diagnostics_channel'
import { expect, it, onTestFinished } from 'vitest'
import { defineLocks, defineMap, defineTopic, defineWorkQueue } from '../../src/index.ts'
import { CollectionWorld } from '../group/world.ts'

it('traces each call of a program once, without its key or value', async () => {
  const [started, ended] = [[], []]
  const subscribers = {
    start: (trace) => void started.push(Object.values(trace).join(' ')),
    asyncEnd: ({ operation, error }) => void ended.push(error?.code ?? operation),
  }
  await using world = new CollectionWorld('tracing')
  const db = (await world.node()).collections.database('shop')
  const [map, locks] = [db.writer(defineMap('stock')), db.writer(defineLocks('locks'))]
  const [topic, queue] = [db.writer(defineTopic('events')), db.writer(defineWorkQueue('mails'))]
  await world.run(db.ready())
  tracingChannel('mosaik.collections.call').subscribe(subscribers)
  onTestFinished(() => tracingChannel('mosaik.collections.call').unsubscribe(subscribers))
  const calls = {
    'stock map set': () => map.set('tea', 'green'),
    'stock map delete': () => map.delete('cups'),
    'stock map insert': () => map.insert('cups', 1, { ttl: '1h' }),
    'stock map extend': () => map.extend([['pots', 1]]),
    'stock map update': () => map.update('cups', (n) => n + 1),
    'stock map removeRange': () => map.removeRange({ prefix: 'p' }),
    'stock map fetch': () => map.fetchMany(['tea']),
    'stock map current': () => map.when.current(),
    'shop database transaction': () => db.transaction((tx) => tx.in(map).set('cups', tx.in(map).get('cups') + 1)),
    'shop database fetchList': () => db.fetchList(),
    'events topic append': () => topic.append('ordered'),
    'mails work-queue add': () => queue.add('hello'),
    'shop database drop': () => db.drop('missing'),
  }
  for (const call of Object.values(calls)) await world.run(call())
  await world.run((await world.run(locks.acquire('a'))).release())
  await expect(world.run(map.increment('tea'))).rejects.toMatchObject({ code: 'ERR_INVALID_DATUM' })
  await world.pass(10_000)
  expect(started).toEqual([...Object.keys(calls), 'locks locks acquire', 'locks locks release', 'stock map increment'])
  expect([ended.length, ended.at(-1), map.get('cups')]).toEqual([started.length, 'ERR_INVALID_DATUM', 3])
})
