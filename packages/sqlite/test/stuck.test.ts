import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { format } from 'node:util'
import { secretKey } from '@mosaik/core'
import { fileLog, groupKey } from '@mosaik/raft'
import { expect, it, onTestFinished } from 'vitest'
import { withGroupVariables } from '../../runtime/src/environment.ts'
import { simWorld } from '../../node/src/testing/index.ts'
import { sqliteMachine } from '../src/index.ts'

/** Nodes whose process ends at the command `stuck` and at its migration, unless it `isStrong`. */
function fleet() {
  const world = simWorld({ seed: 1 })
  onTestFinished(() => world[Symbol.asyncDispose]())
  const logged = []
  const members = {}
  const note = (...words) => logged.push(format(...words))
  const pass = (ms) => new Promise((resolve) => world.clock.after(ms, resolve))
  let bootstrap

  async function startOne(name, { entry, isStrong = false, migrates = false }) {
    members[name]?.kill()
    bootstrap ??= await world.node('test')
    const disk = world.disk(name).mount()
    const { realDirectory } = disk
    let trace
    disk.realDirectory = (path, onKilled) => {
      const real = realDirectory(path, onKilled)
      if (path === '/store') trace = `${real}/applying`
      return real
    }
    const network = await world.node('test', {
      logger: { debug() {}, info() {}, warn: note, error: note },
      bootstrap: [bootstrap.local.addresses[0]],
      secretKey: secretKey(name),
      ...withGroupVariables({ groups: { storage: () => fileLog('/store', { disk }) } }, { MOSAIK_REJECT_ENTRY: entry }),
    })
    const member = {
      network,
      kill() {
        member.kill = () => {}
        world.crash(network)
        world.disk(name).cutPower()
        if (member.left !== undefined) writeFileSync(trace, member.left)
      },
    }
    const getStuck = () => {
      if (isStrong) return
      member.left = existsSync(trace) ? readFileSync(trace, 'latin1') : ''
      throw new Error('the heap is exhausted')
    }
    const migration = () => {
      queueMicrotask(() => member.kill()) // before it can log a verdict
      getStuck()
    }
    const machine = sqliteMachine({
      name: 'test',
      setup: (db) => db.exec('CREATE TABLE t (v)'),
      migrations: migrates ? [migration] : [],
      apply: (db, value) => db.exec(`INSERT INTO t VALUES ('${value}')`),
      query: (db) => db.prepare('SELECT v FROM t', { returnArrays: true }).all().flat(),
    })
    const { apply, checkpoint } = machine
    machine.apply = (value, context) => (value === 'stuck' && getStuck()) || apply(value, context)
    machine.checkpoint = (saved) => (member.left === undefined ? checkpoint(saved) : getStuck())
    member.group = network.groups.join({ key: groupKey('test'), machine, replicas: 3 })
    members[name] = member
  }

  return {
    members,
    logged,
    pass,
    run: (work) => world.run(work, { within: '1h' }),
    async start(names, options = {}, ms = 15_000) {
      for (const name of names) await startOne(name, options)
      await pass(ms)
    },
    killAll: () => Object.values(members).forEach((member) => member.kill()),
    named: () => /MOSAIK_REJECT_ENTRY=([\w-]+)/.exec(logged.join())[1],
    async expectRows(names, rows) {
      for (const name of names) expect((await members[name].group.query(null)).result).toEqual(rows)
      expect(logged.join()).not.toContain('differs')
    },
  }
}

async function getAllStuck({ start, members, pass, named, killAll }) {
  await start('abc')
  const { group } = members.a
  await group.execute('before')
  for (const commands of [['beside', 'stuck'], ['behind']]) group.executeMany(commands).catch(() => {})
  await pass(1_000)
  expect(Object.values(members).map(({ left }) => left?.trim())).toContain('') // ordinary commands are not traced
  await start('abc')
  await start('abc')
  killAll()
  return named()
}

it('members name a stuck entry, wait for each other, and reject all of it for good', { tags: ['slow'] }, async () => {
  const rig = fleet()
  await rig.run(async () => {
    const entry = await getAllStuck(rig)
    await rig.start('ab', { entry })
    expect(rig.members.a.network.isReady).toBe(false)
    expect(rig.members.a.group.status().missing).toContain(`once ${rig.members.c.network.discovery.endpoint.id} have answered`)
    await rig.start('c', { entry }, 0)
    while (rig.logged.filter((line) => line.includes('may have been acknowledged')).length < 3) await rig.pass(1)
    await rig.start('abc')
    await rig.expectRows('abc', ['before', 'behind'])
  })
})

it('an empty replacement stands in for a lost voter', { tags: ['slow'] }, async () => {
  const rig = fleet()
  await rig.run(async () => {
    await rig.start('abd', { entry: await getAllStuck(rig) }, 120_000)
    await rig.expectRows('abd', ['before', 'behind'])
  })
})

it('members fetch the checkpoint that has applied the entry, also if its member starts last', { tags: ['slow'] }, async () => {
  const rig = fleet()
  await rig.run(async () => {
    await rig.start('a', {}, 0)
    await rig.start('bc', { isStrong: true })
    await rig.members.b.group.execute('stuck')
    await rig.pass(10_000)
    await rig.start('a')
    await rig.start('a')
    rig.killAll()
    await rig.start('a', { entry: rig.named() })
    await rig.start('bc', { entry: rig.named() })
    await rig.expectRows('abc', ['stuck'])
    expect(rig.logged.join()).toContain('fetches that state instead')
    expect(rig.logged.join()).not.toContain('rejects the whole entry')
  })
})

it('a stuck migration is named at the first start, and can be rejected', { tags: ['slow'] }, async () => {
  const rig = fleet()
  await rig.run(async () => {
    await rig.start('abc')
    await rig.members.a.group.execute('before')
    await rig.start('abc', { migrates: true })
    await rig.members.a.group.execute('later')
    await rig.pass(5_000)
    rig.members.a.group.upgrade().catch(() => {})
    while (Object.values(rig.members).every(({ left }) => left === undefined)) await rig.pass(100)
    await rig.start('abc', { migrates: true }, 100)
    rig.killAll()
    await rig.start('abc', { entry: rig.named(), migrates: true })
    await rig.expectRows('abc', ['before', 'later'])
    expect(rig.members.a.group.status().rulesVersion).toBe(0)
  })
})

it('a malformed name is refused', async () => {
  const rig = fleet()
  await expect(rig.run(() => rig.start('a', { entry: '17' }))).rejects.toThrow('MOSAIK_REJECT_ENTRY) is "17"')
})
