import { describe, it } from 'vitest'
import { KINDS } from './kinds.ts'
import { current, journal, unstamped } from './mixed.ts'
import type { Ending, Join, Storage } from './mixed.ts'
import { FIRST_RELEASE, roll } from './roll.ts'
import * as scenarios from './scenarios.ts'
import { play } from './upgrade.ts'
import type { Upgrade } from './upgrade.ts'

// These tests are simulated. They repeat those of `upgrade.test.ts` and `rolling.test.ts` with more kinds and seeds than `pnpm test` has time for.

const ENDINGS = ['closed', 'killed'] as const
const BOTH = ['memory', 'disk'] as const
const LISTS = ['Vec', 'Map', 'Set', 'PriorityQueue'] as const

/** Every combination of a kind and a storage. The way in which programs end alternates. */
function cases<K extends string>(kinds: readonly K[], storages: readonly Storage[]): (readonly [K, Storage, Ending])[] {
  return kinds.flatMap((kind, i) => storages.map((storage, j) => [kind, storage, ENDINGS[(i + j) % 2] as Ending] as const))
}

describe.each(FIRST_RELEASE)('members of 0.1.0 are replaced by current ones: $what', ({ what, ...scene }) => {
  it.each([
    [3, 'closed'],
    [4, 'killed'],
  ] as const)('seed %i, programs are %s', (seed, how) => roll({ ...scene, how, seed: `${what} ${seed}` }))
})

describe.each([
  { scenario: scenarios.upgradeAndJoin, storages: BOTH },
  { scenario: scenarios.rollBack, storages: BOTH },
] as const)('$scenario.name', ({ scenario, storages }) => {
  const { name } = scenario
  const joins: Readonly<Record<string, Join>> = { ...KINDS, 'raw group': journal }
  it.each(cases([...LISTS, 'raw group'], storages))('%s, %s, programs are %s', (kind, storage, how) =>
    play(`${name} ${kind} ${storage}`, storage, joins[kind] as Join, (group) => scenario(group, how)),
  )
})

describe.each([
  { scenario: scenarios.forkAfterUpgrade, storages: BOTH },
  { scenario: scenarios.forkBeforeUpgrade, storages: ['disk'] },
  { scenario: scenarios.forkAfterRollback, storages: ['disk'] },
  { scenario: scenarios.forkAfterRollbackOfOne, storages: BOTH },
  { scenario: scenarios.forkAfterBriefRollback, storages: ['disk'] },
  { scenario: scenarios.forkDuringUpgrade, storages: ['disk'] },
  { scenario: scenarios.yieldingObserver, storages: BOTH },
  { scenario: scenarios.lateObserver, storages: BOTH },
  { scenario: scenarios.absentObserver, storages: ['disk'] },
  { scenario: scenarios.stoppedByMerge, storages: BOTH },
  { scenario: scenarios.apartUntilUpgrade, storages: ['disk'] },
] as const)('$scenario.name', ({ scenario, storages }) => {
  const { name } = scenario
  it.each(cases(LISTS, storages))('%s, %s, programs are %s', (kind, storage, how) =>
    play(`${name} ${kind} ${storage}`, storage, KINDS[kind], (group: Upgrade) => scenario(group, how)),
  )
})

describe.each([
  ['a new node meets a group of 0.2.0', current],
  ['a node of 0.2.0 meets a new group', unstamped],
])('%s', (what, version) => {
  it.each(LISTS.flatMap((kind) => (['group', 'node'] as const).map((side) => [kind, side] as const)))(
    '%s on disk, the %s continues',
    (kind, side) => play(`${what} ${kind} ${side}`, 'disk', KINDS[kind], (group) => scenarios.newcomer(group, version, side)),
  )
})
