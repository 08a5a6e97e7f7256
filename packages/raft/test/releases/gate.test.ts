import type { MosaikError } from '@mosaik/core'
import { describe, expect, it } from 'vitest'
import type { JoinOptions } from '../../src/index.ts'
import { KINDS, type Lines } from './kinds.ts'
import { current, type Join, type Place, released, ungathered, unstamped, upgrading } from './mixed.ts'
import { MANY, play, running, type Upgrade } from './upgrade.ts'

const isNew = (line: unknown): boolean => String(line).startsWith('new')

/** Makes members from 0.5.0 on treat each line that begins with "new" as a command that earlier releases do not know. */
const withNewLines =
  (kind: Join<Lines>): Join<Lines> =>
  (program, groups, storage, reads) => {
    const gated = (options: JoinOptions & { machine: object }): unknown => {
      const needsUpgrade = ({ args }: { args: readonly unknown[] }): boolean => args.some(isNew)
      Object.assign(options.machine, { needsUpgrade })
      return groups.join(options)
    }
    const wrapped = new Proxy(groups, { get: (target, name) => (name === 'join' ? gated : (Reflect.get(target, name) as unknown)) })
    return kind(program, program === current || program === upgrading ? wrapped : groups, storage, reads)
  }
const join = withNewLines(KINDS.Vec)

const outcomeOf = (place: Place<Lines>, line: string): Promise<string> =>
  running(place)
    .write(line)
    .then(
      () => 'written',
      (error: MosaikError) => error.code,
    )

/** Waits until the member at `place` has failed, checks that it holds no new line, and returns the error's code. */
async function failureOf(group: Upgrade, place: Place<Lines>): Promise<string> {
  const run = running(place)
  const { error } = await group.until('failed', () => run.events.find((event) => event.type === 'failed'))
  expect(run.lines().filter(isNew)).toEqual([])
  return (error as MosaikError).code
}

describe.each([
  ['0.2.0', unstamped],
  ['0.4.0', ungathered],
] as const)('beside %s', (version, old) => {
  it.each(['leader', 'voter', 'observer'] as const)('a new write is refused until the older %s is upgraded', (role) =>
    play(`${version} ${role}`, 'disk', join, async (group) => {
      const first = await group.add(role === 'leader' ? old : current)
      await group.settled()
      const others = [
        await group.add(current),
        await group.add(current, true),
        await group.add(role === 'leader' ? current : old, role === 'observer'),
      ]
      if (role === 'observer') await group.add(current)
      const older = role === 'leader' ? first : (others[2] as Place<Lines>)
      const before = (await group.settled()).group.committed.value
      for (const place of group.places.filter((each) => each !== older)) {
        const error: unknown = await running(place).write('new').catch((cause: unknown) => cause) // prettier-ignore
        expect(error).toMatchObject({ code: 'ERR_UNSUPPORTED', message: expect.stringContaining(older.endpoint.id) as string })
      }
      expect((await group.settled()).group.committed.value).toBe(before)

      const writer = others[0] as Place<Lines>
      const outcomes = await Promise.all(['a', 'new', 'b'].map((line) => outcomeOf(writer, line)))
      expect(outcomes).toEqual(['written', 'ERR_UNSUPPORTED', 'written'])
      await group.replace(older, current, 'closed')
      await group.settled()
      await Promise.all(['c', 'new 1', 'd', 'new 2', 'e'].map((line) => running(writer).write(line)))
      await group.settled()
      for (const run of group.runs) expect(run.lines()).toEqual(['a', 'b', 'c', 'new 1', 'd', 'new 2', 'e'])
    }),
  )

  it.each(['log', 'snapshot'] as const)('a member that joins later stops at the %s, and so does a rolled-back one', (source) =>
    play(`${version} ${source}`, 'disk', join, async (group) => {
      const [a, b] = [await group.add(current), await group.add(current), await group.add(current)]
      await group.settled()
      await group.write(a, 'new', 1)
      if (source === 'snapshot') await group.write(a, 'plain', 2 * MANY)
      if (source === 'snapshot') await group.pastSnapshot(MANY)
      const late = await group.add(old)
      expect(await failureOf(group, late)).toBe('ERR_GROUP_FAILED')
      await group.write(b, 'new again', 1)

      await group.replace(b, old, 'killed')
      expect(await failureOf(group, b)).toBe('ERR_STORAGE')
      for (const place of [b, late]) await group.replace(place, current, 'killed')
      await group.merged()
    }),
  )

  it.each([0, 8, 16, 24, 40, 80])('a member that starts %i ms before the first new write never applies it', (lead) =>
    play(`${version} race ${lead}`, 'memory', join, async (group) => {
      const [a] = [await group.add(current), await group.add(current), await group.add(current)]
      await group.settled()
      const late = await group.add(old)
      await group.world.run(lead)
      const outcome = await outcomeOf(a, 'new')
      if (outcome === 'written') return expect(await failureOf(group, late)).toBe('ERR_GROUP_FAILED')
      expect(outcome).toBe('ERR_UNSUPPORTED')
      expect((await group.settled()).lines()).toEqual([])
    }),
  )
})

it('a member of 0.1.0, which announces no version, prevents new writes and never applies one', () =>
  play('0.1.0', 'memory', withNewLines(KINDS.Map), async (group) => {
    const [a] = [await group.add(current), await group.add(current), await group.add(current)]
    await group.settled()
    const old = await group.add(released)
    await group.until('joined', () => running(old).group.leader)
    expect(await outcomeOf(a, 'new')).toBe('ERR_UNSUPPORTED')
    await group.stop(old, 'closed')
    await group.write(a, 'new', 1)
    await group.start(old, released)
    await group.write(a, 'plain', 2 * MANY)
    expect(await failureOf(group, old)).toBe('ERR_GROUP_FAILED')
  }))

it.each(['log', 'snapshot'] as const)('stores of format 4 that 0.5.0 has left open whole, with the upgrade in the %s', (source) =>
  play(`format 4 ${source}`, 'disk', join, async (group) => {
    const places = [await group.add(upgrading), await group.add(upgrading), await group.add(upgrading)] as const
    await group.settled()
    await group.write(places[0], 'new', 1)
    if (source === 'snapshot') await group.write(places[0], 'plain', 2 * MANY)
    if (source === 'snapshot') await group.pastSnapshot(MANY)
    const before = (await group.settled()).lines()
    for (const place of places) await group.stop(place, 'killed')
    for (const place of places) await group.start(place, current)
    await group.merged()
    for (const run of group.runs) expect(run.lines().slice(0, before.length)).toEqual(before)
    expect(await failureOf(group, await group.add(ungathered))).toBe('ERR_GROUP_FAILED')
  }),
)

it('an older voter that is cut off still prevents new writes', () =>
  play('cut off', 'disk', join, async (group) => {
    const a = await group.add(current)
    await group.settled()
    const [, old] = [await group.add(current), await group.add(ungathered)]
    await group.settled()
    group.cut([old])
    await group.until('cut off', () => running(a).group.bonds.value.length === 1)
    expect(await outcomeOf(a, 'new')).toBe('ERR_UNSUPPORTED')
  }))

it.each([1, 2, 3])('current members that start together never see a refusal, seed %i', (seed) =>
  play(`fresh ${seed}`, 'memory', join, async (group) => {
    const writes: Promise<string>[] = []
    for (let i = 0; i < 4; i++) writes.push(outcomeOf(await group.add(current, i === 3), `new ${i}`))
    expect(await Promise.all(writes)).toEqual(Array(4).fill('written'))
  }),
)

it('an absent voter does not delay the first new write, and a store of 0.4.0 takes it', () =>
  play('absent', 'disk', join, async (group) => {
    const places = await group.begin(ungathered)
    await group.roll(places, current, 'closed')
    const leader = await group.settled()
    const [absent, writer] = places.filter(({ run }) => run !== leader) as [Place<Lines>, Place<Lines>]
    await group.stop(absent, 'killed')
    const began = group.world.now
    await group.write(writer, 'new', 1)
    expect(group.world.now - began).toBeLessThan(100)
    await group.start(absent, current)
    await group.merged()
  }))

describe('a fork with new writes on the side that ends', () => {
  /** Returns the side with the new writes, and the function that heals the cut. The three other members survive. */
  async function fork(group: Upgrade): Promise<{ side: Place<Lines>; rest: Place<Lines>[]; heal: () => void }> {
    const [side, ...rest] = await group.begin(current)
    const heal = await group.fork([side])
    await group.write(side, 'new', 2)
    rest.push(await group.add(current))
    await group.settled(rest)
    return { side, rest, heal }
  }

  it('stops an older observer of the other side', () =>
    play('merge observer', 'disk', join, async (group) => {
      const { side, rest, heal } = await fork(group)
      const old = await group.add(ungathered, true)
      await group.settled([...rest, old])
      heal()
      expect(await failureOf(group, old)).toBe('ERR_GROUP_FAILED')
      await group.merged([side, ...rest])
    }))

  it('is merged only when the other side has no older voter', () =>
    play('merge voter', 'disk', join, async (group) => {
      const { side, rest, heal } = await fork(group)
      const old = rest[2] as Place<Lines>
      await group.replace(old, ungathered, 'closed')
      await group.settled(rest)
      heal()
      await group.until('warned', () => side.warnings.some((warning) => warning.includes('upgrade all members')))
      await group.write(side, 'new while apart', 1)
      await group.write(old, 'old while apart', 1)
      await group.replace(old, current, 'closed')
      await group.merged()
    }))

  it.each([
    ['state', ungathered],
    ['commands', unstamped],
  ] as const)('keeps the %s of a member without a majority until the other side is upgraded', (what, others) =>
    play(`merge stranded ${what}`, 'disk', join, async (group) => {
      const rest = await group.begin(others)
      const side = [await group.place(), await group.place(), await group.place()] as const
      const heal = group.cut(side)
      for (const place of side) await group.start(place, current)
      await group.settled(side)
      await group.write(side[0], 'new', 2)
      for (const place of side.slice(1)) await group.stop(place, 'killed')
      await group.until('leaderless', () => running(side[0]).group.leader === undefined)
      heal()
      await group.until('warned', () => side[0].warnings.some((warning) => warning.includes('The writes are kept')))
      // Older releases refuse a store with an unmerged state.
      for (const old of what === 'state' ? [ungathered, unstamped] : []) {
        await group.replace(side[0], old, 'killed')
        expect(await failureOf(group, side[0])).toBe('ERR_STORAGE')
      }
      await group.replace(side[0], current, 'killed')
      await group.world.run(2_000)
      for (const place of rest) expect(running(place).lines().filter(isNew)).toEqual([])
      for (const place of rest) {
        await group.replace(place, current, 'closed')
        await group.until('back', () => running(place).group.leader)
      }
      await group.merged()
    }),
  )
})
