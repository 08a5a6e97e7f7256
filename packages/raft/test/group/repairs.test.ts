/** The moments of a repair that the simulator's seeds rarely meet. */
import { format } from 'node:util'
import { expect, it, onTestFinished } from 'vitest'
import { createGroups } from '../../src/groups.ts'
import { fileLog, groupKey } from '../../src/index.ts'
import { simGroup } from '../../src/testing/index.ts'

const damage = () => Object.assign(new Error('a page is malformed'), { code: 'EBADMSG' })

/** A list of lines in `file`. While `file.damage` is set, that method fails, until a received state has been saved. */
function journal(file, more) {
  let lines = []
  let isOfFile = true
  const meets = (method) => isOfFile && file.damage === method
  return {
    name: 'journal',
    apply(line, context) {
      if (meets('apply') && line !== 'elsewhere') throw damage()
      file.onApply?.(line)
      file.contexts.push(context)
      return lines.push(line)
    },
    query() {
      this.queryFailure = meets('query') ? damage() : undefined
      if (this.queryFailure !== undefined) throw this.queryFailure
      return [...lines]
    },
    recover(_, isDamaged) {
      if (file.damage === 'recover' && !isDamaged) throw damage()
      isOfFile = !isDamaged
      lines = isOfFile ? [...(file.saved?.lines ?? [])] : []
      return isOfFile ? file.saved?.note : undefined
    },
    checkpoint(note) {
      file.beforeCheckpoint?.(lines)
      if (!isOfFile) file.damage = undefined
      isOfFile = true
      file.saved = { lines: [...lines], note }
      file.onCheckpoint?.()
    },
    source() {
      const items = [[Uint8Array.of(0), Buffer.from(JSON.stringify(file.saved.lines))]]
      file.views++
      return { items: (from) => (from === undefined || from[0] === 0 ? items : []), close() {} }
    },
    receiver() {
      let received = []
      return {
        add: ([item]) => void (received = item === undefined ? received : JSON.parse(Buffer.from(item[1]).toString())),
        commit() {
          lines = received
          isOfFile = false
          file.installs++
        },
      }
    },
    verifyFiles: (what) => (what === 'received' ? file.check?.() : file.damage && !file.isStale && Promise.reject(damage())),
    ...more,
  }
}

async function start({ members = 3, more, ...options } = {}) {
  const logged = []
  const note = (...words) => void logged.push(format(...words))
  const endpoint = { logger: { debug() {}, info() {}, warn: note, error: note } }
  const common = { members: 0, seed: 1, storage: 'durable', replicas: members, endpoint, ...options }
  const cluster = await simGroup({ machine: () => journal({}), ...common })
  onTestFinished(() => cluster[Symbol.asyncDispose]())
  const add = async (own) => {
    const file = { views: 0, installs: 0, contexts: [] }
    return Object.assign(await cluster.add({ machine: () => journal(file, more), ...own }), { file })
  }
  for (let i = 0; i < members; i++) await add()
  const leader = await cluster.settled()
  const write = async (member, count) => {
    for (let i = 0; i < count; i++) await cluster.run(member.group.execute(`line ${i}`))
    await cluster.pass('3s')
  }
  await write(leader, 3)
  return { cluster, leader, followers: cluster.members.filter((each) => each !== leader), add, write, logged }
}

/** Makes a member notice damage in a query, and holds the check of the first state that it fetches. Returns what ends that check. */
async function holdRepair(cluster, { file, group }) {
  const check = Promise.withResolvers()
  file.damage = 'query'
  file.check = () => {
    file.check = undefined
    return check.promise
  }
  await expect(group.query(null, { consistency: 'weak' })).rejects.toThrow('malformed')
  await cluster.until(() => file.check === undefined, 'the check')
  return check.resolve
}

it('a member keeps the log behind the checkpoint that it is fetching', { tags: ['slow'] }, async () => {
  const { cluster, leader, followers, write } = await start({ retention: { entries: 2 } })
  const [member] = followers
  const pass = await holdRepair(cluster, member)
  for (let i = 0; i < 3; i++) await write(leader, 10)
  pass()
  await cluster.pass('5s')
  expect([member.failure, member.file.installs, member.groups.unready()]).toEqual([undefined, 1, []])
  expect((await cluster.run(member.group.query(null))).result).toHaveLength(33)
})

it('a member installs no checkpoint whose fetch has been cancelled during its check', { tags: ['slow'] }, async () => {
  const { cluster, leader, followers, write } = await start({ retention: { entries: 2 } })
  const [member, other] = followers
  const pass = await holdRepair(cluster, member)
  const heal = cluster.partition(member)
  for (let i = 0; i < 3; i++) await write(leader, 10)
  await cluster.restart(other)
  heal()
  await cluster.until(() => member.file.installs === 1 && member.groups.unready().length === 0, 'the catch-up')
  pass()
  await cluster.pass('5s')
  expect([member.failure, member.file.installs, member.file.saved.lines.length]).toEqual([undefined, 1, 33])
})

it('a member installs no checkpoint of a lineage that it has left during the check', async () => {
  const { cluster, leader, followers } = await start({ quorum: 1 })
  const [member] = followers
  const pass = await holdRepair(cluster, member)
  for (const other of cluster.members) if (other !== member) cluster.crash(other)
  await cluster.run(member.group.recover())
  expect(member.group.lineage).not.toBe(leader.group.lineage)
  pass()
  await cluster.pass('5s')
  expect(member.file.installs).toBe(0)
})

it('a member that knows of its damage sends its state to nobody', { tags: ['slow'] }, async () => {
  const { cluster, leader, add } = await start({ members: 1, retention: { entries: 2 } })
  for (let i = 0; i < 20; i++) await cluster.run(leader.group.execute('line'))
  await cluster.pass('5s')
  leader.file.damage = 'query'
  await expect(leader.group.query(null, { consistency: 'weak' })).rejects.toThrow('malformed')
  const late = await add()
  await cluster.pass('30s')
  expect([leader.file.views, late.file.installs]).toEqual([0, 0])
})

it('the only voter stops at damage that shows at its start, and does not give up its state', async () => {
  const { cluster, leader, write } = await start({ members: 1, retention: { entries: 2 } })
  await write(leader, 20)
  leader.file.damage = 'recover'
  await cluster.restart(leader)
  await cluster.pass('5s')
  expect(leader.failure?.message).toContain('malformed')
  expect(leader.file.saved.lines).toHaveLength(23)
})

it.each([1, 3])(
  'a command that meets damage on all of %d members fails its call, also after a restart',
  { tags: ['slow'] },
  async (members) => {
    const { cluster, leader } = await start({ members })
    for (const { file } of cluster.members) Object.assign(file, { damage: 'apply', isStale: true })
    const failed = { code: 'ERR_HANDLER_FAILED', message: expect.stringContaining('repair the state') }
    await expect(cluster.run(leader.group.execute('here'))).rejects.toMatchObject(failed)
    for (const member of cluster.members) await cluster.restart(member)
    expect((await cluster.run(leader.group.execute('elsewhere'))).reply).toBe(4)
    await cluster.until(() => cluster.members.every(({ groups }) => groups.unready().length === 0), 'readiness')
  },
)

it('the only voter does not reject an acknowledged command that meets damage in a replay', { tags: ['slow'] }, async () => {
  const { cluster, leader } = await start({ members: 1 })
  await cluster.run(leader.group.execute('acknowledged'))
  cluster.crash(leader)
  leader.file.damage = 'apply'
  await cluster.restart(leader)
  await cluster.pass('1m')
  expect(leader.groups.unready()[0].reason).toContain('may have been acknowledged')
  leader.file.damage = undefined
  await cluster.restart(leader)
  expect((await cluster.run(leader.group.query(undefined))).result.at(-1)).toBe('acknowledged')
})

it('two members that meet damage wait for the whole one, also while it is away and they lead', { tags: ['slow'] }, async () => {
  const { cluster, leader, followers } = await start()
  for (const { file } of followers) Object.assign(file, { damage: 'apply', isStale: true })
  await cluster.run(leader.group.execute('acknowledged'))
  cluster.crash(leader)
  await cluster.pass('1m')
  expect(followers[0].groups.unready()[0].reason).toContain(`${leader.id} have met the damage too`)
  await cluster.restart(leader)
  for (const { group } of followers) expect((await cluster.run(group.execute('next'))).reply).toBeGreaterThan(4)
  expect(followers.map(({ file }) => file.installs)).toEqual([1, 1])
})

/** Returns a group with three replicas, of which only the leader is left as a voter. */
async function shrunk() {
  const started = await start({ quorum: 1, resubmit: true })
  const { cluster, leader, followers } = started
  for (const follower of followers) await cluster.run(cluster.leave(follower))
  await cluster.pass('3s')
  expect(leader.group.status().members).toHaveLength(1)
  return started
}

it('a damaged member fails no command that a replica applies when it returns', { tags: ['slow'] }, async () => {
  const { cluster, leader, followers } = await shrunk()
  leader.file.damage = 'apply'
  const call = leader.group.execute('waits', { timeout: '1m' }).catch((error) => error)
  await cluster.pass('3s')
  expect(leader.groups.unready()[0].reason).toContain('all 3 replicas have met the damage too')
  for (const follower of followers) await cluster.restart(follower)
  expect(await cluster.run(call)).toMatchObject({ reply: 4 })
})

it('a command that meets a malformed state in a whole file fails without the replicas that have left', { tags: ['slow'] }, async () => {
  const { cluster, leader } = await shrunk()
  Object.assign(leader.file, { damage: 'apply', isStale: true })
  await expect(cluster.run(leader.group.execute('here'))).rejects.toMatchObject({ code: 'ERR_HANDLER_FAILED' })
})

it('MOSAIK_REJECT_ENTRY needs no replica that has left', { tags: ['slow'] }, async () => {
  const { cluster, leader } = await shrunk()
  const { file } = leader
  file.damage = 'apply'
  leader.group.execute('rejected').catch(() => {})
  await cluster.pass('3s')
  const [, reject] = /the entry ([\w-]+) meets damage/.exec(leader.groups.unready()[0].reason)
  await cluster.run(leader.groups.close())
  const groups = createGroups(leader.discovery, { reject })
  const storage = fileLog('/log', { disk: leader.disk.mount() })
  const options = { storage, replicas: 3, quorum: 1, resubmit: true, consensus: 'fast' }
  const group = groups.join({ key: groupKey('simulated group'), machine: journal(file), ...options })
  expect((await cluster.run(group.execute('elsewhere'))).reply).toBe(4)
  await cluster.run(groups.close())
})

it('members that wait at an entry for a voter of another lineage report their conflict with it', { tags: ['slow'] }, async () => {
  const { cluster, leader, followers, write } = await start({ quorum: 1 })
  const [loner, other] = followers
  const heal = cluster.partition(loner)
  for (const { file } of [leader, other]) Object.assign(file, { damage: 'apply', isStale: true })
  leader.group.execute('held').catch(() => {})
  await cluster.pass('3s')
  await cluster.run(loner.group.recover())
  await write(loner, 3)
  heal()
  await cluster.pass('10s')
  const both = /is in conflict.*To choose.*meets damage in its state/
  for (const { group, groups } of [leader, other]) {
    expect(group.status().missing).toMatch(both)
    expect(groups.unready()[0].reason).toMatch(both)
  }
})

it('a query that meets damage in a file that passes its check fails alone', { tags: ['slow'] }, async () => {
  const { cluster, leader, followers, logged } = await start()
  const [{ file, group, groups }] = followers
  Object.assign(file, { damage: 'query', isStale: true })
  await expect(group.query(null, { consistency: 'weak' })).rejects.toThrow('malformed')
  await cluster.run(leader.group.execute('next'))
  await cluster.pass('10s')
  expect([file.installs, groups.unready(), logged.filter((line) => line.includes('repair the state')).length]).toEqual([0, [], 1])
})

it.each([
  ['a command', 'onApply'],
  ['the checkpoint after it', 'beforeCheckpoint'],
])('an error that recurs at %s names the entry, and the variable takes a list', async (_, hook) => {
  const grown = new Map()
  const { cluster, leader, logged } = await start({ members: 1 })
  const { file, machine } = leader
  Object.defineProperty(machine, 'pageUse', { get: () => ({ grown: grown.size * 2 ** 20, reusable: 0 }) })
  const fail = (lines) => {
    if (lines.includes('huge')) throw Object.assign(new Error('no space left'), { code: 'ENOSPC' })
  }
  file.onApply = (line) => (line === 'huge' ? grown.set(grown.size) : undefined)
  file[hook] = fail
  for (const line of ['small', 'huge', 'small']) leader.group.execute(line).catch(() => {})
  const advice = () => logged.find((line) => line.includes('MOSAIK_REJECT_ENTRY='))
  await cluster.until(() => logged.join().includes('the store has failed'), 'the failure')
  expect(advice()).toBeUndefined()
  await cluster.until(() => advice() !== undefined, 'the advice')
  expect(advice()).toMatch(/First free up space.*MOSAIK_REJECT_ENTRY=.*may have been acknowledged/)

  await cluster.run(leader.groups.close())
  const groups = createGroups(leader.discovery, { reject: `${'ab'.repeat(32)}-1-1, ${/ENTRY=([\w-]+)/.exec(advice())[1]}` })
  const storage = fileLog('/log', { disk: leader.disk.mount() })
  const group = groups.join({ key: groupKey('simulated group'), machine: journal(file), storage, replicas: 1, consensus: 'fast' })
  expect((await cluster.run(group.query(null))).result.slice(3)).toEqual(['small', 'small'])
  await cluster.run(groups.close())
})

it('a member whose outdated state leaves no room for a transfer says which store to move away', { tags: ['slow'] }, async () => {
  let free = 2 ** 40
  const storage = ({ disk }) => fileLog('/log', { disk: { ...disk.mount(), space: async () => ({ device: 'one', size: 2 ** 41, free }) } })
  const { cluster, leader, add, write, logged } = await start({ retention: { entries: 2 }, more: { bytes: 2 ** 38 } })
  const member = await add({ storage })
  await write(leader, 3)
  cluster.crash(member)
  await write(leader, 30)
  free = 2 ** 37
  await cluster.restart(member)
  await cluster.until(() => logged.some((line) => line.includes('stop this one and move /log off the volume')), 'the advice')
  expect(member.file.saved.lines).toHaveLength(6)
})

it(
  'a leader that has lost its state appends no command, because it does not know that the command needs a time',
  { tags: ['slow'] },
  async () => {
    const { cluster, leader, followers, write } = await start({ more: { usesTime: true }, retention: { entries: 2 } })
    await write(leader, 20)
    const [damaged, whole] = followers
    damaged.file.damage = 'recover'
    damaged.file.check = () => new Promise(() => {})
    await cluster.restart(damaged)
    await cluster.until(() => damaged.group.leader !== undefined, 'the bond')
    await cluster.pass('1s')
    await cluster.run(leader.group.transferLeadership(damaged.id))
    const began = damaged.endpoint.clock.now()
    await cluster.run(whole.group.execute('late'))
    expect(whole.file.contexts.at(-1).now).toBeGreaterThanOrEqual(Math.floor(began))
  },
)

it('members that are killed while they set their state aside still know that their lineage has ended', { tags: ['slow'] }, async () => {
  // Only with resubmit does a machine on disk leave a lineage that has commands of its own.
  const { cluster, followers, write } = await start({ members: 5, quorum: 1, resubmit: true })
  const losers = followers.slice(0, 2)
  const heal = cluster.partition(losers)
  await cluster.pass('10s')
  await cluster.run(losers[0].group.recover())
  const leader = await cluster.settled(losers)
  await write(leader, 3)
  for (const member of losers) {
    member.file.onCheckpoint = () => {
      if (member.group.leader !== undefined) return
      member.file.onCheckpoint = undefined
      cluster.crash(member)
      throw new Error('the process is dead')
    }
  }
  heal()
  while (leader.group.status().missing === undefined) await cluster.run(leader.group.execute('lost').catch(() => {}))
  await cluster.until(() => losers.every(({ state }) => state === 'gone'), 'the merge')

  cluster.partition(losers)
  for (const member of losers) await cluster.restart(member)
  await cluster.leader(losers)
  expect(leader.group.status().missing).toContain('has ended in a merge')
})

it('a recovery whose only copy is damaged gives way to the whole members when they return', { tags: ['slow'] }, async () => {
  const { cluster, leader, followers, add, write, logged } = await start({ retention: { entries: 2 } })
  await write(leader, 20)
  for (const member of cluster.members) cluster.crash(member)
  await cluster.restart(leader)
  leader.file.damage = 'query'
  await cluster.pass('1s')
  await expect(leader.group.query(null, { consistency: 'weak' })).rejects.toThrow('malformed')
  await add()
  await add()
  await cluster.run(leader.group.recover())
  await cluster.pass('5s')
  expect(logged.join()).toContain('state is damaged')
  for (const member of followers) await cluster.restart(member)
  await cluster.until(() => cluster.running.every(({ groups }) => groups.unready().length === 0), 'readiness')
  expect((await cluster.run(leader.group.query(null))).result).toHaveLength(23)
})

it('MOSAIK_REJECT_ENTRY leaves the entry with the same term and index in another group', async () => {
  const { cluster, leader } = await start({ members: 1 })
  const { term, index } = leader.group.position.value
  await cluster.run(leader.groups.close())
  const groups = createGroups(leader.discovery, { reject: `${'ab'.repeat(32)}-1-${index}` })
  const storage = fileLog('/other', { disk: cluster.world.disk('other').mount() })
  const file = { contexts: [] }
  const group = groups.join({ key: groupKey('other'), machine: journal(file), storage, replicas: 1 })
  while (file.contexts.length <= index) await cluster.run(group.execute('line'))
  expect(file.contexts).toContainEqual(expect.objectContaining({ term, index }))
  await cluster.run(groups.close())
})
