import { describe, it } from 'vitest'
import { KINDS } from './kinds.ts'
import { current, journal, unstamped } from './mixed.ts'
import * as scenarios from './scenarios.ts'
import { play, running } from './upgrade.ts'

describe('a rolling upgrade from 0.2.0 under writes, and a client of 0.2.0 that joins afterwards', () => {
  it.each([
    ['a Vec', 'memory', 'killed', KINDS.Vec],
    ['a Map', 'disk', 'closed', KINDS.Map],
    ['a raw group', 'memory', 'closed', journal],
    ['a raw group', 'disk', 'killed', journal],
  ] as const)('%s, %s, programs are %s', (what, storage, how, join) =>
    play(`${what} ${storage}`, storage, join, (group) => scenarios.upgradeAndJoin(group, how)),
  )
})

it.each([
  ['a fork after an upgrade merges states', 'PriorityQueue', 'memory', scenarios.forkAfterUpgrade],
  ['lineages that forked before the upgrade merge states', 'Vec', 'disk', scenarios.forkBeforeUpgrade],
  ['a fork after a rollback on the same directories and a second upgrade merges states', 'Vec', 'disk', scenarios.forkAfterRollback],
  ['stamps survive a brief rollback', 'Vec', 'disk', scenarios.forkAfterBriefRollback],
  ['a member that forks during the upgrade loses nothing', 'Vec', 'disk', scenarios.forkDuringUpgrade],
  ['an observer of 0.2.0 in the lineage that yields adds nothing twice', 'Vec', 'disk', scenarios.yieldingObserver],
  ['a member that was rolled back alone gets stamps again', 'Vec', 'disk', scenarios.forkAfterRollbackOfOne],
  ['an observer that is upgraded late can carry a lineage that merges', 'Vec', 'disk', scenarios.lateObserver],
  ['an observer that missed a merge and returns upgraded adds nothing', 'Vec', 'disk', scenarios.absentObserver],
  ['a merge of states stops a member of 0.2.0 until it is upgraded', 'Vec', 'disk', scenarios.stoppedByMerge],
  ['a lineage that cannot hand over its commands waits for the upgrade of the other', 'Vec', 'disk', scenarios.apartUntilUpgrade],
] as const)('%s', (what, kind, storage, scenario) => play(what, storage, KINDS[kind], (group) => scenario(group, 'closed')))

describe.each([
  ['a new node that has written meets a group of 0.2.0', current],
  ['a node of 0.2.0 that has written meets a new group', unstamped],
])('%s', (what, version) => {
  it.each(['group', 'node'] as const)('the %s continues, and gets the commands of the other', (continues) =>
    play(`${what} ${continues}`, 'memory', KINDS.Vec, (group) => scenarios.newcomer(group, version, continues)),
  )
})

it('an idle leader takes the commands of an observer of 0.2.0 soon after the state that it expected has failed to come', () =>
  play('1', 'memory', KINDS.Vec, async (group) => {
    const [a, , c] = await group.begin(current)
    const observer = await group.add(unstamped, true)
    const heal = await group.fork([c, observer])
    await group.write(c, 'child', 1)
    await group.write(a, 'parent', 3)
    await group.settled([c, observer])
    heal()
    for await (const { type } of running(c).group.events()) if (type === 'superseded') break
    await group.stop(c, 'killed')
    await group.until('handed over', () => running(a).lines().includes('child 00'))
  }))
