import { describe, expect, it } from 'vitest'
import { defineMap, type MapReader, type Version } from '../../src/index.ts'
import { ON_CLIENT } from '../forms.ts'
import { CollectionWorld, outcome } from '../group/world.ts'
import { alone, brief, collected, fork, Numbers, trio } from './maps.ts'

const MIB = 1024 * 1024

/** Returns the type of the first event after `since`. */
async function firstAfter(world: CollectionWorld, map: MapReader<string, unknown>, since: Version): Promise<string | undefined> {
  const events = map.watch({ since })[Symbol.asyncIterator]()
  const { value } = await world.run(events.next())
  await events.return?.()
  return value?.type
}

async function toArray<T>(items: AsyncIterable<T>): Promise<T[]> {
  const list: T[] = []
  for await (const item of items) list.push(item)
  return list
}

describe('watch', () => {
  it('yields the range at the call, and then one event for each write that changes it', async () => {
    await using world = new CollectionWorld('events')
    const map = await alone(world)
    const first = await world.run(map.extend([['a/1', 1], ['b', 1]])) // prettier-ignore
    const watch = map.watch({ prefix: 'a/' })
    const second = await world.run(map.insert('a/1', 2))
    const events = collected(watch)
    const unseen = [map.insert('b', 2), map.remove('a/9'), map.compareExchange('a/1', 7, 8), map.expire('a/1', '1h')]
    await world.run(Promise.all([...unseen, map.extend([['a/2', 1], ['b', 3], ['a/2', 2], ['a/3', 3]]), map.increment('a/3'), map.clear()])) // prettier-ignore
    await world.pass(1)
    expect(events.map(brief)).toEqual([
      'reset a/1:->1',
      'write a/1:1>2',
      'write a/2:->2 a/3:->3',
      'write a/3:3>4',
      'write a/1:2>- a/2:2>- a/3:4>-',
    ])
    expect(events.slice(0, 2).map(({ version }) => version)).toEqual([first.version, second.version])
    for (const [i, { version }] of events.entries()) {
      const rest = collected(map.watch({ prefix: 'a/', since: version }))
      await world.pass(1)
      expect(rest).toEqual(events.slice(i + 1))
    }
  })

  it('gives each reader its own copies', async () => {
    await using world = new CollectionWorld('copies')
    const map = (await world.node()).collections.writer(defineMap<string, number[]>('lists'))
    const [one, two] = [collected(map.watch()), collected(map.watch())]
    await world.run(map.insert('a', [1]))
    await world.pass(1)
    one.at(-1)?.entries[0]?.value?.push(2)
    expect([two.at(-1)?.entries[0]?.value, map.get('a')]).toEqual([[1], [1]])
  })

  it('continues after the last 4 096 writes, and resets for an older version or a slow reader', { tags: ['slow'] }, async () => {
    await using world = new CollectionWorld('history')
    const map = await alone(world)
    const [slow, narrow] = [map.watch(), map.watch({ prefix: 'quiet' })]
    const writes = await world.run(Promise.all(Array.from({ length: 4_098 }, (_, i) => map.insert('n', i))))
    expect(await firstAfter(world, map, writes[1]!.version)).toBe('write')
    expect(await firstAfter(world, map, writes[0]!.version)).toBe('reset')
    const [ofSlow, ofNarrow] = [collected(slow), collected(narrow)]
    await world.pass(1)
    await world.run(map.insert('quiet', 1))
    await world.pass(1)
    expect(ofSlow.map(brief)).toEqual(['reset', 'reset n:->4097', 'write quiet:->1'])
    expect(ofNarrow.map(brief)).toEqual(['reset', 'write quiet:->1'])
  })

  it.each([
    ['plain values', undefined],
    ['values with a codec', { encode: ({ blob }: { blob: Uint8Array }) => blob, decode: (blob: Uint8Array) => ({ blob }) }],
  ])('keeps at most 8 MiB of %s, but gives a reader that keeps up a larger write', { tags: ['slow'] }, async (_, value) => {
    await using world = new CollectionWorld('bytes')
    const map = (await world.node()).collections.writer(defineMap<string, { blob: Uint8Array }>('blobs', value && { value }))
    const versions: Version[] = []
    for (let i = 0; i < 9; i++) versions.push((await world.run(map.insert(`${i}`, { blob: new Uint8Array(MIB) }))).version)
    expect([await firstAfter(world, map, versions[0]!), await firstAfter(world, map, versions[1]!)]).toEqual(['reset', 'write'])
    const events = collected(map.watch({ since: map.version }))
    await world.run(map.clear())
    expect(await firstAfter(world, map, versions[8]!)).toBe('reset')
    expect(events.map(({ type, entries }) => [type, entries.length])).toEqual([['write', 9]])
    const { version } = await world.run(map.extend(versions.map((_version, i) => [`${i}`, { blob: new Uint8Array(MIB) }])))
    await world.run(map.extend(versions.map((_version, i) => [`${i}`, { blob: new Uint8Array(1) }])))
    expect(await firstAfter(world, map, version)).toBe('reset') // overwritten values count too
  })

  it('resets for a version of the parent lineage, whose index the child may have used for another write', { tags: ['slow'] }, async () => {
    await using world = new CollectionWorld('parent', { quorum: 1 })
    const nodes = await world.some(3)
    const maps = nodes.map(({ collections }) =>
      collections.writer(defineMap('forked', {}, { consensus: { preset: 'fast', minMembers: 3 } })),
    )
    await world.together(...maps)
    const at = maps.findIndex(({ group }) => group.isLeader)
    const [alone] = maps.splice(at, 1)
    world.partition(nodes[at])
    const uncommitted = Promise.allSettled(Array.from({ length: 20 }, (_, i) => alone.insert('child', i)))
    const { version: since } = await world.run(maps[0].insert('parent', 1))
    await world.run(uncommitted)
    expect(alone.group.lineage).not.toBe(since.lineage)
    expect((await world.run(alone.watch({ since }).next())).value).toMatchObject({ type: 'reset', entries: [{ key: 'child' }] })
  })

  it('waits for a version that the replica has not reached, and resets for one of an unknown lineage or before its snapshot', async () => {
    await using world = new CollectionWorld('since')
    const writer = (await world.node({ retention: { entries: 16 } })).collections.writer(Numbers)
    const old = await world.run(writer.insert('n', 0))
    for (let i = 0; i < 100; i++) await world.run(writer.insert('n', 1))
    await world.pass(1_000)
    const { version } = await world.run(writer.insert('n', 2))
    await world.run(writer.insert('n', 3))
    const reader = (await world.node()).collections.reader(Numbers)
    const foreign = { lineage: 'f'.repeat(64), index: 1 } as Version
    const lists = [version, old.version, foreign].map((since) => collected(reader.watch({ since })))
    await world.run(reader.when.online())
    await world.pass(10)
    // A client begins with a snapshot of the present state.
    expect(lists[0]!.map(brief)).toEqual([ON_CLIENT ? 'reset n:->3' : 'write n:2>3'])
    expect(lists.map((list) => [list[0]?.type, list.at(-1)?.entries[0]?.value])).toEqual([[ON_CLIENT ? 'reset' : 'write', 3], ['reset', 3], ['reset', 3]]) // prettier-ignore
  })

  it(
    'resets on the side of a fork that ends, and on the other only where the merge has changed the range',
    { tags: ['slow'] },
    async () => {
      await using world = new CollectionWorld('merge')
      const three = await trio(world)
      const [ours, , theirs] = three.maps
      const merge = await fork(world, three)
      const [changed, unchanged, ended] = [ours.watch({ prefix: 'a' }), ours.watch({ prefix: 'b' }), theirs.watch({ prefix: 'b' })].map(
        collected,
      )
      await world.run(ours.insert('b', 1))
      const { version } = await world.run(theirs.insert('a', 2))
      await merge()
      expect(changed!.map(brief)).toEqual(['reset', 'reset a:->2'])
      expect(unchanged!.map(brief)).toEqual(['reset', 'write b:->1', ...(ON_CLIENT ? ['reset b:->1'] : [])])
      expect(ended!.filter(({ type }) => type === 'reset').length).toBeGreaterThan(1)
      expect(ended!.at(-1)?.entries).toMatchObject([{ key: 'b', value: 1 }])
      for (const map of [ours, theirs]) expect(await firstAfter(world, map, version)).toBe('reset')
      await world.run(ours.increment('a'))
      expect(await firstAfter(world, ours, changed![1]!.version)).toBe('write')
    },
  )

  it('ends with its handle or by return(), and rejects with the reason of an abort', async () => {
    await using world = new CollectionWorld('ends')
    const map = await alone(world)
    const [other, stop] = [world.nodes[0]!.collections.reader(Numbers), new AbortController()]
    const aborted = outcome(toArray(map.watch({ signal: stop.signal })))
    const closed = toArray(other.watch())
    const left = map.watch({ since: map.version })[Symbol.asyncIterator]()
    const pending = left.next()
    await world.pass(1)
    stop.abort('enough')
    await world.run(Promise.all([other.close(), left.return?.()]))
    expect([await aborted, (await closed).length, (await pending).done]).toEqual(['not ours: enough', 1, true])
    expect(await toArray(other.watch())).toEqual([])
  })
})
