import { describe, expect, it } from 'vitest'
import { z } from 'zod'
import { defineMap, type MapTransaction } from '../../src/index.ts'
import { ON_CLIENT } from '../forms.ts'
import { CollectionWorld, errorOf, outcome } from '../group/world.ts'
import { alone, collected, counted, Numbers, trio } from './maps.ts'

const plusOne = (value: number | undefined): number => (value ?? 0) + 1

describe('a transaction', () => {
  it('sees its own writes, and applies them as one write', async () => {
    await using world = new CollectionWorld('together')
    const map = await alone(world)
    await world.run(map.extend([['ann', 50], ['old', 1]])) // prettier-ignore
    const changes = collected(map.changes())
    const { version, result } = await world.run(
      map.transaction((tx) => {
        tx.insert('ann', tx.get('ann')! - 30)
        tx.insert('bob', 30)
        tx.remove('old')
        return [tx.get('ann'), tx.get('old'), map.get('ann')]
      }),
    )
    expect(result).toEqual([20, undefined, 50])
    expect(Object.fromEntries(map)).toEqual({ ann: 20, bob: 30 })
    await world.pass(1)
    expect(changes).toEqual([
      { type: 'write', version, method: 'insert', key: 'ann', value: 20, result: 50 },
      { type: 'write', version, method: 'insert', key: 'bob', value: 30, result: undefined },
      { type: 'write', version, method: 'remove', key: 'old', result: 1 },
    ])
  })

  it('that only reads or throws sees every acknowledged write, and adds nothing to the log', async () => {
    await using world = new CollectionWorld('linearizable')
    const { nodes, maps } = await trio(world)
    const [leader, , behind] = maps
    world.sim.shapePath(nodes[0].endpoint, nodes[2].endpoint, { latency: 40 })
    const { version } = await world.run(leader.insert('login', 1))
    expect(behind.get('login')).toBeUndefined()
    const stop = new Error('no login')
    const strict = (key: string) => (tx: MapTransaction<string, number>) => {
      if (tx.get(key) !== undefined) return 'found'
      tx.insert('written', 1)
      throw stop
    }
    const calls = [behind.transaction((tx) => tx.get('login')), behind.transaction(strict('login')), behind.transaction(strict('other'))]
    expect(await world.run(Promise.allSettled(calls))).toEqual([
      { status: 'fulfilled', value: { version, result: 1 } },
      { status: 'fulfilled', value: { version, result: 'found' } },
      { status: 'rejected', reason: stop },
    ])
    expect(leader.group.committed.value).toBe(version.index)
    world.partition(nodes[2])
    expect(await world.run(outcome(behind.transaction(strict('other'), { timeout: '1s' })))).toBe('ERR_OFFLINE')
  })

  it('refuses a body that is not synchronous, and a value that cannot be stored', async () => {
    await using world = new CollectionWorld('refused')
    const map = await alone(world)
    const slow = async (tx: MapTransaction<string, number>): Promise<void> => {
      tx.insert('a', 1)
      await Promise.resolve()
      tx.insert('b', 1)
    }
    const calls = [map.transaction(slow), map.update('a', (async () => 1) as never), map.transaction(undefined as never)]
    expect(await world.run(Promise.all(calls.map(outcome)))).toEqual(Array(3).fill('ERR_INVALID_OPTION'))
    for (const value of [undefined, () => 1])
      expect(await world.run(outcome(map.transaction((tx) => tx.insert('a', value as never))))).toBe('ERR_INVALID_DATUM')
    const { result: escaped } = await world.run(map.transaction((tx) => tx))
    expect(() => escaped.get('a')).toThrow('after it returned')
    expect(await outcome(map.update('a', plusOne, { signal: AbortSignal.abort('stop') }))).toBe('not ours: stop')
    await world.run(map.close())
    expect(await outcome(map.update('a', plusOne))).toBe('ERR_CLOSED')
    expect(map.size).toBe(0)
  })

  it('passes keys and values through the schemas once, and compares long values', async () => {
    await using world = new CollectionWorld('schemas')
    const value = z.object({ text: z.string(), twice: z.number().transform((n) => 2 * n), tag: z.string().default('x') })
    const map = (await world.node()).collections.writer(defineMap('typed', { key: z.string().trim(), value }))
    const text = 'long'.repeat(100)
    const { result } = await world.run(map.update(' a', () => ({ text, twice: 1 })))
    expect([result, map.get('a')]).toEqual(Array(2).fill({ text, twice: 2, tag: 'x' }))
    void map.insert('a', { text: `${text}!`, twice: 0 })
    await world.run(map.update('a ', (old) => ({ ...old!, tag: 'y' })))
    expect([...map]).toEqual([['a', { text: `${text}!`, twice: 0, tag: 'y' }]])
    expect(await world.run(outcome(map.update('a', () => 5 as never)))).toBe('ERR_INVALID_DATUM')
    expect(await world.run(map.update('a', () => undefined))).toMatchObject({ result: undefined })
    expect(map.size).toBe(0)
  })
})

/** A client's commit takes three round trips where a follower's takes two. */
const DISTANCE = ON_CLIENT ? 1.5 : 1

describe('transactions that compete', () => {
  it(
    'commit 150 updates of one key from three nodes in a few round trips, and waste at most one chain of each node',
    { tags: ['slow'] },
    async () => {
      await using world = new CollectionWorld('hot')
      const { nodes, maps } = await trio(world)
      const [before, began] = [maps[0].version.index, world.sim.now]
      const results = await world.run(
        Promise.all(maps.map((map) => Promise.all(Array.from({ length: 50 }, () => map.update('n', plusOne))))),
      )
      const values = results.map((list) => list.map(({ result }) => result as number))
      expect(values.flat().sort((a, b) => a - b)).toEqual(Array.from({ length: 150 }, (_, i) => i + 1))
      expect(world.sim.now - began).toBeLessThan(60 * DISTANCE)
      await world.pass(100)
      expect(maps[0].version.index - before).toBeLessThan(300)
      expect(nodes.reduce((sum, node) => sum + counted(node, 'map_conflicts'), 0)).toBeGreaterThan(1)
    },
  )

  it('do not let a loop on the leader starve a distant node', { tags: ['slow'] }, async () => {
    await using world = new CollectionWorld('distant')
    const { nodes, maps } = await trio(world)
    world.sim.shapePath(nodes[0].endpoint, nodes[2].endpoint, { latency: 30 })
    let isDone = false
    const loop = async (): Promise<void> => {
      for (;;) if (await maps[0].update('n', plusOne).then(() => isDone)) return
    }
    const busy = loop()
    for (let i = 0; i < 10; i++) await world.run(maps[2].update('n', plusOne, { timeout: '500ms' }))
    isDone = true
    await world.run(busy)
  })

  it('wait only briefly for a node that had a slow commit, and then writes nothing', async () => {
    await using world = new CollectionWorld('slow once')
    const { nodes, maps } = await trio(world)
    const heal = world.partition(nodes[1])
    const upToTwo = (tx) => tx.get('n') !== 2 && [tx.insert('n', plusOne(tx.get('n'))), tx.insert('m', plusOne(tx.get('m')))]
    const slow = Promise.all([1, 2, 3].map(() => maps[1].transaction(upToTwo)))
    await world.pass(600)
    heal()
    await world.run(slow)
    const began = world.sim.now
    await world.run(maps[0].update('n', plusOne))
    expect(world.sim.now - began).toBeLessThan(200)
  })

  it('keep the sum of accounts, with a bounded number of retries', { tags: ['slow'] }, async () => {
    await using world = new CollectionWorld('bank')
    const { maps } = await trio(world)
    const { version } = await world.run(maps[0].extend(Array.from({ length: 6 }, (_, i) => [`${i}`, 100])))
    const transfer = (tx: MapTransaction<string, number>, from: string, to: string): void => {
      if ((tx.get(from) ?? 0) < 30) return
      tx.insert(from, tx.get(from)! - 30)
      tx.insert(to, tx.get(to)! + 30)
    }
    const pairs = Array.from({ length: 300 }, () => [`${world.sim.prng.uint32() % 6}`, `${world.sim.prng.uint32() % 6}`] as const)
    await world.level(...maps)
    await world.run(Promise.all(pairs.map(([from, to], i) => maps[i % 3]!.transaction((tx) => transfer(tx, from, to)))))
    await world.pass(100)
    expect([...maps[0].values()].reduce((a, b) => a + b)).toBe(600)
    expect([...maps[0].values()].filter((value) => value < 0)).toEqual([])
    expect(maps[0].version.index - version.index).toBeLessThan(450)
  })

  it('do not wait for each other if they only read the same key', async () => {
    await using world = new CollectionWorld('shared')
    const { maps } = await trio(world)
    const began = world.sim.now
    await world.run(Promise.all(Array.from({ length: 100 }, (_, i) => maps[1].transaction((tx) => tx.insert(`${i}`, tx.get('rate') ?? 1)))))
    expect(world.sim.now - began).toBeLessThan(100)
  })

  it('let a later write overtake them', async () => {
    await using world = new CollectionWorld('overtaken')
    const map = await alone(world)
    const both = (tx) => (tx.insert('m', plusOne(tx.get('m'))), tx.insert('n', plusOne(tx.get('n'))), tx.get('n'))
    const [, second, later] = await world.run(Promise.all([map.update('n', plusOne), map.transaction(both), map.insert('n', 10)]))
    expect([later.result, second.result]).toEqual([1, 11])
  })

  it('reject with ERR_CONFLICT at the deadline, having written nothing, and with ERR_OFFLINE without a leader', async () => {
    await using world = new CollectionWorld('conflict')
    const { nodes, maps } = await trio(world)
    const [map, began] = [maps[1], world.sim.now]
    let runs = 0
    const doomed = (tx: MapTransaction<string, number>): void => {
      tx.insert('copy', tx.get('n') ?? 0)
      void map.insert('n', ++runs)
    }
    const error = await world.run(errorOf(map.transaction(doomed, { timeout: '2s' })))
    expect(error).toMatchObject({ code: 'ERR_CONFLICT', message: expect.stringContaining('2000 ms') })
    expect(world.sim.now - began).toBeGreaterThanOrEqual(2_000)
    expect([map.has('copy'), runs < 60]).toEqual([false, true])
    world.partition(nodes[1])
    await world.run(map.when.offline())
    const calls = ['2s', '1s'].map((timeout) => outcome(map.update('n', plusOne, { timeout: timeout as '1s' })))
    expect(await world.run(Promise.all(calls))).toEqual(['ERR_OFFLINE', 'ERR_OFFLINE'])
  })
})

describe('a chain of transactions on one key', () => {
  it('lets a node send each without waiting for the one before it', async () => {
    await using world = new CollectionWorld('chain')
    const { nodes, maps } = await trio(world)
    world.sim.shapePath(nodes[0].endpoint, nodes[1].endpoint, { latency: 20 })
    const timed = async () => {
      const began = world.sim.now
      return [(await maps[1].update('n', plusOne)).result, world.sim.now - began]
    }
    const [, single] = await world.run(timed())
    const calls = []
    for (let i = 0; i < 200; i++) await world.pass(calls.push(timed()) % 2 === 0 ? 3 : 0)
    const outcomes = await world.run(Promise.all(calls))
    expect(outcomes.map(([sum]) => sum)).toEqual(calls.map((_, i) => i + 2))
    expect(Math.max(...outcomes.map(([, ms]) => ms))).toBeLessThan(2 * single)
  })

  it('gives each node a fair share, with few conflicts', { tags: ['slow'] }, async () => {
    await using world = new CollectionWorld('shares')
    const { nodes, maps } = await trio(world)
    const [end, shares] = [world.sim.now + 1_000, [0, 0, 0]]
    const loop = async (i) => {
      for (; world.sim.now < end; shares[i]++) await maps[i].update('n', plusOne)
    }
    await world.run(Promise.all(Array.from({ length: 63 }, (_, i) => loop(i % 3))))
    const total = shares.reduce((a, b) => a + b)
    expect((await world.run(maps[0].fetch('n'))) === total && total).toBeGreaterThan(2_000 / DISTANCE)
    expect(Math.min(...shares) / total).toBeGreaterThan(0.3)
    expect(nodes.reduce((sum, node) => sum + (counted(node, 'map_conflicts') || 0), 0) / total).toBeLessThan(0.1)
  })

  it.each([
    ['error', () => JSON.parse('{')],
    ['result', () => 'sold out'],
  ])('never gives a caller the %s of a value that was not committed', async (_, soldOut) => {
    await using world = new CollectionWorld('uncommitted')
    const map = await alone(world)
    await world.run(map.insert('stock', 1))
    const buy = (tx) => (tx.get('stock') === 0 ? soldOut() : (tx.insert('stock', tx.get('stock') - 1), tx.get('stock')))
    const [, ...bought] = await world.run(Promise.all([map.insert('stock', 5), map.transaction(buy), map.transaction(buy)]))
    expect(bought.map(({ result }) => result)).toEqual([4, 3])
  })

  it('recovers from a conflict, so that later transactions are sent only once', { tags: ['slow'] }, async () => {
    await using world = new CollectionWorld('recovers')
    const { nodes, maps } = await trio(world)
    world.sim.shapePath(nodes[0].endpoint, nodes[1].endpoint, { latency: 10 })
    const calls = []
    for (let i = 0; i < 300; i++) {
      if (i === 20) calls.push(maps[0].increment('n', 1_000))
      calls.push(maps[1].update('n', plusOne))
      await world.pass(4)
    }
    await world.run(Promise.all(calls))
    expect(maps[1].get('n')).toBe(1_300)
    expect(counted(nodes[1], 'map_conflicts')).toBeLessThan(30)
  })
})

describe('increment', () => {
  it('returns each sum once, with one write for each call', async () => {
    await using world = new CollectionWorld('increment')
    const { maps } = await trio(world)
    const changes = collected(maps[0].changes())
    const sums = await world.run(Promise.all(Array.from({ length: 150 }, (_, i) => maps[i % 3]!.increment('n'))))
    expect(new Set(sums.map(({ result }) => result)).size).toBe(150)
    const { version, result } = await world.run(maps[0].increment('n', -0.5))
    expect([result, changes.length]).toEqual([149.5, 151])
    expect(changes.at(-1)).toEqual({ type: 'write', version, method: 'insert', key: 'n', value: 149.5, result: 150 })
  })

  it('rejects unless the value, the addend and the sum are finite numbers', async () => {
    await using world = new CollectionWorld('finite')
    const map = await alone(world)
    const before = { big: Number.MAX_VALUE, none: null, text: '1', wide: Infinity }
    await world.run(map.extend(Object.entries(before) as never))
    const calls = [
      ...Object.keys(before).map((key) => map.increment(key, Number.MAX_VALUE)),
      map.increment('n', NaN),
      map.increment('n', '1' as never),
    ]
    const value = { encode: (n: number) => Uint8Array.of(n), decode: (bytes: Uint8Array) => bytes[0]! }
    calls.push(world.nodes[0]!.collections.writer(defineMap<string, number>(`${Numbers.name}.coded`, { value })).increment('n'))
    expect(await world.run(Promise.all(calls.map(outcome)))).toEqual(Array(7).fill('ERR_INVALID_DATUM'))
    expect(Object.fromEntries(map)).toEqual(before)
  })
})
