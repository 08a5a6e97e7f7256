import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { nextPlace, putFiles, type StoredGroup } from './format-2/stores.ts'
import { shopOf, STORES } from './format-5/shop.ts'
import { database } from './kinds.ts'
import { current } from './mixed.ts'
import { play } from './upgrade.ts'

const { members, lines, token } = JSON.parse(readFileSync(STORES, 'utf8')) as Omit<StoredGroup, 'kind'> & { token: number }
const PARTS = ['snapshot', 'tail']

it('members of this version open a database of 0.6.0 whole, also after a restart', { tags: ['slow'] }, () =>
  play('format 5', 'disk', database, async (group) => {
    for (const files of members) {
      const place = await nextPlace(group)
      putFiles(place.disk, files)
      await group.start(place, current)
    }
    for (const _ of ['upgraded', 'restarted']) {
      await group.settled()
      for (const run of group.runs) {
        const { map, counts, vec, set, cell, once, ranks, locks, jobs, topic } = shopOf(run)
        await map.when.current()
        expect([run.lines(), counts.get('count')]).toEqual([lines, 2])
        expect(Object.fromEntries(map.entries())).toEqual({ snapshot: { part: 'snapshot' }, tail: { part: 'tail' } })
        for (const part of PARTS) expect(map.ttlOf(part)).toBeGreaterThan(3_000_000)
        expect([[...vec], [...set], cell.get(), once.get()]).toEqual([PARTS, PARTS, 'tail', 'snapshot'])
        expect([...ranks]).toEqual(PARTS.toReversed().map((part) => [part.length, part, part]))
        expect(PARTS.map((id) => jobs.get(id))).toMatchObject(PARTS.map((data) => ({ data, state: 'waiting' })))
        expect(await Array.fromAsync(topic.read({ from: 0, to: topic.end }), ({ value }) => value)).toEqual(PARTS)
        await using lock = await locks.acquire('lock', { timeout: '5s' })
        expect(lock.token).toBeGreaterThan(token)
      }
      for (const place of group.places) await group.replace(place, current, 'killed')
    }
  }),
)
