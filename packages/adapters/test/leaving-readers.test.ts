/** This test covers the whole public API. It is here because no other package may import both the adapters and the rest. */
import { createWatch, mapWatch, uniqueId } from '@mosaik/core'
import { defineLocks, defineMap, defineStream, defineStreamingFunction, defineTopic, groupKey } from '@mosaik/node'
import { simWorld } from '@mosaik/node/testing'
import { expect, it } from 'vitest'
import { graphqlPubSub } from '../src/graphql-subscriptions.ts'
import { keyvStore } from '../src/keyv.ts'

const Ticks = defineStream('ticks')
const Follow = defineStreamingFunction('follow')
const counter = { name: 'counter', apply() {}, query() {}, snapshot: () => [], install() {} }

/** For each kind of async iterator, a function that opens one whose values soon stop coming. */
const ITERATORS = {
  'a watch': () => createWatch(0),
  'a mapped watch': () => mapWatch(createWatch(0), String),
  'discovery.catalog': ({ node }) => node.discovery.catalog,
  'discovery.events': ({ node }) => node.discovery.events(),
  'a consumer': ({ node }) => node.streams.consume(Ticks),
  'consumer.readable': ({ node }) => ({ [Symbol.asyncIterator]: () => readerOf(node.streams.consume(Ticks).readable) }),
  'consumer.condition': ({ node }) => node.streams.consume(Ticks).condition({}),
  'producer.condition': ({ node }) => node.streams.produce(Ticks).condition({}),
  'a streaming call': ({ node }) => node.functions.caller(Follow).call(),
  'caller.handlers': ({ node }) => node.functions.caller(Follow).handlers,
  'group.events': ({ group }) => group().events(),
  'group.members': ({ group }) => group().members,
  'map.changes': ({ db }) => db.writer(defineMap('prices')).changes(),
  'map.watch': ({ db }) => db.writer(defineMap('prices')).watch(),
  'topic.read': ({ db }) => db.writer(defineTopic('news')).read(),
  'locks.holders': ({ db }) => db.writer(defineLocks('locks')).holders('door'),
  'a subscription of GraphQL': ({ node }) => graphqlPubSub(node).asyncIterator('news'),
  "Keyv's iterator": async ({ world }) => keyvStore((await world.node('other', { client: true })).database('shop')).iterator(),
  'a search in a DHT': async ({ world }) => {
    const { rendezvous } = await world.endpoint('other', { online: true })
    return (await rendezvous.join({ kind: 'public' })).find(uniqueId('key'))
  },
}

/** Reads a Web stream as an HTTP server does, which cancels it while a read is pending. */
function readerOf(stream) {
  const reader = stream.getReader()
  return { next: () => reader.read(), return: () => reader.cancel().then(() => ({ done: true })) }
}

it.each(Object.keys(ITERATORS))('%s ends at once when its reader leaves while it waits', async (name) => {
  await using world = simWorld({ seed: 1 })
  const node = await world.node('app', { replicas: 1 })
  const db = node.database('shop')
  await world.run(db.ready())
  const group = () => node.groups.join({ key: groupKey('counter'), machine: counter })
  const iterator = (await ITERATORS[name]({ world, node, db, group }))[Symbol.asyncIterator]()
  const isSettled = async (promise) => await Promise.race([promise.then(() => true), world.run('200ms').then(() => false)])
  let pending = iterator.next()
  while (await isSettled(pending)) {
    expect((await pending).done).toBe(false)
    pending = iterator.next()
  }

  const began = world.now
  expect(await world.run(Promise.all([pending, iterator.return()]))).toMatchObject([{ done: true }, { done: true }])
  expect([world.now - began, (await iterator.next()).done]).toEqual([0, true])
})
