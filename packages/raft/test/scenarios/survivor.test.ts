/**
 * Which data stays when a lineage without a leader meets another, in a group whose moves discard commands. With `replicas` on disks,
 * no command is discarded: see `conflicts.test.ts`.
 */
import { format } from 'node:util'
import { describe, expect, it, onTestFinished } from 'vitest'
import { simGroup } from '../../src/testing/index.ts'
import { Journal, outcome } from '../group/world.ts'

async function start(options = {}) {
  const warnings = []
  const note = (...words) => void warnings.push(format(...words))
  const endpoint = { logger: { debug() {}, info() {}, warn: note, error: note } }
  const common = {
    machine: () => new Journal(),
    members: 0,
    seed: 1,
    storage: 'durable',
    retention: { entries: 8 },
    replicas: 3,
    ...options,
  }
  const cluster = await simGroup({ ...common, ...(common.replicas === undefined && { quorum: 1 }), endpoint })
  onTestFinished(() => cluster[Symbol.asyncDispose]())
  const write = async ({ group }, word, count) => {
    for (let i = 0; i < count; i++) await cluster.run(group.execute(word))
    await cluster.pass('1s')
  }
  const addThree = async (own) => {
    const added = [await cluster.add(own), await cluster.add(own), await cluster.add(own)]
    await cluster.settled(added)
    return added
  }
  /** Returns a stopped member that has written alone. */
  const single = async (word, count) => {
    const member = await cluster.add({ replicas: common.replicas && 1 })
    await write(member, word, count)
    cluster.crash(member)
    return member
  }
  const survivors = async () => {
    await cluster.until(() => cluster.running.every(({ groups }) => groups.unready().length === 0), 'readiness', '2m')
    return [...new Set((await cluster.converged()).machine.lines)]
  }
  return { cluster, warnings, write, addThree, single, survivors }
}

describe('a lineage with a leader gives its members to one without', () => {
  it('if a used recovery has given it up, and it has no command of its own', { tags: ['slow'] }, async () => {
    const { cluster, write, addThree, survivors, warnings } = await start()
    const [lone, ...old] = await addThree()
    await write(lone, 'before', 3)
    for (const member of cluster.members) cluster.crash(member)
    await cluster.restart(lone, { replicas: 1 })
    await cluster.run(lone.group.recover())
    await write(lone, 'recovered', 1)
    cluster.crash(lone)
    for (const member of old) await cluster.restart(member)
    await cluster.settled(old, { voters: 2 })
    await cluster.restart(lone, { replicas: 3 })
    await cluster.until(() => old.every(({ group }) => group.lineage === lone.group.lineage), 'the move')
    expect(await survivors()).toEqual(['before', 'recovered'])
    await write(old[0], 'recovered', 1) // its session was of the other lineage
    expect(warnings.join()).not.toContain('discards')
  })

  it('without replicas, if a used recovery has given it up, although it has 30 more commands', { tags: ['slow'] }, async () => {
    const { cluster, write, addThree, survivors, warnings } = await start({ replicas: undefined })
    const [lone, ...old] = await addThree()
    await write(lone, 'before', 3)
    for (const member of cluster.members) cluster.crash(member)
    await cluster.restart(lone)
    await cluster.run(lone.group.recover())
    const added = [await cluster.add(), await cluster.add()]
    await cluster.settled([lone, ...added])
    await write(lone, 'recovered', 1)
    for (const member of [lone, ...added]) cluster.crash(member)
    for (const member of old) await cluster.restart(member)
    await write(old[0], 'given up', 30)
    await cluster.restart(lone)
    await cluster.until(() => old.every(({ group }) => group.lineage === lone.group.lineage), 'the move')
    await cluster.restart(added[0])
    expect(await survivors()).toEqual(['before', 'recovered'])
    await write(old[0], 'recovered', 1) // its session was of the other lineage
    expect(warnings.filter((line) => line.includes('discards'))).toEqual(Array(2).fill(expect.stringContaining('That is expected')))
  })

  it.each([1, 40])('if it has no command, and the other has %d', { tags: ['slow'] }, async (count) => {
    const { cluster, addThree, single, survivors, warnings } = await start()
    const old = await single('old', count)
    await addThree()
    await cluster.restart(old, { replicas: 3 })
    expect(await survivors()).toEqual(['old'])
    expect(warnings.join()).not.toContain('discards')
  })
})

describe('a stray directory', () => {
  it.each([
    [
      3,
      /keeps its Raft log .* in conflict.* 60 commands, and waits.* 30 commands, and serves.*To choose/,
      /in conflict.* 30 commands, and serves.* 60 commands, and waits/,
    ],
    [undefined, /keeps its Raft log .* 60 commands.*To keep the serving.*To keep the data of this/, /has another Raft log/],
  ])('that would win waits, and both sides say how to choose (replicas: %s)', { tags: ['slow'] }, async (replicas, reason, warning) => {
    const { cluster, write, addThree, warnings } = await start({ replicas })
    const [stray, ...others] = await addThree()
    await write(stray, 'stray', 60)
    for (const member of [stray, ...others]) cluster.crash(member)
    const serving = await addThree()
    await write(serving[0], 'serving', 30)
    await cluster.restart(stray)
    await cluster.pass('1m')
    expect(new Set(stray.machine.lines)).toEqual(new Set(['stray']))
    expect(stray.groups.unready()[0].reason).toMatch(reason)
    expect(warnings.filter((line) => warning.test(line) && line.includes(stray.id))).toHaveLength(3)

    // The serving members can restart beside it.
    for (const member of serving) {
      await cluster.leave(member)
      await cluster.restart(member)
      await cluster.until(() => member.groups.unready().length === 0, 'readiness', '10s')
    }
    await write(serving[0], 'serving', 1)
    expect(warnings.join()).not.toMatch(/discards|has not finished|have not fetched/)
  })

  it('is chosen by starting the others empty', { tags: ['slow'] }, async () => {
    const { cluster, write, addThree, single, survivors } = await start()
    const stray = await single('stray', 60)
    const serving = await addThree()
    await write(serving[0], 'serving', 30)
    await cluster.restart(stray, { replicas: 3 })
    await cluster.pass('10s')
    for (const member of serving) cluster.crash(member)
    for (const member of serving) await cluster.restart(member, { wiped: true, existing: true })
    expect(await survivors()).toEqual(['stray'])
  })

  it('that would lose joins a group without replicas, and its warning does not call that expected', { tags: ['slow'] }, async () => {
    const { cluster, write, addThree, single, survivors, warnings } = await start({ replicas: undefined })
    const stray = await single('stray', 30)
    await write((await addThree())[0], 'serving', 60)
    await cluster.restart(stray)
    expect(await survivors()).toEqual(['serving'])
    expect(warnings.filter((line) => line.includes('discards'))).toEqual([expect.stringContaining('No recovery explains that')])
  })
})

it('an empty lineage loses a merge, although only its log is pruned', { tags: ['slow'] }, async () => {
  const { cluster, addThree, survivors } = await start({ retention: { entries: 1 } })
  const old = await cluster.add({ replicas: 1, retention: { entries: 1_000 } })
  await cluster.run(old.group.execute('old'))
  cluster.crash(old)
  const added = await addThree()
  for (let i = 0; i < 9; i++) await cluster.run(added[0].group.transferLeadership(added[i % 3].id))
  await cluster.pass('2s')
  await cluster.restart(old)
  expect(await survivors()).toEqual(['old'])
})

it(
  'members in memory without a leader gather in the lineage that would win, although the other has a longer log',
  { tags: ['slow'] },
  async () => {
    const { cluster, write, addThree, survivors } = await start({ storage: 'memory', retention: { entries: 1_000 } })
    const [full, ...first] = await addThree()
    await cluster.run(full.group.executeMany(Array(50).fill('many')))
    await write(full, 'many', 1)
    for (const member of first) cluster.crash(member)
    const heal = cluster.partition(full)
    const [long, ...second] = await addThree()
    await write(long, 'few', 20)
    for (const member of second) cluster.crash(member)
    await cluster.until(() => long.group.leader === undefined, 'the loss of the leader')
    heal()
    await cluster.until(() => long.group.lineage === full.group.lineage, 'the move', '2m')
    await cluster.add()
    expect(await survivors()).toEqual(['many'])
  },
)

it('without replicas, the members of an ended lineage join no stranger that they would beat', { tags: ['slow'] }, async () => {
  const { cluster, write, addThree, single } = await start({ replicas: undefined })
  const winner = await single('winner', 60)
  const loser = await single('loser', 40)
  const strangers = await addThree()
  await write(strangers[0], 'stranger', 20)
  const heal = cluster.partition(strangers)
  for (const member of [winner, loser]) await cluster.restart(member)
  await cluster.until(() => loser.group.status().missing?.includes('has ended in a merge') === true, 'the merge')
  cluster.crash(winner)
  heal()
  await cluster.until(() => new Set(cluster.running.map(({ group }) => group.lineage)).size === 1, 'one lineage', '2m')
  expect(await cluster.run(outcome(strangers[0].group.execute('loser')))).toBe('done')
  expect([...new Set((await cluster.converged()).machine.lines)]).toEqual(['loser'])
})
