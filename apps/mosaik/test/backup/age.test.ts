import { sleep } from '@mosaik/core'
import { defineMap, defineTopic, defineWorkQueue } from '@mosaik/node'
import { describe, expect, it } from 'vitest'
import { inWorld } from './rig.ts'

const Tokens = defineMap<string, string>('tokens')
const FORMS = {
  standalone: (network) => network.collections,
  'in a database': (network) => network.database('shop'),
}
const near = (ms) => expect.toSatisfy((value) => Math.abs(value - ms) < 3_000)

/** Restores a backup as the command does. Returns its age, and the number of expired entries of each collection. */
async function restored(rig, backup, options = {}) {
  const seen = { expired: {} }
  const onRestored = ({ name }, _, expired) => (seen.expired[name] = expired)
  await rig.restore(backup, { createdAt: backup.createdAt, onAge: (ms) => (seen.age = ms), onRestored, ...options })
  return seen
}

describe.each(Object.entries(FORMS))('%s', { tags: ['slow'] }, (_, homeOf) => {
  it('leaves out the entries that have expired since the backup, and shortens the lifetime of the others', () =>
    inWorld(async (rig) => {
      const tokens = homeOf(await rig.node()).writer(Tokens)
      await tokens.set('permanent', 'bob')
      await tokens.set('short', 'ann', { ttl: '30s' })
      await tokens.set('long', 'eve', { ttl: '100s' })
      const backup = await rig.save()
      await sleep(rig.world.clock, 40_000)
      await tokens.clear()
      expect(await restored(rig, backup)).toEqual({ age: near(40_000), expired: { tokens: 1 } })
      expect(await tokens.fetchMany(['permanent', 'short', 'long'])).toEqual(['bob', undefined, 'eve'])
      expect(tokens.ttlOf('long')).toEqual(near(58_000))
      await tokens.clear()
      expect(await restored(rig, backup, { age: 0 })).toEqual({ age: 0, expired: { tokens: 0 } })
      expect(tokens.ttlOf('short')).toEqual(near(29_000))
    }))

  it.each(['this release', 'release 0.13'])('runs a delayed job when it was due, from a backup of %s', (release) =>
    inWorld(async (rig) => {
      const { clock } = rig.world
      const jobs = homeOf(await rig.node()).writer(defineWorkQueue<string>('jobs'))
      await jobs.when.online()
      const start = clock.now()
      await jobs.add('overdue', { id: 'overdue', delay: '40s' })
      await jobs.add('later', { id: 'later', delay: '100s' })
      await jobs.add('at', { id: 'at', at: new Date(start + 120_000) })
      await sleep(clock, 20_000)
      const backup = await rig.save()
      if (release === 'release 0.13') for (const each of backup.collections) delete each.databaseTime
      await sleep(clock, 40_000)
      await restored(rig, backup)
      const ran = {}
      jobs.work(({ data }) => void (ran[data] = clock.now() - start))
      await sleep(clock, 70_000)
      expect(ran).toEqual({ overdue: near(62_000), later: near(100_000), at: near(120_000) })
    }),
  )

  it('leaves out the finished jobs and the entries of a topic that their retention would have removed', () =>
    inWorld(async (rig) => {
      const home = homeOf(await rig.node())
      const retention = { age: '60s' }
      const jobs = home.writer(defineWorkQueue<string>('jobs', undefined, { retention, failedRetention: retention, attempts: 1 }))
      const topic = home.writer(defineTopic<string>('events', undefined, { retention }))
      jobs.work(({ data }) => (data === 'fails' ? Promise.reject(new Error('no')) : undefined))
      for (const when of ['early', 'late']) {
        for (const data of ['completes', 'fails']) await jobs.add(data, { id: `${when} ${data}` })
        await topic.append(when)
        await sleep(rig.world.clock, 20_000)
      }
      const backup = await rig.save()
      await sleep(rig.world.clock, 28_000)
      expect((await restored(rig, backup)).expired).toEqual({ jobs: 2, events: 1 })
      await sleep(rig.world.clock, 1_000)
      const ids = ['early completes', 'early fails', 'late completes', 'late fails']
      expect(ids.map((id) => jobs.get(id)?.state)).toEqual([undefined, undefined, 'completed', 'failed'])
      expect([topic.start, topic.end]).toEqual([1, 2])
    }))
})

it('takes the least age that the clocks give, and at least 0', { tags: ['slow'] }, () =>
  inWorld(async (rig) => {
    const network = await rig.node()
    const tokens = network.collections.writer(Tokens)
    await tokens.set('short', 'ann', { ttl: '1h' })
    const backup = await rig.save()
    const ageOf = async (ms) => (await restored(rig, { ...backup, createdAt: new Date(rig.world.clock.now() - ms).toISOString() })).age
    expect(await ageOf(-50_000)).toBe(0)
    rig.world.stepClock(network, -8_000)
    expect(await ageOf(50_000)).toEqual(near(42_000))
    rig.world.stepClock(network, 16_000)
    expect(await ageOf(50_000)).toEqual(near(50_000))
  }),
)
