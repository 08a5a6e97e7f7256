import { format } from 'node:util'
import { gzipSync } from 'node:zlib'
import { beforeAll, expect, it } from 'vitest'
import { sized } from '../../../../tools/test/time.ts'
import { fileLog, groupKey } from '../../src/index.ts'
import { simGroup } from '../../src/testing/index.ts'
import { Items } from '../testing/machines.ts'

function machine() {
  let lines = []
  return {
    name: 'lines',
    rulesVersion: 2,
    apply: (text, { rulesVersion }) => lines.push(`${text}${rulesVersion}`),
    query: () => lines.join(' '),
    snapshot: () => [...lines],
    install: (state) => void (lines = state),
  }
}

const NEW = { machine, key: groupKey('another key'), members: 0, seed: 2 }
let restore: Uint8Array
let savedIndex: number

beforeAll(async () => {
  await using cluster = await simGroup({ machine: () => ({ ...machine(), rulesVersion: 1 }), seed: 1 })
  const leader = await cluster.settled()
  const { group } = await cluster.add({ machine, preference: 'observer' })
  await cluster.run(leader.group.upgrade())
  savedIndex = (await cluster.run(leader.group.execute('a'))).index
  restore = await cluster.run(group.backup())
})

function logging() {
  const warnings = []
  return { warnings, endpoint: { logger: { debug() {}, info() {}, error() {}, warn: (...words) => warnings.push(format(...words)) } } }
}

it.each([
  ['durable', [0, 1, 2]],
  ['durable', [0]],
  ['durable', [1]],
  ['memory', [2]],
])('a new group (%s) has the state and the rules of a backup that the members %j are given', { tags: ['slow'] }, async (storage, given) => {
  await using cluster = await simGroup({ ...NEW, storage, replicas: 3, retention: { entries: 8 } })
  for (const i of [0, 1, 2]) await cluster.add(given.includes(i) ? { restore: i === 0 ? gzipSync(restore) : restore } : {})
  const first = await cluster.run(Promise.all(cluster.members.map(({ group }) => group.execute('b'))))
  expect(first.map(({ reply }) => reply).toSorted((a, b) => a - b)).toEqual([2, 3, 4])
  expect(first[0].index).toBeGreaterThan(savedIndex)
  const { group } = await cluster.add()
  for (let i = 0; i < 30; i++) await cluster.run(group.execute('b'))
  expect((await cluster.converged()).machine.query()).toBe(`a1${' b1'.repeat(33)}`)
  expect(cluster.members.flatMap(({ events }) => events).filter(({ type }) => type === 'diverged' || type === 'superseded')).toEqual([])
})

it('a restart with the option still set keeps later writes, and says nothing', { tags: ['slow'] }, async () => {
  await using cluster = await simGroup({ ...NEW, storage: 'durable', replicas: 3, members: 3, restore })
  await cluster.run(cluster.members[0].group.execute('b'))
  const { warnings, endpoint } = logging()
  for (const member of cluster.members) cluster.crash(member)
  for (const member of cluster.members) await cluster.restart(member)
  await cluster.add({ endpoint })
  await cluster.pass('3s')
  expect((await cluster.converged()).machine.query()).toBe('a1 b1')
  expect(warnings).toEqual([])
})

it('a group that exists keeps its state, with a warning', async () => {
  await using cluster = await simGroup({ ...NEW, members: 1 })
  const { group, groups } = await cluster.settled()
  await cluster.run(group.execute('b'))
  const { warnings, endpoint } = logging()
  await cluster.add({ restore, endpoint })
  await cluster.pass('3s')
  expect((await cluster.converged()).machine.query()).toBe('bundefined')
  expect(warnings).toEqual([expect.stringContaining('restore is ignored')])
  expect(() => groups.join({ key: NEW.key, consensus: 'fast', machine: machine(), restore })).toThrow('pass restore to the first join')
})

it.each([true, false])('a restored lineage merges with one that began apart (from the backup: %s)', async (isRestored) => {
  await using cluster = await simGroup({ ...NEW, resubmit: true, quorum: 1 })
  const [one, other] = [await cluster.add({ restore }), await cluster.add(isRestored ? { restore } : {})]
  const heal = cluster.partition(other)
  await cluster.run(Promise.all([one.group.execute('b'), other.group.executeMany(['c', 'd', 'e'])]))
  expect(one.group.lineage).not.toBe(other.group.lineage)
  heal()
  await cluster.until(() => one.machine.snapshot().length >= 5, 'the merge')
  expect((await cluster.converged()).machine.snapshot().toSorted()).toEqual(['a1', 'b1', 'c1', 'd1', 'e1'])
})

const MOMENTS = Array.from({ length: sized(6, 60) }, (_, i) => i * sized(4, 1))

it.each(MOMENTS)(
  'the restore survives a crash of any member, %i ms after the founder has installed the backup',
  { tags: ['slow'] },
  async (ms) => {
    for (const victim of ['founder', 'other']) {
      const installed = Promise.withResolvers()
      const watched = (own = machine()) => ({ ...own, install: (state) => installed.resolve(own.install(state)) })
      await using cluster = await simGroup({ ...NEW, machine: watched, seed: ms, storage: 'durable', replicas: 3, restore })
      for (let i = 0; i < 3; i++) await cluster.add()
      await cluster.run(installed.promise)
      const member = cluster.members.find((each) => (each.machine.query() === 'a1') === (victim === 'founder'))
      await cluster.pass(ms)
      cluster.crash(member)
      await cluster.pass('2s')
      await cluster.restart(member)
      await cluster.run(member.group.execute('b'))
      expect((await cluster.converged()).machine.query()).toBe('a1 b1')
    }
  },
)

it('a founder that has stored the backup, but not its lineage, restarts without that state', async () => {
  await using cluster = await simGroup(NEW)
  const disk = cluster.world.disk('founder')
  const storage = () => fileLog('/log', { disk: disk.mount() })
  const [hanging, saved] = [storage(), Promise.withResolvers()]
  const save = hanging.saveSnapshot.bind(hanging)
  hanging.saveSnapshot = (...args) => new Promise(() => saved.resolve(save(...args)))
  const founder = await cluster.add({ restore, storage: () => hanging })
  await cluster.run(saved.promise)
  expect(founder.group.status().missing).toContain('installing the backup')
  cluster.crash(founder)
  disk.killAll()
  await cluster.restart(founder, { restore: undefined, storage })
  expect((await cluster.run(founder.group.query())).result).toBe('')
})

it.each([0, 700])('a keyed machine is restored with its %i items', async (count) => {
  await using old = await simGroup({ machine: () => new Items(), members: 1, seed: 3 })
  const saved = await old.settled()
  await old.run(Promise.all(Array.from({ length: count }, (_, i) => saved.group.execute({ put: `key ${i}`, value: BigInt(i) }))))
  await using cluster = await simGroup({ ...NEW, machine: () => new Items(), members: 3, restore: await old.run(saved.group.backup()) })
  const source = (await cluster.converged()).machine.source()
  expect(source.count).toBe(count)
  expect([...source.items()]).toEqual([...saved.machine.source().items()])
})

it.each([
  ['await readFile', () => ({ restore: 'market.backup' })],
  ['is empty', () => ({ restore: Buffer.of() })],
  ['was not written by', () => ({ restore: Buffer.from('REDIS0011') })],
  ['its checksum does not match', () => ({ restore: restore.with(-34, 0) })],
  ['truncated or corrupt', () => ({ restore: gzipSync(restore).subarray(0, -9) })],
  ['use a newer mosaik', () => ({ restore: Buffer.from('mosaik-backup 5\n') })],
  ["no state machine 'other', only 'lines'", () => ({ restore, machine: () => ({ ...machine(), name: 'other' }) })],
  ['has rulesVersion 1, but', () => ({ restore, machine: () => ({ ...machine(), rulesVersion: 0 }) })],
  ['with install()', () => ({ restore, machine: () => Object.assign(new Items(), { name: 'lines', rulesVersion: 1 }) })],
])('join refuses a file: %s', async (says, options) => {
  await using cluster = await simGroup(NEW)
  await expect(cluster.add(options())).rejects.toThrow(says)
})

it.each([
  ['an unrelated group', false, 'a1'],
  ['the group that has made the backup', true, 'bundefined'],
])('a restored group meets %s, which has more commands', async (_, isSource, last) => {
  await using cluster = await simGroup({ ...NEW, storage: 'durable', members: 1, quorum: 1, retention: { entries: 8 } })
  const busy = await cluster.settled()
  await cluster.run(busy.group.execute('first'))
  const own = await cluster.run(busy.group.backup())
  for (let i = 0; i < 60; i++) await cluster.run(busy.group.execute('b'))
  cluster.crash(busy)
  const restored = await cluster.add({ restore: isSource ? own : restore })
  await cluster.settled()
  await cluster.restart(restored)
  await cluster.restart(busy)
  expect((await cluster.converged()).machine.query().split(' ').at(-1)).toBe(last)
})
