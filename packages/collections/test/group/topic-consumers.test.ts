import { type MosaikError, sleep } from '@mosaik/core'
import { describe, expect, it, vi } from 'vitest'
import type { WorkLoop } from '../../src/index.ts'
import { SortedTree } from '../../src/logic/structures/sorted-tree.ts'
import { append, collect, type Member, members, metric, ordersOf, textOf } from './topic-kit.ts'
import { CollectionWorld, outcome } from './world.ts'

interface Consumer {
  readonly loop: WorkLoop
  /** The entries that the handler has got. */
  readonly seen: () => string
  /** The signal of the last entry. */
  readonly signal: () => AbortSignal | undefined
  /** The code with which the signal of the last entry has aborted. */
  readonly abortCode: () => string | undefined
}

/** Consumes the cursor `c`, with a handler that takes `ms` for each entry. */
function consume({ node, topic }: Pick<Member, 'node' | 'topic'>, ms = 0, options?: { from?: number }): Consumer {
  const seen: string[] = []
  let last: { readonly signal: AbortSignal } | undefined
  const loop = topic.consume('c', (entry) => (seen.push(textOf(entry)), (last = entry), ms > 0 && sleep(node.endpoint.clock, ms)), options)
  return {
    loop,
    seen: () => seen.join(' '),
    signal: () => last?.signal,
    abortCode: () => (last?.signal.reason as MosaikError | undefined)?.code,
  }
}

describe('a consumer', () => {
  it('that waits at the end costs nothing when another cursor moves, and still notices its own', async () => {
    await using world = new CollectionWorld('idle')
    const [a] = await members(world, 1)
    await append(world, a.topic, 'a')
    const consumer = consume(a)
    for (let i = 0; i < 100; i++) a.topic.consume(`idle ${i}`, () => {})
    await world.pass(1_000)
    {
      using lookups = vi.spyOn(SortedTree.prototype, 'get')
      await world.run(a.topic.seek('other', 0))
      expect(lookups.mock.calls.length).toBeGreaterThan(0)
      expect(lookups.mock.calls.length).toBeLessThan(50)
    }
    await world.run(a.topic.seek('c', 0))
    await world.pass(100)
    expect(consumer.seen()).toBe('0a 0a')
    await world.pass(1_000)
    await append(world, a.topic, 'b')
    await world.pass(100)
    expect(consumer.seen()).toBe('0a 0a 1b')
  })

  it('gets one entry at a time and in order, and its cursor is stored within 1 s', { tags: ['slow'] }, async () => {
    await using world = new CollectionWorld('order')
    const [a, b] = await members(world, 3)
    const consumer = consume(a, 3_000)
    await append(world, b.topic, 'abc')
    await world.pass(2_900)
    expect([consumer.seen(), [...b.topic.cursors], metric(b.node, 'lag')]).toEqual(['0a', [['c', 0]], ['c 3']])
    await world.pass(1_100)
    expect([consumer.seen(), [...b.topic.cursors], metric(b.node, 'lag')]).toEqual(['0a 1b', [['c', 1]], ['c 2']])
    await world.pass(7_000)
    const { version } = b.topic
    await world.pass(30_000)
    expect([consumer.seen(), b.topic.version, consumer.abortCode(), a.warnings]).toEqual(['0a 1b 2c', version, undefined, []])
  })

  it('creates its cursor at `from` or at the oldest entry, and reports what retention has removed', async () => {
    await using world = new CollectionWorld('from')
    const [a] = await members(world, 1, { retention: { entries: 3 } })
    const seenFrom = async (options?: { from: number }): Promise<string> => {
      const { loop, seen } = consume(a, 0, options)
      await world.pass(100)
      await world.run(loop.close())
      return seen()
    }
    await append(world, a.topic, 'abcde')
    expect(await seenFrom()).toBe('2c 3d 4e')
    await world.run(a.topic.seek('c', undefined))
    expect(await seenFrom({ from: 4 })).toBe('4e')
    await append(world, a.topic, 'fghij')
    expect([await seenFrom({ from: 9 }), metric(a.node, 'missed')]).toEqual(['7h-2 8i 9j', ['2']])
  })

  it('gets an entry again when its handler throws, after 1 s at first and 60 s at most', { tags: ['slow'] }, async () => {
    await using world = new CollectionWorld('throws')
    const [{ topic, warnings }] = await members(world, 1)
    await append(world, topic, 'ab')
    const times: number[] = []
    topic.consume('c', ({ position }) => {
      if (times.push(world.sim.now) <= 8 || position === 1) throw new Error(`no ${position}`)
    })
    await world.pass(184_500)
    expect(times.slice(1).map((time, i) => Math.round((time - times[i]!) / 1_000))).toEqual([1, 2, 4, 8, 16, 32, 60, 60, 0, 1])
    expect(warnings[0]).toMatch(/orders: a handler failed at position 0.* again in 1 s.*cursor "c".*no 0/s)
    expect([warnings.length, topic.cursors.get('c')]).toEqual([10, 1])
  })

  it.each(['loop', 'handle'])('finishes its entry and hands the cursor over at once when its %s closes', async (what) => {
    await using world = new CollectionWorld('close')
    const [a, b] = await members(world, 3)
    await append(world, a.topic, 'abc')
    const first = consume(a, 1_000)
    await world.pass(1_500)
    const standing = [consume(b), ...(what === 'loop' ? [consume(a)] : [])]
    await world.pass(100)
    expect(standing.map(({ seen }) => seen()).join('')).toBe('')
    await world.run((what === 'loop' ? first.loop : a.topic).close())
    await world.pass(100)
    expect([first.seen(), standing.map(({ seen }) => seen()).join('')]).toEqual(['0a 1b', '2c'])
    if (what === 'handle') expect(() => consume(a)).toThrow('closed')
  })

  it.each([
    [undefined, 4_000],
    [{ timeout: '1s' }, 1_000],
  ] as const)('aborts a handler that outlasts close(%o), and hands its entry back', async (options, ms) => {
    await using world = new CollectionWorld('timeout')
    const [a] = await members(world, 1)
    await append(world, a.topic, 'a')
    const [slow, next] = [consume(a, 60_000), consume(a)]
    await world.pass(100)
    const closed = slow.loop.close(options)
    await world.pass(ms - 10)
    expect([slow.abortCode(), next.seen()]).toEqual([undefined, ''])
    await world.run(closed)
    await world.pass(100)
    expect([slow.abortCode(), next.seen()]).toEqual(['ERR_CLOSED', '0a'])
  })

  it.each(['cut off', 'paused'])(
    'that is %s gives way, and the entries after the stored position come again',
    { tags: ['slow'] },
    async (fault) => {
      await using world = new CollectionWorld('lost')
      const [a] = await members(world, 3)
      const node = await world.node()
      const topic = node.collections.writer(ordersOf(), { preference: 'observer', leaseTimeout: '2s' })
      await append(world, a.topic, 'abcdef')
      const first = consume({ node, topic }, 1_000)
      await world.until(() => a.topic.cursors.get('c') === 1, () => 'the first store') // prettier-ignore
      const codes: (string | undefined)[] = []
      const second = a.topic.consume('c', (entry) => void codes.push(`${textOf(entry)} ${first.abortCode()}`))
      const heal = fault === 'paused' ? (world.sim.pause(node.endpoint), () => world.sim.resume(node.endpoint)) : world.partition(node)
      await world.pass(3_100)
      expect([codes[0], codes.length]).toEqual(['1b ERR_LEASE_LOST', 5])
      const seen = first.seen()
      heal()
      await world.run(second.close())
      await append(world, a.topic, 'g')
      await world.until(() => a.topic.cursors.get('c') === 7, () => 'the first consumer to take over again') // prettier-ignore
      expect([first.seen(), first.abortCode()]).toEqual([`${seen} 6g`, undefined])
    },
  )
})

describe('seek', () => {
  it('creates, moves and removes a cursor, and returns its previous position', async () => {
    await using world = new CollectionWorld('seek')
    const [{ topic, node }] = await members(world, 1)
    const seek = async (position: number | undefined) => [
      (await world.run(topic.seek('c', position))).result,
      topic.cursors.get('c'),
      metric(node, 'lag'),
    ]
    expect(await seek(5)).toEqual([undefined, 5, ['c 0']])
    expect(await seek(0)).toEqual([5, 0, ['c 0']])
    expect(await seek(undefined)).toEqual([0, undefined, []])
    expect(await seek(undefined)).toEqual([undefined, undefined, []])
  })

  it('makes the active consumer continue there, whether it is idle, busy or waits to retry', async () => {
    await using world = new CollectionWorld('replay')
    const [a, b] = await members(world, 3)
    await append(world, a.topic, 'abcd')
    const seen: string[] = []
    const handler = async ({ value }: { value: string }): Promise<void> => {
      seen.push(value)
      if (value === 'c') throw new Error('poison')
      if (value === 'a') await sleep(a.node.endpoint.clock, 500)
    }
    a.topic.consume('c', handler, { from: 3 })
    for (const position of [0, 2, 3, undefined]) {
      await world.pass(300)
      await world.run(b.topic.seek('c', position))
    }
    await world.pass(1_000)
    expect([seen.join(''), b.topic.cursors.get('c')]).toEqual(['dacdd', 4])
  })

  it('refuses cursor 10 001, and a consumer of it warns and waits for room', { tags: ['slow'] }, async () => {
    await using world = new CollectionWorld('full')
    const [a] = await members(world, 1)
    await append(world, a.topic, 'a')
    await world.run(Promise.all(Array.from({ length: 10_000 }, (_, i) => a.topic.seek(`${i}`, 0))))
    expect(await world.run(Promise.all([outcome(a.topic.seek('c', 0)), outcome(a.topic.seek('7', 1))]))).toEqual(['ERR_FULL', 'done'])
    const { seen } = consume(a)
    await world.pass(5_000)
    expect([seen(), a.warnings]).toEqual(['', [expect.stringContaining('already has 10000 cursors')]])
    await world.run(a.topic.seek('7', undefined))
    await world.pass(100)
    expect(seen()).toBe('0a')
  })
})

it('a topic with a secret does not show the names of its cursors in metrics', async () => {
  await using world = new CollectionWorld('secret')
  const [{ topic, node }] = await members(world, 1, { secret: 'hush' })
  await world.run(topic.seek('billing', 0))
  expect(metric(node, 'lag')).toEqual([expect.not.stringContaining('billing')])
})

describe('a merge', () => {
  it.each(['before', 'during'])(
    'appends what the ended side has, and a cursor created %s the fork skips nothing',
    { tags: ['slow'] },
    async (when) => {
      await using world = new CollectionWorld('merge')
      const all = await members(world, 3)
      const [a, b, c] = all
      await append(world, a.topic, 'a')
      const early = when === 'before' ? consume(c) : undefined
      const reads = [a, c].map(({ topic }) => outcome(collect(topic.read({ to: 7 }))))
      await world.pass(1_000)
      const heal = world.partition(c.node)
      await world.until(() => c.topic.isOnline && c.topic.group.lineage !== a.topic.group.lineage, () => 'a fork', 120_000) // prettier-ignore
      expect([await append(world, a.topic, 'bcde'), await append(world, c.topic, 'xy')]).toEqual([[1, 2, 3, 4], [1, 2]]) // prettier-ignore
      const consumer = early ?? consume(c, 0, { from: 2 })
      await world.until(() => c.topic.cursors.get('c') === 3, () => 'the consumer to advance in the fork') // prettier-ignore
      const [seen, continuing] = [consumer.seen(), a.topic.group.lineage]
      const signal = consumer.signal()
      expect(signal?.aborted).toBe(false)
      heal()
      await world.together(...all.map(({ topic }) => topic))
      await world.until(() => b.topic.cursors.get('c') === 7, () => `the consumer to catch up: ${consumer.seen()}`) // prettier-ignore
      expect([c.topic.group.lineage, c.topic.snapshot().join('')]).toEqual([continuing, 'abcdexy'])
      expect(consumer.seen()).toBe(`${seen}${when === 'before' ? '' : ' 0a'} 1b 2c 3d 4e 5x 6y`)
      expect(await world.run(Promise.all(reads))).toEqual(['done', 'ERR_SUPERSEDED'])
      expect(signal?.reason).toMatchObject({ code: 'ERR_LEASE_LOST' })
    },
  )

  it('does not disturb a read whose lineage only continues in a child', async () => {
    await using world = new CollectionWorld('child')
    const [a, b, c] = await members(world, 3)
    await append(world, a.topic, 'a')
    const [read, { seen }, parent] = [collect(a.topic.read({ to: 2 })), consume(a), a.topic.group.lineage]
    await world.pass(1_000)
    for (const { node } of [b, c]) world.crash(node)
    await world.until(() => a.topic.isOnline && a.topic.group.lineage !== parent, () => 'a recovery', 120_000) // prettier-ignore
    await append(world, a.topic, 'b')
    expect(await world.run(read)).toBe('0a 1b')
    await world.until(() => seen() === '0a 1b', seen)
  })
})
