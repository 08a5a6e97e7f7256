import { AsyncLocalStorage } from 'node:async_hooks'
import { sleep } from '@mosaik/core'
import { describe, expect, it, vi } from 'vitest'
import type { TopicWriterHandle } from '../../src/kinds/topic/handles.ts'
import type { TopicReader } from '../../src/index.ts'
import { append, collect, members, metric, ordersOf } from './topic-kit.ts'
import { CollectionWorld, outcome } from './world.ts'

async function timesOf(topic: TopicReader<string>): Promise<unknown[]> {
  const times: unknown[] = []
  for await (const { appendedAt } of topic.read({ to: topic.end })) times.push(appendedAt)
  return times
}

describe('a topic', () => {
  it('keeps each limit that an append omits, even if the append precedes the catch-up', { tags: ['slow'] }, async () => {
    await using world = new CollectionWorld('omitted')
    const [a] = await members(world, 1, { retention: { entries: 3 } })
    await append(world, a.topic, 'abc')
    const script = async (retention: object, letters: string): Promise<string> => {
      const topic = (await world.node()).collections.writer(ordersOf({ retention }), { preference: 'observer' })
      await append(world, topic, letters)
      return topic.snapshot().join('')
    }
    expect([await script({}, 'de'), await script({ age: '1m' }, 'f'), await script({ entries: 4 }, 'gh')]).toEqual(['cde', 'def', 'efgh'])
    await world.pass(62_000)
    expect(a.topic.snapshot()).toEqual([])
  })

  it('keeps the times of entries through a merge and a snapshot, and an unused side takes the limits', { tags: ['slow'] }, async () => {
    await using world = new CollectionWorld('times')
    const [a, b, c] = await members(world, 3, { retention: { entries: 2 } })
    const heal = world.partition(c.node)
    await world.pass(30_000)
    const times: number[] = []
    for (const options of [{}, { id: 'one' }]) {
      times.push(Math.floor(c.node.endpoint.clock.now()))
      await world.run(c.topic.append('x', options))
      await world.pass(1_000)
    }
    heal()
    await world.together(a.topic, b.topic, c.topic)
    await world.pass(1_000)
    expect(await world.run(timesOf(a.topic))).toEqual(times)
    const healAgain = world.partition(c.node) // the member returns with a snapshot
    await world.pass(30_000)
    healAgain()
    await world.together(a.topic, b.topic, c.topic)
    expect(await world.run(timesOf(c.topic))).toEqual(times)
    await append(world, c.node.collections.writer(ordersOf()), 'y')
    expect(c.topic.snapshot()).toEqual(['x', 'y'])
  })

  it('warns of a seek, a consumer and a read loop beyond the end, but not of a replica that is behind', async () => {
    await using world = new CollectionWorld('beyond')
    const [a, b] = await members(world, 2)
    await append(world, a.topic, 'ab')
    void collect(b.topic.read({ from: 2 }))
    await world.run(a.topic.seek('typo', 20))
    a.topic.consume('saved', () => {}, { from: 5 })
    await world.pass(1_000)
    void collect(a.topic.read({ from: 3 }))
    await world.pass(1_000)
    const texts = [/next 18 entries[^]*"typo"/, /next 3 entries[^]*"saved"/, /position 3 [^]*a read loop/]
    expect([a.warnings, b.warnings]).toEqual([texts.map((text) => expect.stringMatching(text) as unknown), []])
  })

  it('lets timers run during a replay', async () => {
    await using world = new CollectionWorld('replay')
    const [{ node, topic }] = await members(world, 1)
    await append(world, topic, 'x'.repeat(100))
    const { clock } = node.endpoint
    const monotonic = clock.monotonic.bind(clock)
    const seen: string[] = []
    using _ = vi.spyOn(clock, 'monotonic').mockImplementation(() => monotonic() + seen.length) // each entry takes 1 ms
    const [seenByTimer] = await world.run(Promise.all([sleep(clock, 0).then(() => seen.length), collect(topic.read({ to: 100 }), seen)]))
    expect(seenByTimer).toBeLessThan(50)
  })

  it('ends its read loops at a restore, and its consumers get the new entries', async () => {
    await using world = new CollectionWorld('restore')
    const [a] = await members(world, 1)
    await append(world, a.topic, 'abc')
    const seen: string[] = []
    a.topic.consume('c', ({ value }) => void seen.push(value), { from: 3 })
    const loops = [{}, { from: 3 }].map((options) => outcome(collect(a.topic.read(options))))
    await world.pass(1_000)
    await world.run((a.topic as TopicWriterHandle<string>).restoreItems([], true))
    await append(world, a.topic, 'wxyz')
    expect(await world.run(Promise.all(loops))).toEqual(['ERR_SUPERSEDED', 'ERR_SUPERSEDED'])
    const late = (await world.node()).collections.reader(ordersOf())
    expect([await world.run(collect(late.read({ from: 3, to: 4 }))), seen.join('')]).toEqual(['3z', 'wxyz'])
  })
})

describe('a consumer with `attempts`', () => {
  it('reports each failure in its own async context, and then skips the entry', async () => {
    await using world = new CollectionWorld('attempts')
    const [a] = await members(world, 1)
    const tenant = new AsyncLocalStorage<string>()
    const error = new Error('bad entry')
    const calls: unknown[] = []
    const handler = ({ value }: { value: string }): void => {
      calls.push(`${value} ${tenant.getStore()}`)
      if (value === 'x') throw error
    }
    tenant.run('own', () =>
      a.topic.consume('c', handler, {
        attempts: 2,
        onFailure: async ({ position }, thrown, { isFinal }) => {
          await sleep(world.sim.clock, 100)
          calls.push([position, thrown === error, isFinal, tenant.getStore()])
          throw new Error('bad hook')
        },
      }),
    )
    await tenant.run('stranger', () => append(world, a.topic, 'xxb'))
    await world.pass(5_000)
    const failing = (position: number): unknown[] => [false, true].flatMap((isFinal) => ['x own', [position, true, isFinal, 'own']])
    expect(calls).toEqual([...failing(0), ...failing(1), 'b own'])
    expect([a.topic.cursors.get('c'), metric(a.node, 'skipped')]).toEqual([3, ['2']])
    expect(a.warnings.join()).toMatch(/is skipped[^]*bad entry\n +at [^]*bad hook/)
    for (const options of [{ attempts: 0 }, { onFailure: 1 as never }])
      expect(() => a.topic.consume('c', handler, options)).toThrow(Object.keys(options)[0])
  })

  it.each([
    ['its handler fails during the close', 500, 5_000],
    ['the close gives up on its handler', 500, 0],
    ['the close gives up on its hook', 1_500, 0],
  ])('skips nothing if %s', async (_, closeAt, timeout) => {
    await using world = new CollectionWorld('close')
    const [a] = await members(world, 1)
    await append(world, a.topic, 'x')
    const second = (): Promise<void> => sleep(world.sim.clock, 1_000)
    const loop = a.topic.consume('c', () => second().then(() => Promise.reject(new Error('pool closed'))), {
      attempts: 1,
      onFailure: second,
    })
    await world.pass(closeAt)
    await world.run(loop.close({ timeout }))
    await world.pass(5_000)
    expect([a.topic.cursors.get('c'), metric(a.node, 'skipped')]).toEqual([0, ['0']])
  })
})
