import { expect, it } from 'vitest'
import { sized } from '../../../../tools/test/time.ts'
import { events, jobs, links, STATES } from './coordination.ts'
import { startOn } from './early/stores.ts'
import { KINDS } from './kinds.ts'
import { diverge, MANY, play, running } from './upgrade.ts'

async function forkAndMerge(group, side, other) {
  const heal = await group.fork([side])
  await diverge(group, [side, other])
  heal()
  await group.merged()
}

const RELEASES = ['0.1.0', '0.2.0', '0.3.0', '0.4.0', '0.5.0', '0.5.1']

it.each(RELEASES.flatMap((version) => sized(['killed'], ['closed', 'killed']).map((how) => `${version} ${how}`)))(
  'the stores of a Map open whole, and can then merge: %s',
  (name) =>
    play(`after ${name}`, 'disk', KINDS.Map, async (group) => {
      const { places, lines } = await startOn(group, name)
      expect(lines).toHaveLength(MANY)
      await group.merged()
      await forkAndMerge(group, places[2], places[0])
    }),
)

it('lineages that forked under 0.2.0 merge', () =>
  play('forked', 'disk', KINDS.Vec, async (group) => {
    await startOn(group, '0.2.0 forked')
    expect(await group.merged().then(() => group.runs[0].lines().length)).toBe(3 * MANY + 3)
  }))

it.each(['leads', 'follows'])('a member whose store alone lacks stamps takes part in a merge, if it %s', (role) =>
  play(role, 'disk', KINDS.Vec, async (group) => {
    const [a, b, c] = (await startOn(group, '0.5.1 with a second member of 0.2.0')).places
    await (await group.settled()).group.transferLeadership((role === 'leads' ? b : a).endpoint.id)
    await group.merged()
    await forkAndMerge(group, c, a)
  }),
)

it.each(['log', 'snapshot'])('stores of format 4 open whole, with the upgrade in the %s', (source) =>
  play(source, 'disk', KINDS.Vec, async (group) => {
    const { lines } = await startOn(group, `0.5.0 upgraded in the ${source}`)
    await group.merged()
    for (const run of group.runs) expect([run.lines().slice(0, lines.length), run.group.level]).toEqual([lines, 1])
  }),
)

it('the stores of a queue open with jobs in all states and with schedules', () =>
  play('states', 'disk', jobs, async (group) => {
    const { shown } = await startOn(group, '0.5.1 queue')
    const { queue } = await group.settled()
    expect(shown.map(({ state }) => state)).toEqual(STATES)
    expect(STATES.map((id) => queue.get(id))).toMatchObject(shown)
    const seen = new Set()
    queue.work(({ data }) => void seen.add(data))
    await group.world.run('65s')
    expect(seen).toEqual(new Set(['active', 'cron', 'delayed', 'every', 'waiting']))
  }))

it('the stores of a topic open with its entries and its cursor', () =>
  play('cursor', 'disk', events, async (group) => {
    const { places } = await startOn(group, '0.5.1 topic')
    await group.merged()
    const seen = []
    running(places[1]).topic.consume('reader', ({ value }) => void seen.push(value))
    await group.until('consumed', () => seen.length >= 6)
    expect(seen).toEqual([...group.expected].slice(MANY))
  }))

it('the stores of a Map open with running periods', () =>
  play('ttl', 'disk', links, async (group) => {
    await startOn(group, '0.5.1 lifetimes')
    const { map } = await group.settled()
    await group.world.run('110s')
    expect(map.size).toBe(MANY)
    await group.world.run('13s')
    expect(map.size).toBe(0)
  }))
