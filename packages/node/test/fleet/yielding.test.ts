import { sleep } from '@mosaik/core'
import { expect, it, onTestFinished } from 'vitest'
import {
  defineFunction,
  defineLocks,
  defineMap,
  defineStream,
  defineStreamingFunction,
  defineTopic,
  defineWorkQueue,
  type Network,
} from '../../src/index.ts'
import { simWorld } from '../../src/testing/index.ts'

const COUNT = 60
const NUMBERS = Array.from({ length: COUNT }, (_, i) => i)
const Task = defineFunction<number, void>('task')
const Results = defineStreamingFunction<null, number>('results')
const Items = defineStream<number>('items')

/** `compute` blocks the event loop for 40 ms. Each case calls it `COUNT` times. */
type Case = (node: Network, compute: () => void) => Promise<unknown>

const settle = (node: Network): Promise<void> => sleep(node.discovery.endpoint.clock, 500)

async function each(items: AsyncIterable<unknown>, body: () => void): Promise<void> {
  let count = 0
  for await (const _ of items) {
    body()
    if (++count === COUNT) return
  }
}

function burst(node: Network, handler: () => void | Promise<void>): Promise<unknown> {
  node.functions.serve(Task, handler)
  const task = node.functions.caller(Task)
  return Promise.all(NUMBERS.map((n) => task.call(n)))
}

async function backlog(node: Network) {
  const producer = node.streams.produce(Items)
  const consumer = node.streams.consume(Items, { includeLocal: true })
  for (const n of NUMBERS) await producer.send(n)
  await settle(node)
  return consumer
}

function results(node: Network, beforeEach: () => void): AsyncIterable<number> {
  node.functions.serve(Results, async function* () {
    for (const n of NUMBERS) {
      beforeEach()
      yield n
    }
  })
  return node.functions.caller(Results).call(null)
}

async function written(node: Network, method: 'changes' | 'watch'): Promise<AsyncIterable<unknown>> {
  const map = node.collections.writer(defineMap<number, number>('map'))
  await map.when.online()
  const changes = map[method]()
  await Promise.all(NUMBERS.map((n) => map.insert(n, n)))
  return changes
}

async function work(node: Network, handler: () => unknown, onFailure?: () => void): Promise<void> {
  const jobs = node.collections.writer(defineWorkQueue<number, unknown>('jobs', {}, { attempts: 1 }))
  const added = await Promise.all(NUMBERS.map((n) => jobs.add(n)))
  const worker = jobs.work(handler, { concurrency: COUNT, onFailure })
  await Promise.allSettled(added.map(({ id }) => jobs.result(id)))
  await worker.close()
}

/** Starts `COUNT` loops, and wakes them all with one write. */
async function fanOut(node: Network, method: 'changes' | 'watch' | 'read', body: () => void): Promise<void> {
  const handle = node.collections.writer(method === 'read' ? defineTopic('topic') : defineMap('map'))
  await handle.when.online()
  const loops = NUMBERS.map(async () => {
    for await (const { type } of handle[method]()) if (type !== 'reset') return body()
  })
  await settle(node)
  await Promise.all([...loops, method === 'read' ? handle.append(1) : handle.insert(1, 1)])
}

const CASES: Record<string, Case> = {
  'a burst of jobs': work,
  'jobs that compute after an await': (node, compute) => work(node, () => Promise.resolve().then(compute)),
  'the failure hooks of jobs': (node, compute) => work(node, () => Promise.reject(new Error('no')), compute),
  'a burst of calls': burst,
  'calls that compute after an await': (node, compute) => burst(node, () => Promise.resolve().then(compute)),
  'a streaming implementation': (node, compute) => each(results(node, compute), Boolean),
  'a loop over streamed results': (node, compute) => each(results(node, Boolean), compute),
  'a loop over a consumer': async (node, compute) => each(await backlog(node), compute),
  'a loop over readable': async (node, compute) => each((await backlog(node)).readable, compute),
  'a loop of receive': async (node, compute) => {
    const consumer = await backlog(node)
    for (const _ of NUMBERS) await consumer.receive().then(compute)
  },
  'a loop over changes': async (node, compute) => each(await written(node, 'changes'), compute),
  'a loop over watch': async (node, compute) => each(await written(node, 'watch'), compute),
  'many loops over changes': (node, compute) => fanOut(node, 'changes', compute),
  'many loops over watch': (node, compute) => fanOut(node, 'watch', compute),
  'many loops over read': (node, compute) => fanOut(node, 'read', compute),
  'grants of locks': (node, compute) => {
    const locks = node.collections.writer(defineLocks('locks'))
    return Promise.all(NUMBERS.map((n) => locks.acquire(`${n}`).then(compute)))
  },
}

async function blockable() {
  const world = simWorld({ seed: 1 })
  onTestFinished(() => world.close())
  const node = await world.node('app')
  const { clock } = node.discovery.endpoint
  const { monotonic } = clock
  let blocked = 0
  clock.monotonic = () => monotonic() + blocked
  return { world, node, clock, block: (ms: number) => (blocked += ms) }
}

it.each(Object.entries(CASES))('timers run during %s', { tags: ['slow'] }, async (_, play) => {
  const { world, node, clock, block } = await blockable()
  const streaks: number[] = []
  let streak = 0
  const compute = (): void => {
    block(40)
    streaks.push(++streak)
    clock.after(0, () => (streak = 0))
  }
  await world.run(play(node, compute))
  expect(streaks).toHaveLength(COUNT)
  expect(Math.max(...streaks)).toBeLessThanOrEqual(8)
})

it('calls that wait for their turn start in order, unless they were cancelled meanwhile', async () => {
  const { world, node, block } = await blockable()
  const started: number[] = []
  const cancel = new AbortController()
  const handler = node.functions.serve(Task, (n) => {
    started.push(n)
    block(40)
    cancel.abort()
  })
  const task = node.functions.caller(Task)
  await world.run(Promise.allSettled(NUMBERS.map((n) => task.call(n, n === 50 ? { signal: cancel.signal } : {}))))
  expect(started).toEqual(NUMBERS.filter((n) => n !== 50))
  expect(handler.stats.inflight).toBe(0)
})
