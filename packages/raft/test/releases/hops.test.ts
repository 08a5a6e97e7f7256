import { expect, it } from 'vitest'
import { current, journal, MixedGroup, previous } from './mixed.ts'

const HOP = 10
const SYNC = 100

const held = (program) => ({ ...program, createGroups: (discovery) => program.createGroups(discovery, { compatibleWith: '0.10' }) })

/** Runs `work` on voters on disk, of which the first leads. A message takes `HOP` ms, and a sync `SYNC` ms. */
async function withVoters(programs, work) {
  await using group = new MixedGroup('hops', 'disk', journal)
  const { world, places } = group
  await world.run(async () => {
    for (const program of programs) await group.add(program)
    await (await group.settled()).group.transferLeadership(places[0].endpoint.id)
    await group.settled()
    for (const place of places) await place.run.write(`the session of ${place.name}`)
    for (const [i, { endpoint, disk }] of places.entries()) {
      disk.shape({ writeLatency: SYNC })
      for (const other of places.slice(0, i)) world.shapePath(endpoint, other.endpoint, { latency: HOP })
    }
    await world.run(1_000)
    await work(places, world)
  })
}

/** Returns the syncs and hops of the slowest of some writes. They begin at different times, since a heartbeat may help one. */
async function costOf({ run }, world) {
  let slowest = 0
  for (let i = 0; i < 5; i++) {
    const began = world.now
    await run.write(`line ${i}`)
    slowest = Math.max(slowest, world.now - began)
    await world.run(1_000 + 23 * i)
  }
  return { syncs: Math.floor(slowest / SYNC), hops: Math.floor((slowest % SYNC) / HOP) }
}

it.each([
  ['three voters', 2, [current, current, current]],
  ['a follower of the previous release', 2, [current, previous, current]],
  ['a leader of the previous release', 2, [previous, current, current]],
  ['compatibleWith 0.10', 2, [current, current, current].map(held)],
  ['compatibleWith 0.10 and a follower of the previous release', 2, [current, previous, current].map(held)],
  ['compatibleWith 0.10 and a leader of the previous release', 2, [previous, current, current].map(held)],
  ['five voters', 4, [current, current, current, current, current]],
])("with %s, a follower's write takes one sync and %d hops", { tags: ['slow'] }, (_, hops, programs) =>
  withVoters(programs, async ([, follower], world) => expect(await costOf(follower, world)).toEqual({ syncs: 1, hops })),
)

it.each([
  ['the leader', 0],
  ['another follower', 2],
])('a strong read at %s sees a write that only a distant follower knows to be committed', (_, reader) =>
  withVoters([current, current, previous], async (places, world) => {
    const [leader, far, near] = places
    world.shapePath(leader.endpoint, far.endpoint, { latency: 8 * HOP })
    near.disk.shape({ writeLatency: 10 * SYNC })
    await far.run.write('a line')
    expect(leader.run.lines()).not.toContain('a line')
    expect((await places[reader].run.group.query('all')).result).toContain('a line')
  }),
)
