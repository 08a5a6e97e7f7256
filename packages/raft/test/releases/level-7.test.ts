// @module-tag slow
import { describe, expect, it, vi } from 'vitest'
import { decodeEntryData } from '../../src/wire/entry-codec.ts'
import { events, jobs } from './coordination.ts'
import { database, KINDS } from './kinds.ts'
import { collect, current, MixedGroup, previous } from './mixed.ts'
import { MANY, play, running, Upgrade } from './upgrade.ts'

const held = { ...current, createGroups: (discovery) => current.createGroups(discovery, { compatibleWith: '0.14' }) }
const levelsOf = ({ runs }) => runs.map(({ group }) => group.level)

async function upgradeTwo(group) {
  for (const place of group.places.slice(1)) {
    await group.replace(place, current, 'closed')
    await group.settled()
  }
}

describe.each([
  ['a database', database],
  ['a standalone WorkQueue', jobs],
  ['a standalone Topic', events],
])('%s', (name, join) => {
  it('begins at level 7, and its leader writes no time entries', () =>
    play(name, 'disk', join, async (group) => {
      const [place] = [await group.add(current), await group.add(current), await group.add(current)]
      const { store } = running(place)
      const stored = vi.spyOn(store, 'write')
      await group.write(place, 'line', 3)
      await group.settled()
      const kinds = new Set(stored.mock.calls.flatMap(([{ entries = [] }]) => entries.map(({ bytes }) => decodeEntryData(bytes).kind)))
      expect([levelsOf(group), kinds.has('commands'), kinds.has('time')]).toEqual([[7, 7, 7], true, false])
    }))

  it('of the previous release rises at upgrade(), once no member holds it back', () =>
    play(name, 'disk', join, async (group) => {
      const places = await group.begin(previous)
      await upgradeTwo(group)
      for (const program of [held, current]) {
        await running(places[1]).group.upgrade()
        expect([levelsOf(group), places[1].warnings.at(-1)]).toEqual([[2, 2, 2], expect.stringContaining('compatible with Mosaik 0.14,')])
        await group.replace(places[0], program, 'closed')
        await group.settled()
      }
      await running(places[1]).group.upgrade()
      await group.write(places[0], 'risen', MANY)
      await group.replace(places[2], current, 'killed')
      await group.merged()
      expect(levelsOf(group)).toEqual([7, 7, 7])
    }))
})

// In CI, levels.long.test.ts lets an hour pass for a collection.
it('a queue of the previous release rises after an hour', { tags: ['campaign'] }, async () => {
  await using group = new Upgrade('hour', 'disk', jobs)
  await group.world.run(async () => {
    const place = await group.add(previous)
    await group.write(place, 'line', 1)
    await group.replace(place, current, 'closed')
  })
  await group.world.run('59m')
  expect(levelsOf(group)).toEqual([2])
  await group.world.run('2m')
  expect(levelsOf(group)).toEqual([7])
})

it('a standalone Map keeps its level at upgrade()', () =>
  play('map', 'disk', KINDS.Map, async (group) => {
    const place = await group.add(current)
    await group.write(place, 'line', 1)
    await running(place).group.upgrade()
    expect([levelsOf(group), place.warnings]).toEqual([[0], []])
  }))

/** A place that only reads runs a client with a copy of the queue. */
const shop = (program, groups, storage, client) => {
  const db = program.openDatabase(program.createCollections(groups), 'shop', client ? { client } : { storage, replicas: 1 })
  return { db, group: db.group, queue: db.writer(program.defineWorkQueue('jobs')) }
}

it.each([
  ['previous', previous, ['write', 'reset']],
  ['current', current, ['write']],
])("a client's copy of the %s release follows jobs that level 7 moves to their dates", async (name, program, types) => {
  await using mixed = new MixedGroup(name, 'disk', shop)
  const { world } = mixed
  const replica = await mixed.add(current)
  const { queue } = (await mixed.add(program, true)).run
  await world.run(queue.when.online())
  const [changes, started] = [[], []]
  void collect(queue.changes(), changes)
  queue.work(({ id }) => void started.push(id))
  const add = (id, ms) => world.run(queue.add(0, { id, at: replica.endpoint.clock.now() + ms }))
  await add('on time', 2_000)
  await world.run('3s')
  expect([queue.group.level, started, changes.filter(({ type }) => type === 'reset')]).toEqual([7, ['on time'], []])

  await add('early', 2_000)
  world.stepClock(replica.endpoint, -20_000)
  await world.run('5s')
  expect([started, queue.get('early').state]).toEqual([['on time'], 'delayed'])
  world.stepClock(replica.endpoint, 20_000)
  await world.run('3s')
  expect([started, queue.get('early').state]).toEqual([['on time', 'early'], 'completed'])
  expect(new Set(changes.map(({ type }) => type))).toEqual(new Set(types))
})

it('below level 7, members of both releases start a job by its timer, whatever the clock does', () =>
  play('timer', 'disk', jobs, async (group) => {
    const places = await group.begin(previous)
    await upgradeTwo(group)
    const { queue } = running(places[1])
    const now = group.world.clock.now()
    for (const [id, ms] of Object.entries({ soon: 2_000, later: 20_000 })) await queue.add(id, { id, at: now + ms })
    for (const step of [-5_000, 35_000]) {
      for (const { endpoint } of places) group.world.stepClock(endpoint, step)
      await group.world.run('3s')
    }
    expect(group.runs.map((run) => `${run.queue.get('soon').state} ${run.queue.get('later').state}`)).toEqual(
      Array(3).fill('waiting delayed'),
    )
  }))

it("a client's upgrade() raises its database", async () => {
  await using mixed = new MixedGroup('client', 'disk', shop)
  const replica = await mixed.add(previous)
  await mixed.world.run(replica.run.queue.add(0))
  await mixed.world.run(mixed.replace(replica, current, 'closed'))
  const { queue, group } = (await mixed.add(current, true)).run
  await mixed.world.run(queue.when.online())
  expect(group.level).toBe(2)
  await mixed.world.run(group.upgrade())
  expect(replica.run.group.level).toBe(7)
})
