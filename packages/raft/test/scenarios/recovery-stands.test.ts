import { describe, expect, it } from 'vitest'
import { simGroup } from '../../src/testing/index.ts'
import { Journal } from '../group/world.ts'

/** Three members, of which `lone` is cut off from the two `old` ones. */
async function split(options = {}) {
  const cluster = await simGroup({
    machine: () => new Journal(),
    members: 3,
    quorum: 1,
    seed: 1,
    storage: 'durable',
    retention: { entries: 8 },
    ...options,
  })
  async function write({ group }, word, count) {
    for (let i = 0; i < count; i++) await cluster.run(group.execute(word))
  }
  async function recover(member) {
    cluster.partition(member)
    await cluster.until(() => member.group.leader === undefined, 'the loss of the leader')
    await cluster.run(member.group.recover())
  }
  async function survivors() {
    cluster.heal()
    await cluster.until(() => new Set(cluster.running.map(({ group }) => group.lineage)).size === 1, 'one lineage', '3m')
    return [...new Set((await cluster.converged()).machine.lines)]
  }
  const leader = await cluster.settled()
  await write(leader, 'before', 3)
  await cluster.converged()
  const [lone, follower] = cluster.members.filter((each) => each !== leader)
  await recover(lone)
  return { cluster, lone, old: [leader, follower], write, recover, survivors, [Symbol.asyncDispose]: () => cluster[Symbol.asyncDispose]() }
}

describe.each(['durable', 'memory'])('with %s logs', (storage) => {
  it.each([
    [1, 0],
    [1, 2],
    [1, 80],
    [40, 80],
  ])('a recovery with %d commands beats a parent with %d', { tags: ['slow'] }, async (recent, givenUp) => {
    await using rig = await split({ storage })
    await rig.write(rig.lone, 'recovered', recent)
    await rig.write(rig.old[0], 'given up', givenUp)
    if (storage === 'durable') for (const member of rig.cluster.members) await rig.cluster.restart(member)
    expect(await rig.survivors()).toEqual(['before', 'recovered'])
    const { entries, state } = rig.old[0].events.find(({ type }) => type === 'superseded')
    expect(state?.slice(3) ?? entries).toHaveLength(givenUp)
  })
})

it('a recovery without a command gives way', async () => {
  await using rig = await split()
  await rig.write(rig.old[0], 'old', 1)
  expect(await rig.survivors()).toEqual(['before', 'old'])
})

it('with resubmit, the parent continues and takes the commands', async () => {
  await using rig = await split({ resubmit: true })
  const { lineage } = rig.old[0].group
  await rig.write(rig.lone, 'recovered', 1)
  await rig.survivors()
  expect(rig.lone.group.lineage).toBe(lineage)
  await rig.cluster.until(() => rig.old[0].machine.lines.includes('recovered'), 'the resubmission')
})

it('a recovery beats an automatic fork of its parent', { tags: ['slow'] }, async () => {
  await using rig = await split({ storage: 'memory' })
  await rig.write(rig.lone, 'recovered', 1)
  const { lineage } = rig.old[1].group
  rig.cluster.crash(rig.old[0])
  await rig.cluster.until(() => rig.old[1].group.lineage !== lineage, 'the fork')
  await rig.write(rig.old[1], 'forked', 5)
  expect(await rig.survivors()).toEqual(['before', 'recovered'])
})

it('of two recoveries, the one with more commands continues', async () => {
  await using rig = await split()
  await rig.write(rig.lone, 'less', 1)
  await rig.recover(rig.old[1])
  await rig.write(rig.old[1], 'more', 2)
  expect(await rig.survivors()).toEqual(['before', 'more'])
})

it.each([1, 2])('a second recovery keeps the commands of the first when %d old members return', { tags: ['slow'] }, async (count) => {
  await using rig = await split()
  const { cluster, lone, old } = rig
  await rig.write(old[0], 'given up', 5)
  for (const member of old) cluster.crash(member)
  cluster.heal()
  const added = [await cluster.add(), await cluster.add()]
  await cluster.settled()
  await rig.write(lone, 'recovered', 1)
  for (const member of added) cluster.crash(member)
  await rig.recover(lone)
  for (const member of old.slice(0, count)) await cluster.restart(member)
  await cluster.pass('5s')
  expect(await rig.survivors()).toEqual(['before', 'recovered'])
})

it(
  'members in memory that are too few in both lineages gather in the recovered one, although the parent is longer',
  { tags: ['slow'] },
  async () => {
    await using cluster = await simGroup({ machine: () => new Journal(), seed: 1, replicas: 3, retention: { entries: 8 } })
    const old = await cluster.settled()
    const [lone, lost] = cluster.members.filter((each) => each !== old)
    await cluster.run(old.group.execute('before'))
    await cluster.converged()
    const added = await cluster.add()
    await cluster.converged()
    const heal = cluster.partition([lone, added])
    for (let i = 0; i < 80; i++) await cluster.run(old.group.execute('given up'))
    await cluster.until(() => lone.group.leader === undefined, 'the loss of the leader')
    await cluster.run(lone.group.recover())
    await cluster.run(lone.group.execute('recovered'))
    cluster.crash(lost)
    cluster.crash(added)
    await cluster.until(() => lone.group.leader === undefined && old.group.leader === undefined, 'the loss of the leaders')
    heal()
    await cluster.until(
      () => old.group.status().missing.includes('call recover() in both') || old.group.lineage === lone.group.lineage,
      'the bond',
    )
    await cluster.run(Promise.all([lone.group.recover(), old.group.recover()]))
    expect((await cluster.converged()).machine.lines).toEqual(['before', 'recovered'])
  },
)
