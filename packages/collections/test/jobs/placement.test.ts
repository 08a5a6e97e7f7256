import { sleep } from '@mosaik/core'
import { describe, expect, it } from 'vitest'
import { z } from 'zod'
import { defineWorkQueue } from '../../src/index.ts'
import { idsOf, Manual, QueueWorld } from './kit.ts'

/** Starts three voters with the usual timing. One of them runs the jobs, and the others have idle workers. */
async function running(world, victim, ids, options) {
  const queues = await world.voters()
  const [first] = queues.splice(victim, 1)
  const manual = new Manual()
  first.work(manual.handler, { concurrency: 8 })
  await world.add(first, ids, options)
  await world.wait(() => manual.ids.length === ids.length)
  const later = new Manual()
  for (const queue of queues) queue.work(later.handler, { concurrency: 8 })
  await world.pass(100)
  return { node: world.nodeOf(first), others: queues.map((each) => world.nodeOf(each)), queue: queues[0], later }
}

describe.each([
  ['leader', 0],
  ['follower', 1],
])('the job of a %s', (_, victim) => {
  it.each([
    ['with a replacement', 7_000],
    ['without one', 19_000],
  ])('that was killed starts again %s within %i ms', async (how, ms) => {
    await using world = new QueueWorld('killed', { consensus: {} })
    const { node, later } = await running(world, victim, ['a', 'b', 'c'])
    world.crash(node)
    if (how === 'with a replacement') world.open(await world.node())
    await world.pass(ms)
    expect(later.ids.toSorted()).toEqual(['a', 'b', 'c'])
  })

  it.each([
    ['the process continues', (world, node) => world.sim.resume(node.endpoint), 20_000],
    ['another voter joins', (world) => world.queue(), 20_000],
    ['an observer works', async (world) => (await world.observer()).work(new Manual().handler), 100],
    ['five minutes have passed', () => {}, 250_000],
  ])('that is blocked gets to no other voter until %s', { tags: ['slow'] }, async (_, relieve, ms) => {
    await using world = new QueueWorld('blocked', { consensus: {} })
    const { node, queue, later } = await running(world, victim, ['blocks'])
    world.sim.pause(node.endpoint)
    await world.pass(60_000)
    await world.add(queue, ['other'])
    await world.pass(100)
    expect([later.ids, queue.get('blocks').state]).toEqual([['other'], 'waiting'])
    expect(world.warnings.filter((line) => line.includes('can spare a voter'))).toHaveLength(1)
    await relieve(world, node)
    await world.wait(() => queue.get('blocks').state === 'active', ms)
  })

  it('that is blocked gets to no other voter, although those two reconnect meanwhile', { tags: ['slow'] }, async () => {
    await using world = new QueueWorld('reconnected', { consensus: {} })
    const { node, others, queue, later } = await running(world, victim, ['blocks'])
    world.sim.pause(node.endpoint)
    await world.pass(500)
    world.sim.breakConnection(others[0].endpoint, others[1].endpoint)
    await world.pass(60_000)
    expect([later.ids, queue.get('blocks').state]).toEqual([[], 'waiting'])
  })
})

describe('suspect jobs', () => {
  it('wait until the group can spare a voter, and then risk only that one, beside ordinary jobs', { tags: ['slow'] }, async () => {
    await using world = new QueueWorld('suspects', { consensus: {} })
    const { node, queue, later } = await running(world, 1, ['a', 'b'], { attempts: 2 })
    world.crash(node)
    await world.pass(10_000)
    expect(idsOf(queue, 'waiting')).toEqual(['a', 'b'])
    await world.queue()
    await world.pass(20_000)
    await world.add(queue, ['ordinary'])
    expect(idsOf(queue, 'active')).toEqual(['a', 'ordinary'])
    later.of('a').resolve(1)
    await world.wait(() => later.ids.includes('b'), 100)
  })

  it('run one at a time in each process, so that only the job that crashes it fails', async () => {
    await using world = new QueueWorld('poison')
    const queue = await world.queue()
    await world.add(queue, ['a', 'poison', 'b', 'c'])
    let crashes = 0
    while (queue.counts.waiting > 0) {
      const remote = await world.observer()
      const node = world.nodeOf(remote)
      const handler = async ({ id }) => {
        await sleep(node.endpoint.clock, id === 'poison' ? 100 : 500)
        if (id !== 'poison') return
        crashes++
        world.crash(node)
      }
      for (const concurrency of [2, 2]) remote.work(handler, { concurrency })
      await world.pass(9_000)
    }
    expect([idsOf(queue, 'completed'), idsOf(queue, 'failed'), crashes]).toEqual([['a', 'b', 'c'], ['poison'], 3])
    expect(world.warnings.join()).toContain('its worker was lost in attempt 3')
  })
})

describe('a worker', () => {
  const open = async (world, data) =>
    (await world.node({ logger: world.logger })).collections.writer(defineWorkQueue('jobs', { data }, { consensus: 'fast', attempts: 1 }))

  it('leaves the jobs that its schema rejects to another one, and runs those behind them', async () => {
    await using world = new QueueWorld('schemas')
    const older = await open(world, z.enum(['mail']))
    const newer = await open(world, z.enum(['mail', 'sms', 'fax']))
    const seen = []
    for (const concurrency of [1, 2]) older.work(({ data }) => seen.push(data), { concurrency })
    await world.add(newer, ['sms', 'fax', 'mail'])
    await world.pass(1_000)
    const { version } = newer
    await world.pass(10_000)
    expect([seen, idsOf(newer, 'waiting'), newer.version]).toEqual([['mail'], ['sms', 'fax'], version])
    expect(world.warnings.filter((line) => line.includes('waits for another worker'))).toHaveLength(2)
    newer.work(({ attempt }) => attempt)
    expect(await world.run(newer.result('fax'))).toBe(1)
  })

  it('runs a job whose schema does not accept its own output', async () => {
    await using world = new QueueWorld('transform')
    const schema = z.object({ first: z.string() }).transform(({ first }) => ({ name: first }))
    const adding = await open(world, schema)
    const working = await open(world, schema)
    working.work(({ data }) => data.name)
    const { id } = await world.run(adding.add({ first: 'kim' }))
    await world.wait(() => adding.counts.completed === 1)
    expect(adding.get(id).result).toBe('kim')
  })

  it('gets no job while it fetches the queue', async () => {
    await using world = new QueueWorld('fetching', { consensus: {} })
    const queue = await world.queue()
    await world.run(Promise.all(Array.from({ length: 100 }, () => queue.add('x'.repeat(10_000), { delay: '1d' }))))
    await world.add(queue, ['job'])
    const node = await world.node({ logger: world.logger })
    world.sim.shapePath(world.nodeOf(queue).endpoint, node.endpoint, { bandwidth: 100_000 })
    const starting = world.open(node)
    starting.work(({ attempt }) => attempt)
    await world.pass(3_000)
    expect([starting.isOnline, queue.get('job').state]).toEqual([false, 'waiting'])
    expect(await world.run(queue.result('job'))).toBe(1)
  })

  it.each([1, 3])('that is closing returns a job with %i attempts at once', async (attempts) => {
    await using world = new QueueWorld('closing', { attempts })
    const [queue] = await world.voters()
    const manual = new Manual()
    const worker = queue.work(manual.handler, { concurrency: 2 })
    await world.add(queue, ['long'])
    await world.wait(() => manual.ids.length === 1)
    void queue.add(0, { id: 'late' })
    void worker.close({ timeout: '2h' })
    await world.pass(100)
    expect([manual.ids, queue.get('late')]).toMatchObject([['long'], { state: 'waiting', attempt: 0 }])
  })
})

it(
  'a suspect job in a group of two runs on a replacement that has connected before the bond of the dead voter ends',
  { tags: ['slow'] },
  async () => {
    await using world = new QueueWorld('early replacement', { consensus: {} })
    const queue = await world.queue()
    const second = await world.queue()
    const manual = new Manual()
    second.work(manual.handler)
    await world.add(queue, ['a'], { attempts: 2 })
    await world.wait(() => manual.ids.length === 1)
    world.sim.pause(world.nodeOf(second).endpoint)
    const later = new Manual()
    world.open(await world.node()).work(later.handler)
    await world.pass(60_000)
    expect(later.ids).toEqual(['a'])
  },
)
