import { expect, it } from 'vitest'
import { database, type DatabasePart } from './kinds.ts'
import { current, type Place, previous } from './mixed.ts'
import type { Release } from './released.ts'
import { play, running, type Upgrade } from './upgrade.ts'
import { Writers } from './writers.ts'

type Fleet = Upgrade<DatabasePart>

/** Starts one process for each program, in three zones. */
async function start(group: Fleet, storage: 'disk' | 'memory', programs: readonly Release[]): Promise<Place<DatabasePart>[]> {
  const places: Place<DatabasePart>[] = []
  for (const [i, program] of programs.entries()) {
    const place = Object.assign(await group.place(), { storage, zone: `zone ${i % 3}` })
    await group.start(place, program)
    places.push(place)
  }
  return places
}

it('three disks are upgraded and rolled back under writes beside pods of both releases, which never vote', { tags: ['slow'] }, () =>
  play('fleet', 'disk', database, async (group) => {
    const disks = await start(group, 'disk', [previous, previous, previous])
    await group.settled()
    await start(group, 'memory', [previous, current, current])
    await group.settled()
    const writers = new Writers(group)
    for (const [program, how] of [
      [current, 'killed'],
      [previous, 'closed'],
    ] as const) {
      await group.roll(disks, program, how)
      const voters = (await group.settled()).group.members.value.filter(({ standing }) => standing === 'voter')
      expect(voters.map(({ peerId }) => peerId).toSorted()).toEqual(disks.map(({ endpoint }) => endpoint.id).toSorted())
    }
    await writers.finish()
    expect(writers.acknowledged.size).toBeGreaterThan(100)
  }),
)

it('disks of both releases keep their values against upgraded pods that were back first, and agree', { tags: ['slow'] }, () =>
  play('pods first', 'disk', database, async (group) => {
    const programs = [previous, current, previous]
    const disks = await start(group, 'disk', programs)
    const cartOf = (place: Place<DatabasePart>) => running(place).db.writer(running(place).program.defineMap<string, string>('carts'))
    await cartOf(disks[0]!).insert('kim', 'tea')
    for (const place of disks) await group.stop(place, 'killed')
    const pods = await start(group, 'memory', [current, current, current])
    await cartOf(pods[0]!).extend(Object.entries({ kim: 'salt', lee: 'rice' }))
    for (const [i, place] of disks.entries()) await group.start(place, programs[i]!)
    await group.merged()
    for (const place of group.places) expect(Object.fromEntries(cartOf(place).entries())).toEqual({ kim: 'tea', lee: 'rice' })
  }),
)
