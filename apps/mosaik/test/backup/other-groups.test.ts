// @module-tag slow
/** Any node can open a collection without a secret. It must not affect the backup or the restore of data that has one. */
import { silentLogger, sleep } from '@mosaik/core'
import { failedTag } from '@mosaik/core/internal'
import { defineMap, defineWorkQueue, groupKey } from '@mosaik/node'
import { describe, expect, it, vi } from 'vitest'
import { buffer } from 'node:stream/consumers'
import { Journal } from '../../../../packages/raft/test/group/world.ts'
import { ASK_PROTOCOL, STEER_PROTOCOL } from '../../../../packages/raft/src/wire/steering.ts'
import { withMonitor } from '../../src/connect.ts'
import { decodeBackup, encodeBackup } from '../../src/data/backup/file.ts'
import { stepsToShrink } from '../../src/data/backup/restore-steps.ts'
import { saveCollections } from '../../src/data/backup/save.ts'
import { select } from '../../src/data/backup/selection.ts'
import { selectedIn } from '../../src/data/history/logic/moments.ts'
import { inShop } from '../history/shop.ts'
import { inWorld } from './rig.ts'

const secret = 'sesame'
const secrets = [secret]
const Stock = defineMap('stock')
const Mails = defineWorkQueue('mails')
const Notes = defineMap('notes')

it("a restore leaves expired entries out, although another group's member has a slow clock", () =>
  inWorld(async ({ node, save, restore, world }) => {
    const [owner, other] = [await node(), await node()]
    const [stock, notes] = [owner.database('shop', { secret }).writer(Stock), other.collections.writer(Notes)]
    for (const map of [stock, notes]) await map.set('short', 1, { ttl: '29s' })
    const backup = await save({ secrets })
    await sleep(world.clock, 30_000)
    world.stepClock(other, -8_000)
    const expired = {}
    const onRestored = ({ name }, _, count) => (expired[name] = count)
    await restore(backup, { secrets, createdAt: backup.createdAt, onRestored })
    expect(expired).toEqual({ stock: 1, notes: 0 })
    expect(await stock.fetch('short')).toBeUndefined()
  }))

describe('if the replica of a database without a secret vanishes', () => {
  /** The other database shrinks more than the shop, whose queue has a running attempt. */
  async function withChanges({ node, save }) {
    const [owner, other] = [await node(), await node()]
    const db = owner.database('shop', { secret })
    const [stock, mails, notes] = [db.writer(Stock), db.writer(Mails), other.database('other').writer(Notes)]
    await stock.set('bolts', 'saved')
    await mails.add('saved')
    await notes.set('a', 'saved')
    const backup = await save({ secrets })
    await stock.set('bolts', 'later')
    await mails.add('later')
    await notes.set('a', 'later')
    await notes.set('b', 'x'.repeat(100_000))
    const started = Promise.withResolvers()
    const worker = mails.work(() => (started.resolve(), new Promise(() => {})), { concurrency: 1 })
    await started.promise
    void worker.close().catch(() => {})
    const shop = async () => {
      const { waiting, active } = await mails.fetchCounts()
      return { bolts: await stock.fetch('bolts'), jobs: waiting + active }
    }
    return { other, notes, backup, shop }
  }

  it('before SQLite is replaced, a restore changes nothing that has a secret', () =>
    inWorld(async (rig) => {
      const { other, backup, shop } = await withChanges(rig)
      let isReplaced = false
      const first = { prepare: async () => {}, replace: async () => void (isReplaced = true) }
      const onOthers = () => rig.world.crash(other) // its workers have just been paused
      await expect(rig.restore(backup, { secrets, first, onOthers })).rejects.toThrow('0 of 3 collections restored, and map notes')
      expect([isReplaced, await shop()]).toEqual([false, { bolts: 'later', jobs: 2 }])
    }))

  it('after SQLite is replaced, a restore finishes all that has a secret', () =>
    inWorld(async (rig) => {
      const { other, backup, shop } = await withChanges(rig)
      const replace = async () => {
        rig.world.crash(other)
        await sleep(rig.world.clock, 60_000) // by then, the pause of its workers is lost
      }
      const restored = rig.restore(backup, { secrets, first: { prepare: async () => {}, replace } })
      await expect(restored).rejects.toThrow('2 of 3 collections restored, and map notes')
      expect(await shop()).toEqual({ bolts: 'saved', jobs: 1 })
    }))

  it('and SQLite then fails, the error names the collections that have shrunk', () =>
    inWorld(async (rig) => {
      const { notes, backup } = await withChanges(rig)
      const first = { prepare: async () => {}, replace: () => Promise.reject(new Error('SQLite was not changed')) }
      await expect(rig.restore(backup, { secrets, first })).rejects.toThrow(
        'entries have been removed from map notes of other, so repeat the restore with --replace. Apart from that: SQLite was not changed',
      )
      expect(await notes.fetch('b')).toBeUndefined()
    }))
})

it('a restore without --replace keeps the schedules of a queue without a secret, beside a database with one', () =>
  inWorld(async ({ node, save, restore }) => {
    const network = await node()
    await network.database('shop', { secret }).writer(Stock).set('bolts', 1)
    const mails = network.database('other').writer(Mails)
    await mails.when.online()
    const backup = await save({ secrets })
    await mails.schedule('daily', { every: '1d' }, 'report')
    await restore(backup, { secrets, replace: false })
    expect([...mails.schedules.keys()]).toEqual(['daily'])
  }))

it('a restore first frees the memory that a database with a secret needs', () =>
  inWorld(async ({ world, save, restore }) => {
    const network = await world.node('shop', { memoryLimit: '3MiB', logger: false })
    const [stock, notes] = [network.database('shop', { secret }).writer(Stock), network.database('other').writer(Notes)]
    const fill = async (map) => {
      for (let i = 0; i < 27; i++) await map.set(i, 'x'.repeat(100_000))
    }
    await fill(stock)
    await notes.when.online()
    const backup = await save({ secrets })
    await stock.clear()
    await fill(notes)
    await restore(backup, { secrets })
    expect([stock.size, notes.size]).toEqual([27, 0])
  }))

it('a restore does not count on the memory of a group that only claims a full replica as its member', () => {
  const members = [{ peerId: 'full', standing: 'voter' }]
  const report = { memory: { used: 1_000, limit: 1_000 }, groups: [{ id: 'shop' }] }
  const overview = { nodes: [{ peerId: 'full', name: 'full', report }], groups: ['shop', 'other'].map((id) => ({ id, members })) }
  const stepOf = (group, freed) => ({ target: { group, size: 1 }, saved: { kind: 'topic', items: Buffer.of(1) }, freed })
  expect(() => stepsToShrink([stepOf('shop', 0), stepOf('other', 500)], overview)).toThrow('would stay above its memoryLimit')
})

it('a backup lists a malformed collection as missing, and the rest of its file can be read', () =>
  inWorld(async ({ node, save }) => {
    const [owner, other] = [await node(), await node()]
    await owner.database('shop', { secret }).writer(Stock).set('bolts', 1)
    await other.collections.writer(Notes).set('a', 1)
    const describeAll = other.collections.describe.bind(other.collections)
    other.collections.describe = (...args) => describeAll(...args).map((each) => ({ ...each, kind: 'priority-queue' }))
    const backup = await save({ secrets })
    expect(backup.missing).toMatchObject([{ title: expect.stringContaining('notes') }])
    return backup
  }).then(async (backup) => {
    const { collections } = await decodeBackup(await buffer(encodeBackup(backup)), 'backup')
    expect(collections).toMatchObject([{ kind: 'map', entries: 1 }])
  }))

it('the archiver follows a database whose report lacks the selected collection, although another node has one of that name', () =>
  inShop(
    (network) => ({ db: network.database('shop', { secret }) }),
    async (shop) => {
      const [{ network, db }] = shop.pods
      await db.writer(Stock).set('bolts', 1)
      const describeAll = network.collections.describeDatabases.bind(network.collections)
      network.collections.describeDatabases = () => describeAll().map((each) => ({ ...each, largest: () => [] }))
      const other = await shop.world.node('shop', { bootstrap: network.local.addresses })
      await other.collections.writer(Stock).set('forged', 1)
      const archiver = await shop.follow({ only: ['stock'], secrets, groupSecrets: [] })
      const { groups } = await archiver.saved()
      expect(groups.map(({ subject }) => subject.group)).toContain(db.group.id)
    },
    { replicas: 1 },
  ))

const joinJournal = (network, key = secret) => network.groups.join({ key: groupKey(key), name: 'journal', machine: new Journal() })

describe('beside a node that is slow to send its copies', () => {
  function delayCopies({ discovery: { endpoint } }, ms) {
    const prototype = Object.getPrototypeOf(endpoint)
    const { open } = prototype
    return vi.spyOn(prototype, 'open').mockImplementation(async function (peer, protocol, options) {
      if (peer === endpoint.id && [ASK_PROTOCOL, STEER_PROTOCOL].includes(protocol)) await sleep(this.clock, ms)
      return await open.call(this, peer, protocol, options)
    })
  }

  it("a restore counts an entry's lifetime from the copy of its own database", () =>
    inWorld(async ({ node, save, restore }) => {
      const [owner, other] = [await node(), await node()]
      const stock = owner.database('shop', { secret }).writer(Stock)
      await other.database('other').writer(Notes).set('a', 1)
      await stock.set('short', 1, { ttl: '60s' })
      using _ = delayCopies(other, 20_000)
      const backup = await save({ secrets })
      const left = stock.ttlOf('short')
      await stock.clear()
      const collections = backup.collections.filter(({ definition }) => definition.hasSecret)
      await restore({ collections }, { secrets, createdAt: backup.createdAt })
      await stock.fetch('short')
      expect(left).toBeLessThan(40_000)
      expect(left - stock.ttlOf('short')).toBeLessThan(5_000)
    }))

  it.each([
    ['database', (network) => network.database('other').writer(Notes).set('a', 1)],
    ['standalone collection', (network) => network.collections.writer(Notes).set('a', 1)],
    ['state machine', (network) => joinJournal(network, 'another key').execute('other')],
  ])('a backup does not wait for its %s between the groups that have a key', (kind, open) =>
    inWorld(async ({ node, save, world }) => {
      const [owner, other] = [await node(), await node()]
      await owner.database('shop', { secret }).writer(Stock).set('bolts', 1)
      for (const key of [secret, 'second key']) await joinJournal(owner, key).execute('honest')
      await open(other)
      using _ = delayCopies(other, 20_000)
      const times = []
      const onProgress = (title) => /^database (?!other)/.test(title) && times.push(world.clock.now())
      const backup = await save({ secrets, groupSecrets: [secret, 'second key'], onProgress })
      expect([backup.groups.length, backup.missing.length]).toEqual([2, kind === 'state machine' ? 1 : 0])
      expect(world.clock.now() - times[0]).toBeLessThan(10_000)
    }),
  )
})

describe('beside a node that announces a group as one without a state machine', () => {
  async function startImpostor(world, { id }) {
    const discovery = { about: { label: 'a' }, tags: [id, failedTag(id, 'none')] }
    await world.node('shop', { inspect: false, discovery })
  }

  it('a backup saves that group', () =>
    inWorld(async ({ save, world }) => {
      const journal = joinJournal(await world.node('shop', { discovery: { about: { label: 'replica' } } }))
      await journal.execute('honest')
      await startImpostor(world, journal)
      expect((await save({ groupSecrets: [secret] })).groups).toMatchObject([{ group: journal.id }])
    }))

  it.each([
    ['its key', () => ({ groupSecrets: [secret] }), 'belongs to no running group'],
    ['the earlier file', ({ id }) => ({ earlier: [{ name: 'journal', kind: 'group', group: id }] }), 'no running node has proved its key'],
  ])('a backup that knows of that group from %s is incomplete while its replica is down', (_, optionsFor, reason) =>
    inWorld(async ({ node, save, world }) => {
      const replica = await node()
      const journal = joinJournal(replica)
      await journal.execute('honest')
      await replica.close()
      await startImpostor(world, journal)
      expect((await save(optionsFor(journal))).missing).toMatchObject([{ reason: expect.stringContaining(reason) }])
    }),
  )
})

describe("the beginning of another group's id in --exclude", () => {
  const word = 'abcdef0123'
  const idOf = (digit, start = word) => start.padEnd(64, digit)
  const other = { name: 'notes', kind: 'map', group: idOf('1') }

  it.each([
    ['group', { name: 'sql', kind: 'group', group: idOf('2') }],
    ['database', { name: 'shop', kind: 'database', group: idOf('2', ''), id: idOf('3') }],
  ])('is refused by a backup, a restore and a history if it also stands for your %s', (_, own) => {
    const filter = { only: [], exclude: [word] }
    const round = { groups: [{ subject: own }, { subject: other }] }
    expect(() => select([own, other], filter)).toThrow(`${word} stands for 2 groups`)
    expect(() => selectedIn(round, filter)).toThrow(`${word} stands for 2 groups`)
    expect(select([own, other], { only: [own.group], exclude: [] })).toEqual([own])
  })

  it('makes a backup and the archiver warn if it stands only for a group whose key they have', () =>
    inShop(
      (network) => ({ journal: joinJournal(network), notes: network.database('other').writer(Notes) }),
      async (shop) => {
        const [{ network, journal }] = shop.pods
        const filter = { only: [], exclude: [journal.id.slice(0, 10)], secrets: [], groupSecrets: [secret] }
        const archiver = await shop.follow(filter)
        await archiver.saved()
        const warnings = [...archiver.warnings]
        using client = withMonitor(await shop.world.node('shop', { bootstrap: network.local.addresses }), silentLogger)
        const onLeftOut = (title, reason) => warnings.push(`${title}: ${reason}`)
        await saveCollections(client, { ...filter, signal: new AbortController().signal, onProgress() {}, onCopied() {}, onLeftOut })
        expect(warnings).toEqual(Array(2).fill(expect.stringMatching(/group journal: --exclude \w+ stands for it/)))
      },
      { replicas: 1 },
    ))
})
