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
      if (meets('apply')) throw damage()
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
    verifyFiles: (what) => (what === 'received' ? file.check?.() : undefined),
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

it('a member keeps the log behind the checkpoint that it is fetching', async () => {
  const { cluster, leader, followers, write } = await start({ retention: { entries: 2 } })
  const [member] = followers
  const pass = await holdRepair(cluster, member)
  for (let i = 0; i < 3; i++) await write(leader, 10)
  pass()
  await cluster.pass('5s')
  expect([member.failure, member.file.installs, member.groups.unready()]).toEqual([undefined, 1, []])
  expect((await cluster.run(member.group.query(null))).result).toHaveLength(33)
})

it('a member installs no checkpoint whose fetch has been cancelled during its check', async () => {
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

it('a member that knows of its damage sends its state to nobody', async () => {
  const { cluster, leader, add } = await start({ members: 1, retention: { entries: 2 } })
  for (let i = 0; i < 20; i++) await cluster.run(leader.group.execute('line'))
  await cluster.pass('5s')
  leader.file.damage = 'query'
  await expect(leader.group.query(null, { consistency: 'weak' })).rejects.toThrow('malformed')
  const late = await add()
  await cluster.pass('30s')
  expect([leader.file.views, late.file.installs]).toEqual([0, 0])
})

it.each(['recover', 'apply'])('the only voter stops at damage in %s(), and does not give up its state', async (method) => {
  const { cluster, leader, write } = await start({ members: 1, retention: { entries: 2 } })
  await write(leader, 20)
  leader.file.damage = method
  if (method === 'recover') await cluster.restart(leader)
  else leader.group.execute('next').catch(() => {})
  await cluster.pass('5s')
  expect(leader.failure?.message).toContain('malformed')
  expect(leader.file.saved.lines).toHaveLength(23)
})

it('a leader that has lost its state appends no command, because it does not know that the command needs a time', async () => {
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
})

it('members that are killed while they set their state aside still know that their lineage has ended', async () => {
  const { cluster, leader, followers, write } = await start({ quorum: 1 })
  const [winner, other] = followers
  const losers = [leader, other]
  const heal = cluster.partition(winner)
  await cluster.pass('10s')
  await cluster.run(winner.group.recover())
  await write(winner, 3)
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

  cluster.partition(winner)
  for (const member of losers) await cluster.restart(member)
  await cluster.leader(losers)
  expect(leader.group.status().missing).toContain('has ended in a merge')
})

it('a recovery whose only copy is damaged gives way to the whole members when they return', async () => {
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
