import type { Clock, Endpoint } from '@mosaik/core'
import { describe, expect, it } from 'vitest'
import { defineMap, defineStream, groupKey, inspect } from '../../src/index.ts'
import type { Network } from '../../src/index.ts'
import { networkOn } from '../../src/network.ts'
import { simWorld } from '../../src/testing/index.ts'

const Numbers = defineStream<number>('numbers')
const Unheard = defineStream<number>('unheard')
const Prices = defineMap<string, number>('prices')

/** Returns the endpoint with a clock that lists its pending timers, each by the place that started it. */
function withTimerList(endpoint: Endpoint): { readonly endpoint: Endpoint; readonly pending: () => string[] } {
  const timers = new Set<Error>()
  const real = endpoint.clock
  const clock: Clock = {
    now: () => real.now(),
    monotonic: () => real.monotonic(),
    turn: (task) => real.turn(task),
    after: (ms, task) => {
      const timer = new Error(`${ms} ms`)
      timers.add(timer)
      const cancel = real.after(ms, () => (timers.delete(timer), task()))
      return () => (timers.delete(timer), cancel())
    },
  }
  const get = (target: Endpoint, name: string | symbol): unknown => {
    const value: unknown = name === 'clock' ? clock : Reflect.get(target, name)
    return typeof value === 'function' ? value.bind(target) : value
  }
  return { endpoint: new Proxy(endpoint, { get }), pending: () => [...timers].map(({ stack = '' }) => stack.split('\n', 5).join('\n')) }
}

/** Opens a handle of every kind, and returns what calls each method that may wait. */
function use(network: Network, other: Network): () => Promise<unknown> {
  const { streams, collections, groups, discovery } = network
  const [producer, unheard, consumer] = [streams.produce(Numbers), streams.produce(Unheard), streams.consume(Numbers)]
  const prices = collections.writer(Prices)
  const group = groups.join({ key: groupKey('timers') })
  const address = other.local.addresses[0] as string
  const calls: (() => unknown)[] = [
    () => producer.send(1),
    () => unheard.send(1),
    () => unheard.when.online(),
    () => consumer.receive(),
    () => consumer.when.subscribed(),
    () => streams.consume(defineStream('nobody produces')).receive(),
    () => prices.insert('a', 1),
    () => prices.when.reaches({ ...prices.version, index: 1_000 }),
    () => prices.when.online(),
    () => prices.group.transferLeadership(),
    () => group.recover(),
    () => group.query(undefined as never),
    () => group.when.leaderChanged(),
    () => discovery.dial(address),
    () => discovery.syncWith(other.local.id),
    () => discovery.measureRtt(other.local.id),
    () => discovery.addTags('late'),
    () => inspect(network, other.local.id, { measure: '5s' }),
    () => inspect(other, network.local.id),
  ]
  return () => Promise.allSettled(calls.map((call) => Promise.try(call)))
}

describe.each([{ timeout: 5_000 }, { timeout: 1 }])('after close with a timeout of $timeout ms', ({ timeout }) => {
  it.each(['just started', 'connected', 'cut off', 'disconnected'])(
    'no timer is left on a node that was %s',
    { tags: ['slow'] },
    async (state) => {
      await using world = simWorld({ seed: 1 })
      const other = await world.node('timers', { logger: false })
      const simulated = await world.endpoint('timers', { logger: false })
      const { endpoint, pending } = withTimerList(simulated)
      const network = await networkOn(endpoint, { discovery: { bootstrap: other.local.addresses } })
      const callAll = use(network, other)
      use(other, network)
      if (state !== 'just started') await world.run('15s')
      if (state === 'cut off' || state === 'disconnected') world.partition(other)
      void callAll()
      if (state === 'disconnected') world.breakConnection(other, simulated)
      await world.run(10)
      await world.settle(network.close({ timeout }))
      void callAll()
      await world.run(50)
      expect(pending()).toEqual([])
    },
  )
})
