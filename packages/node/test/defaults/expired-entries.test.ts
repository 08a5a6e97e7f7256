// @module-tag slow
/** Only a leader removes an expired entry, so a node that is cut off must hide it by itself. */
import { expect, it, vi } from 'vitest'
import { defineMap } from '../../src/index.ts'
import { story } from './pods.ts'

const Logins = defineMap('logins')
const KEYS = ['a', 'b', 'c']
const inDatabase = (node) => node.database('shop').writer(Logins)
const standalone = (node) => node.collections.writer(Logins)

/** Returns the keys that a Map shows, after checking that all its reads agree. Each value equals its key. */
function shownBy(map) {
  const keys = [...map.keys()]
  const visited = []
  map.forEach((value) => visited.push(value))
  const listings = [map, map.entries(), map.snapshot(), map.range(), [...map.range({ reverse: true })].toReversed()]
  const lookups = [(key) => map.has(key), (key) => map.get(key) !== undefined].map((finds) => KEYS.filter(finds))
  for (const each of [visited, [...map.values()], ...lookups, ...listings.map((entries) => Array.from(entries, ([key]) => key))])
    expect(each).toEqual(keys)
  expect([map.size, map.snapshot().size]).toEqual([keys.length, keys.length])
  expect([...map.range({ limit: 1 })]).toEqual(keys.slice(0, 1).map((key) => [key, key]))
  expect(KEYS.filter((key) => !keys.includes(key) && map.ttlOf(key) !== undefined)).toEqual([])
  return keys
}

it.each([
  ['a replica of a database', inDatabase, {}],
  ['a member of a standalone Map', standalone, {}],
  ['a client', inDatabase, { client: true }],
])('%s that is cut off hides an entry a second after its ttl', (_, open, options) =>
  story(async ({ add, start, cut, sleep }) => {
    const { nodes } = await add(2, open, { replicas: 3 })
    if (options.client) nodes.push(...(await add(1, open, { replicas: 3 }, nodes)).nodes)
    const node = await start(nodes, { replicas: 3, ...options })
    const logins = open(node)
    await logins.set('b', 'b', { ttl: '1h' })
    await logins.set('c', 'c')
    await logins.set('a', 'a', { ttl: '10s' })
    await sleep(500)
    cut([node], nodes)
    await sleep(9_400)
    const before = logins.snapshot()
    expect(shownBy(logins)).toEqual(KEYS)
    await sleep(1_300)
    expect(shownBy(logins)).toEqual(['b', 'c'])
    expect(before.size).toBe(3)
  })(),
)

it(
  'an entry is hidden although the tick that starts its ttl never arrives',
  story(
    async ({ add, cut, sleep }) => {
      const { nodes, handles } = await add(3, inDatabase, { replicas: 3 })
      await handles[0].when.online()
      const at = handles.findIndex(({ group }) => !group.isLeader)
      // This write waits for its tick, and the next tick follows no sooner than 25 ms later.
      await handles[at].set('b', 'b', { ttl: '1h' })
      const stop = handles[at].listen(() => handles[at].has('a') && (stop(), cut([nodes[at]], nodes.toSpliced(at, 1))))
      void handles.find(({ group }) => group.isLeader).set('a', 'a', { ttl: '10s' })
      await sleep(9_900)
      expect([shownBy(handles[at]), handles[at].ttlOf('a')]).toEqual([['a', 'b'], 10_000])
      await sleep(1_300)
      expect(shownBy(handles[at])).toEqual(['b'])
    },
    { latency: 1 },
  ),
)

it(
  'a hidden entry does not return while the replica applies the ticks that it has missed',
  story(async ({ world, add, cut, sleep }) => {
    const { nodes, handles } = await add(3, inDatabase, { replicas: 3 })
    await handles[0].set('a', 'a', { ttl: '10s' })
    await sleep(500)
    const at = handles.findIndex(({ group }) => !group.isLeader)
    const others = nodes.toSpliced(at, 1)
    const heal = cut([nodes[at]], others)
    const pages = others[0].database('shop').writer(defineMap('pages'))
    for (let n = 0; n < 8; n++) await Promise.all([pages.set(n, 'x'.repeat(300_000)), sleep(1_000)])
    await sleep(4_000)
    const shown = []
    handles[at].listen(() => shown.push(handles[at].has('a')))
    nodes[at].database('shop').group.position.listen(() => shown.push(handles[at].has('a')))
    for (const other of others) world.shapePath(nodes[at], other, { bandwidth: 10_000_000 })
    heal()
    await handles[at].when.online()
    expect(new Set(shown)).toEqual(new Set([false]))
  }),
)

it(
  'a standalone Map that restarts without a majority hides what has expired in the downtime',
  story(async ({ add, start, kill, sleep }) => {
    const { nodes, handles } = await add(3, standalone, { volume: 'v', replicas: 3 })
    await handles[0].set('a', 'a', { ttl: '30s' })
    await handles[0].set('b', 'b', { ttl: '1h' })
    await sleep(3_000)
    kill(...nodes)
    await sleep(60_000)
    const logins = standalone(await start([], { volume: 'v0', replicas: 3 }))
    await sleep(1_000)
    expect(shownBy(logins)).toEqual(['b'])
  }),
)

it(
  'reads agree until the program yields, although time passes between them',
  story(async ({ add, cut, sleep }) => {
    const { nodes, handles } = await add(3, inDatabase, { replicas: 3 })
    const [logins, { clock }] = [handles[0], nodes[0].discovery.endpoint]
    await logins.set('a', 'a', { ttl: '10s' })
    cut([nodes[0]], nodes.slice(1))
    await sleep(10_500)
    expect(logins.has('a')).toBe(true)
    const later = clock.monotonic() + 5_000
    using _ = vi.spyOn(clock, 'monotonic').mockReturnValue(later)
    expect(logins.get('a')).toBe('a')
    await Promise.resolve()
    expect(logins.get('a')).toBeUndefined()
  }),
)
