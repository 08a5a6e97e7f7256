import { expect, it } from 'vitest'
import { sized } from '../../../../tools/test/time.ts'
import { usesDatabase } from '../../src/form.ts'
import { drawFleetPlan, isFleet } from '../../src/releases/fleets/plan.ts'
import { WORLDS } from '../../src/worlds.ts'
import { PLAYING, seedsOf, WITH_ONE_FORM } from './seeds.ts'

it.each(Object.keys(WORLDS).filter((world) => !WITH_ONE_FORM.has(world)))('%s is played in both forms', (world) => {
  const seeds = seedsOf(world).filter((seed) => world !== 'releases' || !isFleet(seed))
  expect(new Set(seeds.map(usesDatabase))).toEqual(new Set([false, true]))
})

it('fleets are played in both forms', () => {
  const fleets = seedsOf('releases').filter(isFleet)
  expect(fleets.map((seed) => drawFleetPlan(seed).service.form)).toEqual(expect.arrayContaining(['collection', 'database']))
})

it.each([
  ['operations', '3', {}, /w1\w* debug: [^]*: leader w[^]*: acknowledged/],
  ...sized([], [['releases', '3', {}, /debug: /]]),
  ['functions', '3', { nodes: 3 }, /call 0 of \S+ from n\S+ begins[^]*call 0 of \S+ from n\S+ ends/],
  ['jobs', '13', { nodes: 2 }, /starts attempt 1 of job 0/],
])('%s plays the same run for a seed, with and without logs', PLAYING, async (world, seed, options, logged) => {
  const lines: string[] = []
  const { hash, events, counts } = await WORLDS[world](seed, options)
  expect(await WORLDS[world](seed, { ...options, onDetail: (line) => lines.push(line) })).toMatchObject({ hash, events, counts })
  expect(lines.join('\n')).toMatch(logged)
})
