import { afterEach, expect, it, vi } from 'vitest'
import { withGroupVariables } from '../../../runtime/src/environment.ts'
import { createNetwork, defineMap } from '../../src/index.ts'
import { simWorld } from '../../src/testing/index.ts'
import type { SimNodeOptions } from '../../src/testing/index.ts'

afterEach(() => void vi.unstubAllEnvs())

interface Given {
  readonly node?: SimNodeOptions
  readonly definition?: { quorum: number }
  readonly handle?: { quorum: number }
}

it.each<[string, Given, boolean]>([
  ['none', {}, true],
  ['of the network', { node: { quorum: 2 } }, false],
  ['of the groups', { node: { groups: { quorum: 2 } } }, false],
  ['of the definition', { definition: { quorum: 2 } }, false],
  ['of the handle', { handle: { quorum: 2 } }, false],
  ['of the groups overrides the network', { node: { quorum: 2, groups: { quorum: 1 } } }, true],
  ['of the definition overrides the network', { node: { quorum: 2 }, definition: { quorum: 1 } }, true],
  ['of the handle overrides the definition', { definition: { quorum: 2 }, handle: { quorum: 1 } }, true],
])('quorum: %s', async (_, given, startsAlone) => {
  await using world = simWorld({ seed: 1 })
  const node = await world.node('quorum', given.node)
  const map = node.collections.writer(defineMap('m', undefined, given.definition), given.handle)
  await world.run('5s')
  expect(map.isOnline).toBe(startsAlone)
})

it('a second handle takes the quorum of the first, not that of the node, and may not give another', async () => {
  await using world = simWorld({ seed: 1 })
  const { collections } = await world.node('quorum', { quorum: 3 })
  collections.writer(defineMap('m'), { quorum: 1 })
  const second = collections.writer(defineMap('m'))
  await world.run(second.insert('k', 1))
  expect(() => collections.writer(defineMap('m'), { quorum: 3 })).toThrow('quorum differs from the value with which this node first joined')
})

it.each([
  ['', undefined],
  ['3', 3],
])('MOSAIK_QUORUM=%j means %s', (text, quorum) => {
  expect(withGroupVariables({}, { MOSAIK_QUORUM: text }).quorum).toBe(quorum)
})

it.each(['0', '256', 'two', '1.5'])('createNetwork rejects MOSAIK_QUORUM=%s', async (text) => {
  vi.stubEnv('MOSAIK_QUORUM', text)
  await expect(createNetwork('quorum', { listen: [] })).rejects.toThrow(new RegExp(`MOSAIK_QUORUM is "?${text}"?; .* 1 to 255`))
})

it('createNetwork ignores MOSAIK_QUORUM if it is given the option', async () => {
  vi.stubEnv('MOSAIK_QUORUM', 'two')
  await expect(createNetwork('quorum', { listen: [], quorum: 0 })).rejects.toThrow(/^quorum is 0; /)
})

it(
  'of a collection that is cut in two, only the side with quorum writers takes writes; readers do not count',
  { tags: ['slow'] },
  async () => {
    await using world = simWorld({ seed: 1 })
    const Seats = defineMap<string, string>('seats', undefined, { consensus: 'fast' })
    const ann = await world.node('quorum', { quorum: 2 })
    const join = () => world.node('quorum', { quorum: 2, discovery: { bootstrap: ann.local.addresses } })
    const [bob, eve, screen] = [await join(), await join(), await join()]
    const [cutOff, connected] = [ann.collections.writer(Seats), bob.collections.writer(Seats)]
    eve.collections.writer(Seats)
    const reader = screen.collections.reader(Seats)
    await world.run(cutOff.insert('1a', 'ann'))
    await world.run('5s')

    world.partition([ann, screen])
    await world.run('12s') // twice the recoveryTimeout
    await world.run(connected.insert('1b', 'bob'))
    await world.run(expect(cutOff.insert('1b', 'ann', { timeout: '1s' })).rejects.toThrow('1 of 2 members (quorum)'))
    expect([cutOff.isOnline, reader.isOnline]).toEqual([false, false])

    world.heal()
    await world.run(Promise.all([cutOff.when.online(), reader.when.online()]))
    for (const seats of [cutOff, connected, reader]) expect([seats.get('1a'), seats.get('1b')]).toEqual(['ann', 'bob'])
  },
)
