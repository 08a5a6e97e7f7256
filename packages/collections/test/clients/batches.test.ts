import { describe, expect, it } from 'vitest'
import { defineMap, defineVec } from '../../src/index.ts'
import { outcome } from '../group/world.ts'
import { withClients } from './kit.ts'

describe('set and delete in a database', () => {
  it.each(['replica', 'client'])('on a %s keep their order across the collections of a database', (role) =>
    withClients(async (world) => {
      const replicas = await world.replicas()
      const db = role === 'client' ? await world.client() : replicas[1]
      const [a, b, list] = [db.writer(defineMap('a')), db.writer(defineMap('b'), { copy: false }), db.writer(defineVec('list'))]
      const copy = () => db.transaction((tx) => tx.in(a).insert('copy', 0))
      const calls = [a.set(1, 1), a.set(2, 2), b.set(1, 1), b.delete(2), list.pushBack(0), a.delete(1), copy()]
      const [first, ...others] = (await Promise.all(calls)).map(({ version }) => version.index)
      expect(others.map((index) => index - first)).toEqual([0, 1, 1, 2, 3, 4])
      expect([[...a.keys()], await b.fetch(1)]).toEqual([[2, 'copy'], 1])
    })(),
  )

  it.each(['replica', 'client'])(
    'on a %s pass the memory limit only by the writes in flight, and every delete succeeds',
    { tags: ['slow'] },
    (role) =>
      withClients(async (world) => {
        const replica = await world.open({}, { total: 2 ** 20, heap: Infinity })
        const map = (role === 'client' ? await world.client() : replica).writer(defineMap('blobs'))
        await map.extend(Array.from({ length: 400 }, (_, i) => [`old ${i}`, 0]))
        const burst = (from) =>
          Array.from({ length: 200 }, (_, i) => [map.set(`new ${from + i}`, new Uint8Array(100_000)), map.delete(`old ${from + i}`)])
        for (const from of [0, 200]) {
          const pairs = burst(from).map((pair) => pair.map(outcome))
          const [sets, deletes] = await Promise.all([0, 1].map((at) => Promise.all(pairs.map(async (pair) => pair[at]))))
          expect(deletes.filter((code) => code.startsWith('ERR'))).toEqual([])
          expect(sets.filter((code) => code === 'ERR_FULL').length).toBeGreaterThan(from === 0 ? 150 : 199)
        }
        expect([...map.range({ prefix: 'old' })]).toEqual([])
      })(),
  )
})
