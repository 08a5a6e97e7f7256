import { expect } from 'vitest'
import type { Lines } from './kinds.ts'
import { current, unstamped } from './mixed.ts'
import type { Ending, Part, Place } from './mixed.ts'
import type { Release } from './released.ts'
import { diverge, MANY, running } from './upgrade.ts'
import type { Upgrade } from './upgrade.ts'
import { Writers } from './writers.ts'

// What users do with 0.2.0 and this version. `upgrade.test.ts` plays each scenario once, and `upgrade.process.test.ts` with more kinds and seeds.

/** Replaces all programs under writes, once for each version. Every member takes a snapshot between two versions. */
async function rollUnderWrites<P extends Part>(group: Upgrade<P>, how: Ending, ...versions: readonly Release[]): Promise<void> {
  const writers = new Writers(group)
  for (const version of versions) {
    await group.roll(group.places, version, how)
    const { index } = (await group.settled()).group.position.value
    await group.pastSnapshot(index)
  }
  await writers.finish([...group.expected])
  expect(writers.gap).toBeLessThan(1_000) // one election
  for (const line of running(group.places[0] as Place<P>).lines()) group.expected.add(line)
}

/** Forks the group, lets both sides differ, and checks the merge. */
async function forkAndMerge(group: Upgrade, side: Place<Lines>, other: Place<Lines>): Promise<void> {
  const heal = await group.fork([side])
  await diverge(group, [side, other])
  heal()
  await group.merged()
}

/** A rolling upgrade under writes. Then a client of 0.2.0 joins by snapshot, and writes. */
export async function upgradeAndJoin<P extends Part>(group: Upgrade<P>, how: Ending): Promise<void> {
  await group.begin(unstamped)
  await rollUnderWrites(group, how, current)
  const client = await group.add(unstamped, true)
  await group.write(client, 'client', 3)
  await group.merged()
  expect(running(client).store.first).toBeGreaterThan(MANY)
}

/** An upgrade, a rollback on the same directories and a second upgrade, all under writes. */
export async function rollBack<P extends Part>(group: Upgrade<P>, how: Ending): Promise<void> {
  await group.begin(unstamped)
  await rollUnderWrites(group, how, current, unstamped, current)
}

export async function forkAfterRollback(group: Upgrade, how: Ending): Promise<void> {
  await rollBack(group, how)
  await forkAndMerge(group, group.places[2] as Place<Lines>, group.places[0] as Place<Lines>)
}

/** One member runs 0.2.0 again for a while, which loses its stamps, and later forks alone. */
export async function forkAfterRollbackOfOne(group: Upgrade, how: Ending): Promise<void> {
  const [a, , c] = await group.begin(current)
  await group.replace(c, unstamped, how)
  await group.write(c, 'rolled back', MANY)
  await group.settled()
  await group.replace(c, current, how)
  await stamped(group, c)
  await forkAndMerge(group, c, a)
}

export async function forkAfterUpgrade(group: Upgrade, how: Ending): Promise<void> {
  const [a, , c] = await group.begin(unstamped)
  await rollUnderWrites(group, how, current)
  await forkAndMerge(group, c, a)
}

/** Needs disks: each side is upgraded on its own, and one is a single member. */
export async function forkBeforeUpgrade(group: Upgrade, how: Ending): Promise<void> {
  const [a, b, c] = await group.begin(unstamped)
  const heal = await group.fork([c])
  await group.write(a, 'parent before', MANY)
  await group.write(c, 'child before', MANY)
  await group.until('removed', () => running(a).group.members.value.length === 2)
  await group.roll([a, b], current, how)
  await group.roll([c], current, how)
  await group.world.run('1s') // stamps begin once the leader knows that no member has any
  await diverge(group, [c, a])
  heal()
  await group.merged()
}

/** An observer keeps running 0.2.0 after stamps have begun. Once upgraded, it is the only source of a lineage's state. */
export async function lateObserver(group: Upgrade, how: Ending): Promise<void> {
  const voters = await group.begin(unstamped)
  const observer = await group.add(unstamped, true)
  await group.roll(voters, current, how)
  await group.write(voters[0], 'stamped', MANY)
  await group.settled()
  await group.replace(observer, current, how)
  await stamped(group, observer)
  const heir = await group.place()
  const heal = group.cut([observer, heir])
  await group.until('cut off', () => running(observer).group.leader === undefined)
  await group.start(heir, current)
  await group.until('known', () => running(heir).group.bonds.value.length > 0)
  await running(heir).group.recover()
  await group.settled([observer, heir])
  await diverge(group, [heir, voters[0]])
  heal()
  await group.merged()
}

/** Needs disks. An observer of 0.2.0 is down while its lineage is merged into another one, and returns upgraded. */
export async function absentObserver(group: Upgrade, how: Ending): Promise<void> {
  const [a, , c] = await group.begin(current)
  const observer = await group.add(unstamped, true)
  const heal = await group.fork([c, observer])
  await diverge(group, [c, a])
  await group.settled([c, observer])
  await group.stop(observer, how)
  heal()
  await group.merged()
  await group.start(observer, current)
  await group.merged()
}

/** An observer of 0.2.0 in the lineage that continues stops at the merge, and continues after its upgrade. */
export async function stoppedByMerge(group: Upgrade, how: Ending): Promise<void> {
  const voters = await group.begin(current)
  const [a, , c] = voters
  const observer = await group.add(unstamped, true)
  const heal = await group.fork([c])
  await diverge(group, [c, a])
  heal()
  const { error } = await group.until('stopped', () => running(observer).events.find((event) => event.type === 'failed'))
  expect(error).toMatchObject({ code: 'ERR_GROUP_FAILED', message: expect.stringContaining('upgrade this member') as string })
  await group.merged(voters)
  await group.stop(observer, how)
  const reconnect = group.cut([observer])
  const { store, lines } = await group.start(observer, current)
  if (store.durable) await group.until('restored from its store', () => lines().length > MANY)
  reconnect()
  await group.merged()
}

/** An observer of 0.2.0 in the lineage that yields proposes commands again that the merge of states brings, too. */
export async function yieldingObserver(group: Upgrade, how: Ending): Promise<void> {
  const voters = await group.begin(current)
  const [a, , c] = voters
  const observer = await group.add(unstamped, true)
  const heal = await group.fork([c, observer])
  await diverge(group, [c, a])
  await group.settled([c, observer])
  heal()
  const { events } = running(observer)
  await group.until('moved', () => events.some(({ type }) => type === 'superseded'))
  await group.merged(voters)
  await group.replace(observer, current, how)
  await group.merged()
}

/** Needs disks. A lone member is rolled back and upgraded again before it takes a snapshot, so its annex counts again. */
export async function forkAfterBriefRollback(group: Upgrade, how: Ending): Promise<void> {
  const [a, , c] = await group.begin(current)
  const heal = await group.fork([c])
  const snapshot = running(c).store.snapshot?.at
  for (const version of [unstamped, current]) {
    await group.roll([c], version, how)
    await group.write(c, version === current ? 'upgraded' : 'rolled back', 1)
  }
  expect(running(c).store.snapshot?.at).toEqual(snapshot)
  await diverge(group, [c, a])
  heal()
  await group.merged()
}

/**
 * Needs disks. A member of 0.2.0 forks from a lineage that has stamps, and is upgraded while it is alone. The writes that it applied without
 * their stamps may count twice, which is a limit of merges.
 */
export async function forkDuringUpgrade(group: Upgrade, how: Ending): Promise<void> {
  const [a, b, c] = await group.begin(unstamped)
  for (const place of [a, b]) await group.replace(place, current, how)
  await group.settled()
  if (running(c).group.isLeader) await running(c).group.transferLeadership()
  await group.world.run('1s')
  await group.write(a, 'stamped', MANY)
  const heal = await group.fork([c])
  await group.roll([c], current, how)
  await group.write(c, 'child', 3)
  await group.write(a, 'parent', 3)
  heal()
  await group.merged(group.places, /^stamped /)
}

/** A node founds a lineage and writes before it meets a group of the other version. The side with more commands continues. */
export async function newcomer(group: Upgrade, version: Release, continues: 'group' | 'node'): Promise<void> {
  const other = version === current ? unstamped : current
  const members = [await group.add(other), await group.add(other), await group.add(other)] as const
  await group.settled()
  const node = await group.place()
  const heal = group.cut([node])
  await group.start(node, version)
  await group.write(members[0], 'group', continues === 'group' ? MANY : 5)
  await group.write(node, 'node', continues === 'node' ? MANY : 5)
  const { lineage } = running(continues === 'node' ? node : members[0]).group
  heal()
  await group.merged()
  expect(running(node).group.lineage).toBe(lineage)
}

/** Needs disks. The upgraded side would yield, and its log no longer has all its commands: the sides stay apart until the other is upgraded. */
export async function apartUntilUpgrade(group: Upgrade, how: Ending): Promise<void> {
  const [a, b, c] = await group.begin(unstamped)
  const heal = await group.fork([c])
  await group.roll([c], current, how)
  await group.write(a, 'parent', 5)
  await group.write(c, 'child', MANY)
  heal()
  await group.until('warned', () => c.warnings.some((warning) => /upgrade/.test(warning)))
  await group.world.run('3s')
  expect(running(c).group.lineage).not.toBe(running(a).group.lineage)
  await group.write(c, 'child apart', 1)
  await group.write(a, 'parent apart', 1)
  for (const place of [a, b]) await group.replace(place, current, how)
  await group.merged()
}

/** Gives a member that was upgraded the time to fetch stamps from its peers. */
async function stamped(group: Upgrade, place: Place<Lines>): Promise<void> {
  await group.settled()
  await group.write(place, 'upgraded', 1)
  await group.world.run('2s')
}
