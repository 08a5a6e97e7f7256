import type { MosaikError } from '@mosaik/core'
import { describe, expect, it } from 'vitest'
import type { JoinOptions } from '../../src/index.ts'
import { KINDS, type Lines } from './kinds.ts'
import { startOn } from './early/stores.ts'
import { levelOne } from './level-one.ts'
import { current, type Join, type Place } from './mixed.ts'
import { play, running, type Upgrade } from './upgrade.ts'
import { withJoin } from './with-join.ts'

const isNew = (line: unknown): boolean => String(line).startsWith('new')

/** A Vec in which each line that begins with "new" needs level 2. */
const join: Join<Lines> = (program, groups, storage, reads) => {
  const gated = (options: JoinOptions & { machine: object }): unknown => {
    Object.assign(options.machine, { levelOf: ({ args }) => (args.some(isNew) ? 2 : 0) })
    return groups.join(options)
  }
  return KINDS.Vec(program, withJoin(groups, gated), storage, reads)
}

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

it.each([0, 8, 16, 24, 40, 80])('a member that starts %i ms before the first new write never applies it', (lead) =>
  play(`race ${lead}`, 'memory', join, async (group) => {
    const [a] = [await group.add(current), await group.add(current), await group.add(current)]
    await group.settled()
    const late = await group.add(levelOne)
    await group.world.run(lead)
    const outcome = await outcomeOf(a, 'new')
    if (outcome === 'written') return expect(await failureOf(group, late)).toBe('ERR_GROUP_FAILED')
    expect(outcome).toBe('ERR_UNSUPPORTED')
    expect((await group.settled()).lines()).toEqual([])
  }),
)

it('an older voter that is cut off delays new writes', () =>
  play('cut off', 'disk', join, async (group) => {
    const a = await group.add(current)
    await group.settled()
    const [, old] = [await group.add(current), await group.add(levelOne)]
    await group.settled()
    group.cut([old])
    await group.until('cut off', () => running(a).group.bonds.value.length === 1)
    void outcomeOf(a, 'new')
    await group.until('warned', () => a.warnings.some((text) => text.includes(`${old.endpoint.id} runs an older release`)))
    expect(running(a).lines()).toEqual([])
  }))

it.each([1, 2, 3])('current members that start together never see a refusal, seed %i', (seed) =>
  play(`fresh ${seed}`, 'memory', join, async (group) => {
    const writes: Promise<string>[] = []
    for (let i = 0; i < 4; i++) writes.push(outcomeOf(await group.add(current, i === 3), `new ${i}`))
    expect(await Promise.all(writes)).toEqual(Array(4).fill('written'))
  }),
)

it('an absent voter does not delay the first new write, and a store of 0.5.0 takes it', () =>
  play('absent', 'disk', join, async (group) => {
    const { places } = await startOn(group, '0.5.0 upgraded in the snapshot')
    const leader = await group.settled()
    const [absent, writer] = places.filter(({ run }) => run !== leader) as [Place<Lines>, Place<Lines>]
    await group.stop(absent, 'killed')
    const began = group.world.now
    await group.write(writer, 'newer', 1)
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
      const old = await group.add(levelOne, true)
      await group.settled([...rest, old])
      heal()
      expect(await failureOf(group, old)).toBe('ERR_GROUP_FAILED')
      await group.merged([side, ...rest])
    }))

  it('keeps its state, also across a restart, until the other side has no older voter', () =>
    play('merge voter', 'disk', join, async (group) => {
      const { side, rest, heal } = await fork(group)
      const old = rest[0] as Place<Lines>
      await group.replace(old, levelOne, 'closed')
      await group.settled(rest)
      heal()
      await group.until('warned', () => side.warnings.some((warning) => warning.includes('The writes are kept')))
      await group.replace(side, levelOne, 'killed')
      expect(await failureOf(group, side)).toBe('ERR_STORAGE')
      await group.replace(side, current, 'killed')
      await group.write(old, 'old meanwhile', 1)
      for (const place of rest) expect(running(place).lines().filter(isNew)).toEqual([])
      await group.replace(old, current, 'closed')
      await group.merged()
    }))
})
