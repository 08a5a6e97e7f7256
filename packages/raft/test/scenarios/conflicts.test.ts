/** A group with `replicas` on disks drops no command by itself. When two lineages each have their own, it keeps both. */
import { format } from 'node:util'
import { describe, expect, it, onTestFinished } from 'vitest'
import { sized } from '../../../../tools/test/time.ts'
import { groupKey } from '../../src/index.ts'
import { simGroup } from '../../src/testing/index.ts'
import { Journal, outcome } from '../group/world.ts'

const isReady = ({ groups }) => groups.unready().length === 0
const reasonsOf = ({ endpoint }, text) => endpoint.warnings().flatMap((warning) => (warning.text.includes(text) ? warning.reason : []))
const wordsOf = ({ machine }) => [...new Set(machine.lines)]

async function start(options = {}) {
  const warnings = []
  const note = (...words) => void warnings.push(format(...words))
  const endpoint = { logger: { debug() {}, info() {}, warn: note, error: note } }
  const common = { machine: () => new Journal(), members: 0, seed: 1, storage: 'durable', retention: { entries: 8 }, replicas: 3 }
  const cluster = await simGroup({ ...common, endpoint, ...options })
  onTestFinished(() => cluster[Symbol.asyncDispose]())
  const rig = {
    cluster,
    warnings,
    async write({ group }, word, count = 1) {
      for (let i = 0; i < count; i++) await cluster.run(group.execute(word))
      await cluster.pass('1s')
    },
    ready: (members) => cluster.until(() => members.every(isReady), 'readiness', '2m'),
    crash: (members) => members.forEach((member) => (cluster.world.vanish(member.endpoint), cluster.crash(member))),
    async restart(members, own) {
      for (const member of members) await cluster.restart(member, own)
    },
    /** Starts a new group, whose members write `word`. */
    async found(size, word, count, own) {
      const members = []
      for (let i = 0; i < size; i++) members.push(await cluster.add({ replicas: size, ...own }))
      await cluster.settled(members)
      await rig.write(members[0], word, count)
      return members
    },
    /** Returns the stopped members of an earlier group. */
    async stray(size, count, own) {
      const members = await rig.found(size, 'stray', count, own)
      rig.crash(members)
      return members
    },
    /** Loses two of three members, after `extra` commands that the third lacks. That one recovers with two new members. */
    async recovered({ extra = 0, count = 1 } = {}) {
      const [survivor, ...old] = await rig.found(3, 'before', 3)
      cluster.crash(survivor)
      await rig.write(old[0], 'extra', extra)
      rig.crash(old)
      await cluster.restart(survivor)
      const heirs = [survivor, await cluster.add(), await cluster.add()]
      await cluster.run(survivor.group.recover())
      await cluster.settled(heirs)
      await rig.write(survivor, 'recovered', count)
      return { old, heirs }
    },
    /** Checks that the members neither lead nor serve, say why, and have not left their lineages for several recovery timeouts. */
    async expectWaiting(members) {
      await cluster.until(() => members.every(({ group }) => group.status().missing?.includes('is in conflict')), 'the conflict')
      const lineages = members.map(({ group }) => group.lineage)
      await cluster.pass('15s')
      expect(members.map((each) => [each.group.lineage, each.group.leader, isReady(each)])).toEqual(
        lineages.map((id) => [id, undefined, false]),
      )
    },
    async expectServing(members, words) {
      await rig.ready(members)
      await rig.write(members[0], words.at(-1))
      expect(members.map(wordsOf)).toEqual(members.map(() => words))
      expect(warnings.join()).not.toContain('discards')
    },
    /** Watches that none of the members loses its leader or its readiness. Returns the check. */
    watch(members) {
      const from = members.map(({ events }) => events.length)
      return () => expect(members.flatMap(({ events }, i) => events.slice(from[i]).filter(({ type }) => type === 'leader'))).toEqual([])
    },
  }
  return rig
}

describe('old machines that return after a recovery', () => {
  it.each([1, 2])('join if they have no command of their own (%d of them)', { tags: ['slow'] }, async (count) => {
    const rig = await start()
    const { old, heirs } = await rig.recovered()
    await rig.restart(old.slice(0, count))
    await rig.expectServing([...old.slice(0, count), ...heirs], ['before', 'recovered'])
    expect(rig.warnings.join()).not.toContain('conflict')
  })

  it.each([0, 1])(
    'join a survivor without a leader, although they write at their start (%d commands since)',
    { tags: ['slow'] },
    async (count) => {
      const rig = await start()
      const { old, heirs } = await rig.recovered({ count })
      rig.crash(heirs.slice(1))
      await rig.cluster.until(() => heirs[0].group.leader === undefined, 'the loss of the leader')
      await rig.restart(old)
      const writes = Promise.all(old.map(({ group }) => outcome(group.execute('start', { timeout: '5m' }))))
      await rig.cluster.until(() => old.every(({ group }) => group.lineage === heirs[0].group.lineage), 'the move')
      await rig.cluster.restart(heirs[1])
      await rig.ready(rig.cluster.running)
      await rig.cluster.run(writes)
      expect((await rig.cluster.converged()).machine.lines.filter((line) => line !== 'start')).toHaveLength(3 + count)
      expect(rig.warnings.join()).not.toMatch(/conflict|discards/)
    },
  )

  /** The survivor has the last command, but has not learnt that it is committed. */
  async function recoverWithStaleCommit(rig, extra) {
    const { cluster } = rig
    await rig.found(3, 'before', 3)
    const leader = await cluster.leader()
    const [survivor, other] = cluster.members.filter((each) => each !== leader)
    await cluster.run(leader.group.execute('last'))
    cluster.cutPower(survivor)
    await rig.write(leader, 'extra', extra)
    await cluster.leave(leader)
    cluster.crash(other)
    await cluster.restart(survivor)
    const heirs = [survivor, await cluster.add(), await cluster.add()]
    await cluster.run(survivor.group.recover())
    await cluster.settled(heirs)
    return { old: [leader, other], heirs }
  }

  it("join although the survivor's commit index was stale", { tags: ['slow'] }, async () => {
    const rig = await start({ latency: 2, retention: { entries: 1 } })
    const { old, heirs } = await recoverWithStaleCommit(rig, 0)
    await rig.write(heirs[0], 'recovered')
    await rig.restart(old)
    await rig.expectServing([...old, ...heirs], ['before', 'last', 'recovered'])
  })

  it('take the members of a recovery that has had no command', { tags: ['slow'] }, async () => {
    const rig = await start({ latency: 2, retention: { entries: 1 } })
    const { old, heirs } = await recoverWithStaleCommit(rig, 2)
    rig.crash(heirs)
    await rig.restart(old)
    await rig.ready(old)
    await rig.restart(heirs)
    await rig.expectServing([...heirs, ...old], ['before', 'last', 'extra'])
  })

  it.each([1, 2])(
    'wait with commands that the survivor lacked, and the service can be rolled out (%d of them)',
    { tags: ['slow'] },
    async (count) => {
      const rig = await start()
      const { old, heirs } = await rig.recovered({ extra: 30 })
      const expectUndisturbed = rig.watch(heirs)
      await rig.restart(old.slice(0, count))
      await rig.expectWaiting(old.slice(0, count))
      expectUndisturbed()
      expect(old[0].group.status().missing).toContain('may never have been acknowledged')
      for (const member of heirs) {
        await rig.cluster.leave(member)
        await rig.cluster.restart(member)
        await rig.cluster.until(() => isReady(member), 'readiness', '10s')
      }
      await rig.expectServing(heirs, ['before', 'recovered'])
      rig.crash(heirs)
      await rig.restart(old.slice(count))
      await rig.expectServing(old, ['before', 'extra'])
    },
  )

  it('join when the operator has emptied them', { tags: ['slow'] }, async () => {
    const rig = await start()
    const { old, heirs } = await rig.recovered({ extra: 1 })
    await rig.restart(old)
    await rig.expectWaiting(old)
    rig.crash(old)
    await rig.restart(old, { wiped: true, existing: true })
    await rig.expectServing([...old, ...heirs], ['before', 'recovered'])
  })

  it(
    'wait, and so does a survivor with more commands and no leader, if they have written before they meet it',
    { tags: ['slow'] },
    async () => {
      const rig = await start()
      const { old, heirs } = await rig.recovered({ count: 30 })
      rig.crash(heirs)
      await rig.restart(old)
      await rig.ready(old)
      await rig.write(old[0], 'extra')
      await rig.restart(heirs.slice(0, 1))
      await rig.expectWaiting([...old, heirs[0]])
    },
  )

  it('do not stop a recovered side that has only just become ready', { tags: ['slow'] }, async () => {
    const rig = await start()
    const { old, heirs } = await rig.recovered({ extra: 30 })
    rig.crash(heirs)
    await rig.restart(heirs)
    await rig.cluster.until(() => heirs.some(isReady), 'readiness')
    await rig.restart(old)
    await rig.expectWaiting(old)
    await rig.expectServing(heirs, ['before', 'recovered'])
  })
})

it('after a partition with a recovery, the side that was given up stops serving, and keeps its data', { tags: ['slow'] }, async () => {
  const rig = await start()
  const [survivor, ...old] = await rig.found(3, 'before', 3)
  const heirs = [survivor, await rig.cluster.add()]
  await rig.cluster.converged()
  const heal = rig.cluster.partition(heirs)
  await rig.cluster.until(() => survivor.group.leader === undefined, 'the loss of the leader')
  await rig.cluster.run(survivor.group.recover())
  await rig.write(survivor, 'recovered')
  await rig.write(old[0], 'extra', 30)
  const expectUndisturbed = rig.watch(heirs)
  heal()
  await rig.expectWaiting(old)
  expectUndisturbed()
  expect(old.map(wordsOf)).toEqual(Array(2).fill(['before', 'extra']))
  await rig.expectServing(heirs, ['before', 'recovered'])
})

it('two recoveries that have given each other up both keep serving, and warn', async () => {
  const rig = await start({ quorum: 1 })
  const members = await rig.found(3, 'before', 3, { quorum: 1 })
  for (const member of members) rig.cluster.partition(member)
  const sides = members.slice(0, 2)
  for (const [i, member] of sides.entries()) {
    await rig.cluster.until(() => member.group.leader === undefined, 'the loss of the leader')
    await rig.cluster.run(member.group.recover())
    await rig.write(member, `side ${i}`, 1 + i)
  }
  rig.cluster.crash(members[2])
  rig.cluster.heal()
  await rig.cluster.until(() => rig.warnings.filter((line) => line.includes('is in conflict')).length === 2, 'the warnings')
  for (const [i, member] of sides.entries()) await rig.expectServing([member], ['before', `side ${i}`])
})

describe('beside a service', () => {
  it.each([1, 3])('%d directories of an abandoned recovery wait', { tags: ['slow'] }, async (count) => {
    const rig = await start()
    const { old, heirs } = await rig.recovered()
    rig.crash(heirs)
    await rig.restart(old)
    await rig.write(old[0], 'later', 30)
    const expectUndisturbed = rig.watch(old)
    await rig.restart(heirs.slice(0, count))
    await rig.expectWaiting(heirs.slice(0, count))
    expectUndisturbed()
    await rig.expectServing(old, ['before', 'later'])
  })

  it.each([
    [1, 5],
    [1, 60],
    [3, 60],
  ])(
    'an unrelated directory with replicas: %d and %d commands waits, also with an empty replica',
    { tags: ['slow'] },
    async (replicas, count) => {
      const rig = await start()
      const [stray] = await rig.stray(1, count)
      const serving = await rig.found(3, 'serving', 30)
      const expectUndisturbed = rig.watch(serving)
      await rig.cluster.restart(stray, { replicas })
      await rig.expectWaiting([stray])
      const added = await rig.cluster.add({ existing: true })
      for (const { endpoint } of serving) rig.cluster.world.shapePath(added.endpoint, endpoint, { latency: 50 })
      await rig.expectWaiting([stray])
      expectUndisturbed()
      await rig.expectServing(serving, ['serving'])
      expect(wordsOf(stray)).toEqual(['stray'])
    },
  )

  it('a wrong side that has started first and alone serves, and the right one waits with its data', { tags: ['slow'] }, async () => {
    const rig = await start()
    const right = await rig.found(3, 'right', 60)
    rig.crash(right)
    const wrong = await rig.found(1, 'wrong', 1)
    await rig.restart(right)
    await rig.expectWaiting(right)
    await rig.expectServing(wrong, ['wrong'])
    rig.crash(wrong)
    await rig.expectServing(right, ['right'])
  })
})

describe('a smaller stray with more commands does not stop a service', () => {
  async function meet(size, straySize, own) {
    const rig = await start({ replicas: undefined, consensus: {} })
    const strays = await rig.stray(straySize, 60, own)
    const service = await rig.found(size, 'serving', 30, own)
    const startStray = async () => {
      const heal = rig.cluster.partition(strays)
      await rig.restart(strays)
      await rig.ready(strays)
      heal()
      await rig.cluster.until(() => rig.warnings.join().includes('is in conflict'), 'the conflict')
    }
    return { rig, service, startStray }
  }

  const SIZES = [[3, 2, {}], [3, 2, { replicas: undefined }], ...sized([], [3, undefined]).map((replicas) => [5, 4, { replicas }])]

  it.for(SIZES)('of %d beside %d while a replica is away for minutes (%o)', { tags: ['slow'] }, async ([size, straySize, own]) => {
    const { rig, service, startStray } = await meet(size, straySize, own)
    await startStray()
    await rig.cluster.leave(service[0])
    await rig.cluster.pass('70s')
    await rig.expectServing(service.slice(1), ['serving'])
    await rig.restart([service[0]])
    await rig.expectServing(service, ['serving'])
  })

  it.for(SIZES)('of %d beside %d if it connects while a replica is cut off (%o)', { tags: ['slow'] }, async ([size, straySize, own]) => {
    const { rig, service, startStray } = await meet(size, straySize, own)
    rig.cluster.partition(service[0])
    await rig.cluster.pass('15s')
    await startStray()
    await rig.cluster.pass('70s')
    await rig.expectServing(service.slice(1), ['serving'])
  })
})

it('a stray stops beside a service with more commands, also just after it has replaced a replica', { tags: ['slow'] }, async () => {
  const rig = await start({ consensus: {} })
  const service = await rig.found(3, 'serving', 60)
  const heal = rig.cluster.partition(service)
  const [replaced, ...strays] = await rig.found(3, 'stray', 5)
  strays.push(await rig.cluster.add())
  await rig.ready(strays)
  await rig.cluster.leave(replaced)
  await rig.cluster.pass('10s')
  heal()
  await rig.expectWaiting(strays)
  await rig.expectServing(service, ['serving'])
})

describe('two volumes that return from older copies', () => {
  /** Returns the members after a full stop, with the current one last. `before` runs ahead of the later commands, and `after` behind. */
  async function restoreTwo(rig, count, { before, after, stopsCurrent = true } = {}) {
    const members = await rig.found(3, 'copied', 3)
    const copies = members.slice(0, 2).map(({ disk }) => ({ disk, copy: disk.copy() }))
    await before?.(members)
    await rig.write(members[0], 'later', count)
    await after?.(members)
    rig.crash(stopsCurrent ? members : members.slice(0, 2))
    for (const { disk, copy } of copies) {
      for (const path of disk.paths()) disk.put(path, undefined)
      for (const path of copy.paths()) disk.put(path, copy.read(path))
    }
    return members
  }

  it.each([1, 2, 3])('follow the current member if it starts with them (seed %d)', { tags: ['slow'] }, async (seed) => {
    const rig = await start({ seed })
    const members = await restoreTwo(rig, 40)
    await rig.restart(members)
    await rig.expectServing(members, ['copied', 'later'])
  })

  it('leave the current member its commands if it starts later, also across a restart', { tags: ['slow'] }, async () => {
    const rig = await start()
    const [a, b, current] = await restoreTwo(rig, 40)
    await rig.restart([a, b])
    await rig.cluster.leader([a, b])
    const reasons = []
    for (let starts = 0; starts < 2; starts++) {
      await rig.restart([current])
      await rig.expectWaiting([current])
      expect(wordsOf(current)).toEqual(['copied', 'later'])
      reasons.push(...reasonsOf(current, 'returned from older copies'))
    }
    expect(reasons).toContain('restored-volumes')

    rig.crash([a, b])
    await rig.restart([a, b], { wiped: true, existing: true })
    await rig.cluster.run(current.group.recover())
    await rig.expectServing([a, b, current], ['copied', 'later'])
    expect(a.machine.lines).toHaveLength(3 + 40 + 1)
  })

  async function restartAll(rig, members) {
    rig.crash(members)
    await rig.restart(members)
    await rig.ready(members)
  }

  /** Lets the restored members write, and then starts the current one. Returns the words of each member once a conflict is reported. */
  async function wordsInConflict(rig, [a, b, current], count) {
    await rig.restart([a, b])
    await rig.write(a, 'meanwhile', count)
    await rig.restart([current])
    await rig.cluster.until(() => rig.warnings.join().includes('is in conflict'), 'the conflict')
    await rig.cluster.pass('15s')
    return [a, b, current].map(wordsOf)
  }

  const BOTH_SIDES = [
    ['copied', 'meanwhile'],
    ['copied', 'meanwhile'],
    ['copied', 'later'],
  ]

  it('leave the current member the last commands of an idle group', { tags: ['slow'] }, async () => {
    const rig = await start({ retention: { entries: 4_096 }, consensus: {} })
    const members = await restoreTwo(rig, 1, { after: () => rig.cluster.pass(600) })
    expect(await wordsInConflict(rig, members, 5)).toEqual(BOTH_SIDES)
  })

  it('leave the current member its commands after they have repeated its term and pruned its index', { tags: ['slow'] }, async () => {
    const rig = await start()
    const members = await restoreTwo(rig, 20, { before: (all) => restartAll(rig, all) })
    expect(await wordsInConflict(rig, members, 200)).toEqual(BOTH_SIDES)
    await rig.expectWaiting(members.slice(2))
    expect(members.flatMap((member) => reasonsOf(member, 'have committed different entries'))).toContain('restored-volumes')
    expect(rig.warnings.join()).not.toMatch(/Other members .* older copies/)
  })

  // The current member has pruned their index, so no hash is compared. If it led, its snapshot would agree with their terms.
  it.each(sized([1, 2], [1, 2, 3, 4]))(
    'keep their commands of a repeated term beside a later log (seed %d)',
    { tags: ['slow'] },
    async (seed) => {
      const rig = await start({ seed })
      const restart = (all) => restartAll(rig, all)
      const members = await restoreTwo(rig, 100, { before: restart, after: (all) => restart(all).then(() => restart(all)) })
      expect(await wordsInConflict(rig, members, 5)).toEqual(BOTH_SIDES)
    },
  )

  it.each([1, 2])('keep them also if the later log has kept running (seed %d)', { tags: ['slow'] }, async (seed) => {
    const rig = await start({ seed })
    const restart = (all) => restartAll(rig, all)
    const after = (all) => restart(all).then(() => restart(all))
    const [a, b, current] = await restoreTwo(rig, 100, { before: restart, after, stopsCurrent: false })
    rig.cluster.partition(current)
    await rig.restart([a, b])
    await rig.write(a, 'meanwhile', 5)
    rig.cluster.heal()
    await rig.expectWaiting([current])
    expect([a, b, current].map(wordsOf)).toEqual(BOTH_SIDES)
  })
})

describe('all replicas restart', () => {
  it.each([
    [1, 5],
    [3, 5],
    [3, 60],
  ])('and become ready beside one directory of %d unrelated ones with %d commands', { tags: ['slow'] }, async (size, count) => {
    const rig = await start()
    const [stray] = await rig.stray(size, count)
    const serving = await rig.found(3, 'serving', 30)
    rig.crash(serving)
    await rig.cluster.restart(stray, { replicas: 3 })
    await rig.restart(serving)
    await rig.expectServing(serving, ['serving'])
    await rig.expectWaiting([stray])
  })

  it.each([
    ['observers', { preference: 'observer' }],
    ['learners', {}],
  ])('and become ready beside %s with old copies', { tags: ['slow'] }, async (_, own) => {
    const rig = await start()
    const earlier = await rig.found(3, 'stray', 60)
    const copies = [await rig.cluster.add(own), await rig.cluster.add(own), await rig.cluster.add({ ...own, storage: 'memory' })]
    await rig.cluster.converged()
    rig.crash([...earlier, ...copies.slice(0, 2)])
    rig.cluster.pause(copies[2])
    const serving = await rig.found(3, 'serving', 30)
    rig.crash(serving)
    rig.cluster.resume(copies[2])
    await rig.restart([...copies.slice(0, 2), ...serving])
    await rig.expectServing(serving, ['serving'])
    await rig.expectWaiting(copies)
  })

  it.each([0, 1])('and wait beside a conflicting majority, until side %d stops', { tags: ['slow'] }, async (stopped) => {
    const rig = await start()
    const sides = [(await rig.stray(3, 5)).slice(1), await rig.found(3, 'serving', 30)]
    rig.crash(sides[1])
    await rig.restart([sides[0][0], sides[1][0], sides[0][1], ...sides[1].slice(1)])
    await rig.expectWaiting(sides.flat())
    rig.crash(sides[stopped])
    await rig.expectServing(sides[1 - stopped], [stopped === 0 ? 'serving' : 'stray'])
  })

  it('and wait beside one directory of their own used recovery, until it stops', { tags: ['slow'] }, async () => {
    const rig = await start()
    const { old, heirs } = await rig.recovered({ extra: 30 })
    rig.crash(heirs)
    await rig.restart([heirs[1], ...old])
    await rig.expectWaiting([heirs[1], ...old])
    rig.crash(heirs)
    await rig.expectServing(old, ['before', 'extra'])
  })

  it.each([1, 2, 3])('no race picks one of two single directories (seed %d)', { tags: ['slow'] }, async (seed) => {
    const rig = await start({ seed })
    const both = [...(await rig.stray(1, 5)), ...(await rig.stray(1, 30))]
    await rig.cluster.add({ key: groupKey('a node through which they meet'), replicas: 1 })
    await Promise.all(both.map((member) => rig.cluster.restart(member)))
    await rig.expectWaiting(both)
  })
})

describe('a backup', () => {
  async function backupOf(rig, word) {
    const members = await rig.found(1, word, 3)
    const backup = await rig.cluster.run(members[0].group.backup())
    rig.crash(members)
    return backup
  }

  it.each([1, 3])('takes a lineage without commands (replicas: %d)', { tags: ['slow'] }, async (replicas) => {
    const rig = await start()
    const restored = await rig.found(1, '', 0, { restore: await backupOf(rig, 'saved') })
    rig.crash(restored)
    const empty = await rig.found(3, '', 0)
    await rig.restart(restored, { replicas })
    await rig.expectServing([...empty, ...restored], ['saved'])
  })

  it('is not dropped for a lineage with commands', { tags: ['slow'] }, async () => {
    const rig = await start()
    const restored = await rig.found(1, '', 0, { restore: await backupOf(rig, 'saved') })
    rig.crash(restored)
    const serving = await rig.found(3, 'serving', 30)
    await rig.restart(restored)
    await rig.expectWaiting(restored)
    expect(restored[0].group.status().missing).toContain('backup')
    await rig.expectServing(serving, ['serving'])
  })

  it('joins a lineage that has started from the same backup, also when its own log is pruned', { tags: ['slow'] }, async () => {
    const rig = await start({ retention: { entries: 1 } })
    const restore = await backupOf(rig, 'saved')
    const unused = await rig.found(3, '', 0, { restore })
    for (let i = 0; i < 9; i++) await rig.cluster.run(unused[0].group.transferLeadership(unused[i % 3].id))
    await rig.cluster.pass('2s')
    rig.crash(unused)
    const serving = await rig.found(3, 'serving', 3, { restore })
    await rig.restart(unused)
    await rig.expectServing([...unused, ...serving], ['saved', 'serving'])
  })
})

describe('voters that return with their keys and without their stores', () => {
  async function withoutTwoVolumes(options) {
    const rig = await start(options)
    const [stale, ...others] = await rig.found(3, 'before', 3)
    rig.cluster.crash(stale)
    await rig.write(others[0], 'later', 3)
    rig.crash(others)
    const volumes = others.map(({ disk }) => disk.paths().map((path) => [path, disk.read(path)]))
    await rig.cluster.restart(stale)
    await rig.restart(others, { wiped: true, existing: true })
    await rig.cluster.pass('20s')
    expect(rig.cluster.members.map(({ group }) => group.status().missing)).toEqual(
      Array(3).fill(expect.stringContaining('without their data')),
    )
    return { rig, stale, others, volumes }
  }

  it.each([{}, { resubmit: true }, { quorum: 1 }])('are awaited until their volumes are back (%o)', { tags: ['slow'] }, async (options) => {
    const { rig, stale, others, volumes } = await withoutTwoVolumes(options)
    rig.crash(others)
    for (const [i, { disk }] of others.entries()) {
      for (const path of disk.paths()) disk.put(path, undefined)
      for (const [path, bytes] of volumes[i]) disk.put(path, bytes)
    }
    await rig.restart(others)
    await rig.expectServing([stale, ...others], ['before', 'later'])
  })

  it('are replaced by recover()', { tags: ['slow'] }, async () => {
    const { rig, stale, others } = await withoutTwoVolumes()
    await rig.cluster.run(others[0].group.recover())
    await rig.expectServing([stale, ...others], ['before'])
  })

  it('are replaced by themselves as one of two', async () => {
    const rig = await start()
    const members = await rig.found(2, 'before', 3)
    await rig.cluster.restart(members[0], { wiped: true })
    await rig.expectServing(members, ['before'])
  })
})
