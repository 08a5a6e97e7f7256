import { format } from 'node:util'
import { simWorld } from '@mosaik/node/testing'
import { expect, it, onTestFinished } from 'vitest'
import { graphqlPubSub } from '../src/graphql-subscriptions.ts'

/** Starts a simulated node for each of `creators`. */
async function start(...creators) {
  const world = simWorld({ seed: 1, latency: { min: 0.2, max: 1 } })
  onTestFinished(() => world[Symbol.asyncDispose]())
  const [nodes, logged] = [[], []]
  const log = (...parts) => logged.push(format(...parts))
  const logger = { debug() {}, info() {}, warn: log, error: log }
  while (nodes.length < creators.length) nodes.push(await world.node('app', { logger, bootstrap: nodes[0]?.local.addresses ?? [] }))
  const engines = nodes.map((node, index) => creators[index](node))
  await world.run(Promise.all(nodes.map((node) => node.ready())))
  await world.run('1s')
  return { world, nodes, engines, logged }
}

it('slows an awaited loop down for replicas that read, and only once for one that does not', { tags: ['slow'] }, async () => {
  const { world, nodes, engines } = await start(graphqlPubSub, graphqlPubSub, graphqlPubSub)
  const heard = [0, 0, 0]
  for (const [index, engine] of engines.entries()) await engine.subscribe('file', () => heard[index]++)
  world.pause(nodes[2])
  const began = world.now
  await world.run(async () => {
    for (let i = 0; i < 160; i++) await engines[0].publish('file', Buffer.alloc(500_000))
  })
  expect(world.now - began).toBeLessThan(3_000)
  await world.run('1s')
  expect(heard).toEqual([160, 160, 0])
  world.resume(nodes[2])
})

it('parses a message once for all subscribers of a replica', async () => {
  const { world, engines } = await start(graphqlPubSub, graphqlPubSub)
  const heard = []
  for (let i = 0; i < 3; i++) await engines[1].subscribe('cart', (cart) => heard.push(cart))
  await engines[0].publish('cart', { user: 1 })
  await world.run(10)
  expect([heard.length, new Set(heard).size]).toEqual([3, 1])
})

it('closes one engine, and leaves the others of its node open', async () => {
  const { world, nodes, engines } = await start(graphqlPubSub)
  const [[closed], open, heard] = [engines, graphqlPubSub(nodes[0]), []]
  await closed.subscribe('a', () => heard.push('closed'))
  await open.subscribe('a', () => heard.push('open'))
  await closed.close()
  await open.publish('a', 1)
  await world.run(10)
  expect(heard).toEqual(['open'])
  for (const call of [closed.publish('a', 1), closed.subscribe('a', () => {})])
    await expect(call).rejects.toMatchObject({ code: 'ERR_CLOSED' })
})

it('says what becomes of the parts of RedisPubSub that it lacks', async () => {
  const { nodes, engines, logged } = await start((node) => graphqlPubSub(node, { publisher: {} }))
  expect(logged).toEqual([expect.stringContaining('the network replaces the connections to Redis')])
  expect(() => engines[0].getSubscriber()).toThrow('has no Redis client')
  expect(() => graphqlPubSub(nodes[0], { reviver() {}, deserializer() {} })).toThrow('cannot be used together')
})
