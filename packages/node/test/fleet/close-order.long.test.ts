import { sleep } from '@mosaik/core'
import { describe, expect, it, onTestFinished } from 'vitest'
import { sized } from '../../../../tools/test/time.ts'
import { defineFunction, defineLocks, defineMap, defineStream, defineTopic, defineWorkQueue } from '../../src/index.ts'
import { simWorld } from '../../src/testing/index.ts'

const Jobs = defineWorkQueue<number, unknown>('jobs', {}, { attempts: 1 })
const Events = defineTopic<number>('events')
const Locks = defineLocks('locks')
const Presence = defineMap<string, number>('presence')
const Ticks = defineStream<number>('ticks')
const Task = defineFunction<number, unknown>('task')
const Remote = defineFunction<null, string>('remote')
const Local = defineFunction<null, string>('local')

/** Starts three members. `leaving` is the one that the test closes. */
async function service(seed = 1) {
  const world = simWorld({ seed })
  onTestFinished(() => world.close())
  const start = async (bootstrap: readonly string[]) => {
    const node = await world.node('app', { discovery: { bootstrap } })
    const { collections } = node
    const events = collections.writer(Events, { leaseTimeout: '1h' })
    return { node, events, jobs: collections.writer(Jobs), locks: collections.writer(Locks) }
  }
  const staying = await start([])
  const leaving = await start(staying.node.local.addresses)
  const third = await start(staying.node.local.addresses)
  await world.run('30s')
  const timed = async (work: Promise<void>): Promise<number> => {
    const began = world.now
    await world.run(work)
    return world.now - began
  }
  return { world, staying, leaving, third, timed, wait: (ms: number) => sleep(world.clock, ms) }
}

describe('a closing node', () => {
  it.each(['call', 'job', 'entry'])('lets a running %s use the whole network, and starts nothing else', async (kind) => {
    const { world, staying, leaving, timed, wait } = await service()
    const { functions, collections, streams } = leaving.node
    staying.node.functions.serve(Remote, () => 'remote')
    staying.node.collections.writer(Presence)
    const ticks = staying.node.streams.consume(Ticks)
    functions.serve(Local, () => 'local')
    const seen: unknown[] = []
    const handler = async (n: number): Promise<void> => {
      seen.push(n)
      await using held = await leaving.locks.acquire('before')
      await wait(30_000)
      await using _later = await leaving.locks.acquire('after')
      await collections.writer(Presence).insert('me', n, { lease: true })
      await streams.produce(Ticks).send(n)
      seen.push(await functions.caller(Remote).call(null), await functions.caller(Local).call(null), held.signal.aborted)
    }
    functions.serve(Task, handler)
    leaving.jobs.work(({ data }) => handler(data), { concurrency: 2 })
    leaving.events.consume('cursor', ({ value }) => handler(value))
    const task = staying.node.functions.caller(Task, { timeout: '1m' })
    const send: Record<string, (n: number) => Promise<unknown>> = {
      call: (n) => task.call(n).catch(() => {}),
      job: (n) => staying.jobs.add(n),
      entry: (n) => staying.events.append(n),
    }
    void send[kind]!(1)
    await world.run('5s')
    const closed = leaving.node.close({ timeout: '6h' })
    for (const each of Object.values(send)) void each(2)
    expect(await timed(closed)).toBeLessThan(35_000)
    expect(seen).toEqual([1, 'remote', 'local', false])
    expect((await ticks[Symbol.asyncIterator]().next()).value).toBe(1)
    expect(staying.jobs.counts).toMatchObject({ completed: kind === 'job' ? 1 : 0, waiting: 1 })
  })

  it.each([0, 100, 5_000, 20_000].flatMap((timeout) => sized([1], [1, 2, 3]).map((seed) => [timeout, seed] as const)))(
    'hands jobs back after %d ms, before their calls and locks fail (seed %d)',
    async (timeout, seed) => {
      const { world, staying, leaving, timed } = await service(seed)
      leaving.node.functions.serve(Local, () => new Promise<never>(() => {}))
      await world.run(staying.locks.acquire('busy'))
      const local = leaving.node.functions.caller(Local)
      const worker = leaving.jobs.work(({ data }) => (data === 0 ? local.call(null) : leaving.locks.acquire('busy')), { concurrency: 2 })
      const added = await world.run(Promise.all([0, 1].map((n) => staying.jobs.add(n))))
      await world.run('1s')
      void worker.close({ timeout: '1h' })
      expect(await timed(leaving.node.close({ timeout }))).toBeLessThan(Math.max(timeout, 300))
      staying.jobs.work(({ attempt }) => attempt)
      expect(await world.run(Promise.all(added.map(({ id }) => staying.jobs.result(id))))).toEqual([1, 1])
    },
  )

  it.each(
    ['healthy', 'just cut off', 'long cut off', 'the last one alive', 'closing with all others'].flatMap((state) =>
      [1, 2].map((seed) => [state, seed] as const),
    ),
  )('does not wait out a long timeout if it is idle and %s (seed %d)', async (state, seed) => {
    const { world, staying, leaving, third, timed } = await service(seed)
    leaving.jobs.work(() => {})
    leaving.events.consume('cursor', () => {})
    await world.run(Promise.all([leaving.locks.acquire('held'), leaving.events.append(1)]))
    await world.run('2s')
    if (state.endsWith('cut off')) world.partition(leaving.node)
    if (state === 'long cut off') await world.run('10s')
    for (const { node } of [staying, third]) {
      if (state === 'the last one alive') world.crash(node)
      if (state === 'closing with all others') void node.close({ timeout: '6h' })
    }
    expect(await timed(leaving.node.close({ timeout: '6h' }))).toBeLessThan(state === 'healthy' ? 1_000 : 7_000)
  })

  it.each(['leaving', 'staying'])('has the job that a running call awaits done by the %s node', async (expected) => {
    const { world, staying, leaving, timed, wait } = await service()
    leaving.jobs.work(() => 'leaving')
    if (expected === 'staying') {
      staying.jobs.work(() => wait(1_000).then(() => 'staying'))
    }
    leaving.node.functions.serve(Task, async () => {
      await wait(2_000)
      const added = await Promise.all([0, 1].map((n) => leaving.jobs.add(n)))
      await wait(500)
      const results = await Promise.all(added.map(({ id }) => leaving.jobs.result(id)))
      const { id } = await leaving.jobs.add(2)
      await wait(500)
      return [...results, leaving.jobs.get(id)?.result]
    })
    const call = staying.node.functions.caller(Task).call(0)
    await world.run('1s')
    expect(await timed(leaving.node.close({ timeout: '1m' }))).toBeLessThan(6_000)
    expect(await call).toEqual([expected, expected, undefined])
  })

  it('is not kept open by a program that keeps calling its own functions', async () => {
    const { world, leaving, timed, wait } = await service()
    leaving.node.functions.serve(Task, wait)
    const task = leaving.node.functions.caller(Task)
    const loop = async (ms: number): Promise<void> => {
      for (;;) await task.call(ms)
    }
    for (const ms of [101, 137, 211]) loop(ms).catch(() => {})
    await world.run('1s')
    expect(await timed(leaving.node.close({ timeout: '1m' }))).toBeLessThan(2_000)
  })

  it('keeps its timeout if a handle or the collections close meanwhile, and refuses new work loops', async () => {
    const { world, staying, leaving, wait } = await service()
    leaving.jobs.work(() => wait(20_000))
    await world.run(staying.jobs.add(1).then(() => wait(1_000)))
    const closed = leaving.node.close({ timeout: '1m' })
    expect(() => leaving.node.collections.writer(Jobs).work(() => {})).toThrow('is closed')
    await world.run(Promise.all([closed, leaving.jobs.close(), leaving.node.collections.close()]))
    expect(staying.jobs.counts.completed).toBe(1)
  })
})

it('collections.close() keeps all collections open until the handlers have ended', async () => {
  const { world, staying, leaving, wait } = await service()
  leaving.jobs.work(async () => {
    await wait(2_000)
    await using _lock = await leaving.node.collections.writer(Locks).acquire('late')
    await leaving.events.append(1)
  })
  await world.run(staying.jobs.add(1).then(() => wait(1_000)))
  await world.run(leaving.node.collections.close())
  expect(staying.jobs.counts.completed).toBe(1)
})
