// @module-tag slow
import { format } from 'node:util'
import { CloseReasons, createLink, silentLogger, sleep } from '@mosaik/core'
import { databaseKeyOf, groupKeyOf, readKeyOfStore, storeIdOf } from '@mosaik/collections/internal'
import { defineMap, defineTopic, defineWorkQueue, groupKey, readKeyOf } from '@mosaik/node'
import { simWorld } from '@mosaik/node/testing'
import { readGroupState } from '@mosaik/raft'
import { describe, expect, it, vi } from 'vitest'
import { INSPECT_PROTOCOL } from '../../../../packages/inspect/src/wire/protocol.ts'
import { Journal } from '../../../../packages/raft/test/group/world.ts'
import { KEY_PROOF_PROTOCOL } from '../../../../packages/raft/src/wire/key-proof.ts'
import { FollowedGroup } from '../../src/data/history/driver/followed-group.ts'
import { inShop } from '../history/shop.ts'
import { createScene } from '../commands/scene.ts'
import { failProofs, hideReports, pose, withDefinitions } from '../impostor.ts'
import { inWorld } from './rig.ts'

const secret = 'sesame'
const Stock = defineMap('stock')
const IGNORED = /^impostor \(12D3\w+\) has not proved that it has the full key of the group/

/** Each writes `honest`, and returns the texts of its full key and its read key. */
const LAYOUTS = {
  'a database': async (network) => {
    await network.database('shop', { secret }).writer(Stock).set('a', 'honest')
    return readKeyOf('shop', secret)
  },
  'a standalone collection': async (network) => {
    await network.collections.writer(defineMap('stock', undefined, { secret })).set('a', 'honest')
    return readKeyOfStore(storeIdOf('stock', undefined), secret)
  },
  'a state machine': async (network) => {
    await network.groups.join({ key: groupKey(secret), name: 'journal', machine: new Journal() }).execute('honest')
    return readKeyOf(groupKey(secret))
  },
}
const keyFor = (layout, text) => (layout === 'a state machine' ? { groupSecrets: [text] } : { secrets: [text] })
const textsOf = ({ collections, groups = [] }) =>
  [...collections, ...groups].map(({ items }) => /honest|forged/.exec(Buffer.from(items))[0])

const fullKeyOf = (layout) =>
  ({
    'a database': databaseKeyOf('shop', secret),
    'a standalone collection': groupKeyOf(storeIdOf('stock', undefined), secret),
    'a state machine': groupKey(secret),
  })[layout]
const withoutSecret = withDefinitions({ hasSecret: false })

describe('a backup', () => {
  it.each(Object.keys(LAYOUTS))('of %s skips nodes that pose as replicas, with the full key and with the read key', (layout) =>
    inWorld(async ({ node, save, warnings }) => {
      const replica = await node()
      const readKey = await LAYOUTS[layout](replica)
      const asked = []
      for (const proof of ['copied', 'silent', 'unsupported'])
        asked.push(await pose(await node(), { replica: replica.local.id, readKey: groupKey(readKey), proof }))
      for (const text of [secret, readKey]) {
        const backup = await save(keyFor(layout, text))
        expect([textsOf(backup), backup.missing]).toEqual([['honest'], []])
      }
      expect(asked.flat().filter((action) => action !== 'use')).toEqual([])
      expect(warnings).toEqual(Array(3).fill(expect.stringMatching(IGNORED)))
    }),
  )

  it('ignores a node that says that the database has no secret, or has other collections', () =>
    inWorld(async ({ node, save }) => {
      const replica = await node()
      const readKey = groupKey(await LAYOUTS['a database'](replica))
      const asStandalone = (report) => ({ ...withoutSecret(report), collections: withoutSecret(report).databases[0].collections })
      await pose(await node(), { replica: replica.local.id, readKey, forge: asStandalone })
      const backup = await save({ secrets: [secret] })
      expect([textsOf(backup), backup.collections[0].definition.hasSecret, backup.missing]).toEqual([['honest'], true, []])
    }))

  it.each(Object.keys(LAYOUTS))('of %s fails if only an impostor has reported it', (layout) =>
    inWorld(async ({ node, save }) => {
      const replica = await node()
      const readKey = groupKey(await LAYOUTS[layout](replica))
      await pose(await node(), { replica: replica.local.id, readKey })
      hideReports(replica)
      const backup = await save(keyFor(layout, secret))
      expect([textsOf(backup), backup.missing]).toMatchObject([[], [{ reason: expect.stringContaining('its answer is ignored') }]])
    }),
  )

  it.each(Object.keys(LAYOUTS))('of %s fails if no node proved the key when the reports were read', (layout) =>
    inWorld(async ({ node, save }) => {
      const replica = await node()
      await LAYOUTS[layout](replica)
      failProofs(replica, fullKeyOf(layout))
      const backup = await save(keyFor(layout, secret))
      expect([textsOf(backup), backup.missing]).toMatchObject([[], [{ reason: expect.stringContaining('the reports may be false') }]])
    }),
  )

  it('believes no node if the holder of another of its keys poses as a replica', () =>
    inWorld(async ({ node, save, warnings }) => {
      const [replica, other] = [await node(), await node()]
      await LAYOUTS['a state machine'](replica)
      await pose(other, { replica: replica.local.id, readKey: groupKey(readKeyOf(groupKey(secret))), proof: groupKey('other') })
      expect(textsOf(await save({ groupSecrets: [secret, 'other'] }))).toEqual([])
      expect(warnings).toContainEqual(expect.stringContaining('have proved different keys'))
    }))

  it('does not take a node that admits every key for the group of a key that fits nothing', () =>
    inWorld(async ({ node, save }) => {
      const replica = await node()
      const readKey = groupKey(await LAYOUTS['a state machine'](replica))
      await pose(await node(), { replica: replica.local.id, readKey, refusal: { code: 30_422, name: 'CannotLead' } })
      await (await node()).collections.writer(Stock).set('a', 'honest')
      hideReports(replica)
      const { missing } = await save({ groupSecrets: [secret, 'down'], exclude: ['journal'] })
      expect(missing.map(({ title }) => title)).toEqual(['key 1 of --group-secret', 'key 2 of --group-secret'])
    }))
})

it('readGroupState and a client with a read key refuse a peer that has only the read key', () =>
  inWorld(async ({ node, world }) => {
    const [replica, impostor, reader] = [await node(), await node(), await node()]
    const text = await LAYOUTS['a database'](replica)
    await pose(impostor, { replica: replica.local.id, readKey: groupKey(text) })
    const asking = { member: impostor.local.id, group: replica.groups.describe()[0].id, key: fullKeyOf('a database') }
    await expect(readGroupState(reader.discovery.endpoint, asking)).rejects.toMatchObject({ code: 'ERR_NOT_SERVED' })
    world.partition([reader], [replica])
    const stock = reader.database('shop', { secret: text, client: true }).reader(Stock, { copy: false })
    await expect(stock.fetch('a')).rejects.toThrow(`${impostor.local.id}: InvalidProof`)
  }))

it('a restore refuses the file that a node has supplied without the secret while the replicas were down', () =>
  inWorld(async ({ node, save, restore }) => {
    const replica = await node()
    await LAYOUTS['a database'](replica)
    const { collections, ...backup } = await save({ secrets: [secret] })
    const forged = collections.map((each) => ({ ...each, definition: { ...each.definition, hasSecret: false } }))
    await expect(restore({ ...backup, collections: forged }, { secrets: [secret] })).rejects.toThrow('posed as a replica')
  }))

describe('an archiver', () => {
  const open = (network) => ({ stock: network.database('shop', { secret }).writer(Stock) })
  const readKey = readKeyOf('shop', secret)
  const reading = { secrets: [readKey], groupSecrets: [] }
  const inOneShop = (story) => inShop(open, story, { replicas: 1 })
  const startImpostor = async ({ world, pods: [{ network }] }, more = {}) => {
    const impostor = await world.node('shop', { bootstrap: [...network.local.addresses] })
    return await pose(impostor, { replica: network.local.id, readKey: groupKey(readKey), ...more })
  }
  const valuesIn = async (shop) => (await shop.stateAt('latest')).entries('stock').map(({ value }) => value)
  const failed = (text) => (round) => round.groups.some(({ problem }) => problem?.includes(text))
  /** It has the key that the database would have without a secret. */
  const asOpen = { forge: withoutSecret, proof: databaseKeyOf('shop', undefined) }

  it('follows the replica, and not a node that poses as one', () =>
    inOneShop(async (shop) => {
      await shop.pods[0].stock.set('a', 'honest')
      const asked = await startImpostor(shop)
      const archiver = await shop.follow(reading)
      await archiver.saved()
      await shop.pods[0].stock.set('b', 'honest')
      await archiver.saved()
      expect([await valuesIn(shop), asked, archiver.warnings]).toEqual([['honest', 'honest'], [], [expect.stringMatching(IGNORED)]])
    }))

  it.each([
    ['with its secret', {}],
    ['without a secret', asOpen],
  ])('continues no log from an impostor that alone reports the database %s after a restart', (_, more) =>
    inOneShop(async (shop) => {
      const [{ stock, network }] = shop.pods
      await stock.set('a', 'honest')
      const first = await shop.follow(reading)
      await first.saved().then(first.stop)
      await startImpostor(shop, more)
      hideReports(network)
      await stock.set('b', 'honest')
      await (await shop.follow(reading)).round(failed('its answer is ignored'))
      expect(await valuesIn(shop)).toEqual(['honest'])
    }),
  )

  it.each(['runs', 'restarts'])('takes a new base once it learns of the secret while it %s', (when) =>
    inOneShop(async (shop) => {
      const [{ stock, network }] = shop.pods
      await stock.set('a', 'honest')
      await startImpostor(shop, asOpen)
      hideReports(network)
      let archiver = await shop.follow(reading)
      await archiver.round(({ groups: [first] }) => first.problem === undefined)
      if (when === 'restarts') await archiver.stop()
      await shop.restart(shop.pods[0], { bootstrap: [...archiver.network.local.addresses] })
      await shop.pods[0].network.ready()
      if (when === 'restarts') archiver = await shop.follow(reading)
      await archiver.round(({ groups: [{ subject, problem }] }) => subject.definition?.hasSecret && problem === undefined)
      expect(await valuesIn(shop)).toEqual(['honest'])
    }),
  )

  it("drops an impostor's list of open collections, although the copy of its group takes long to end", () =>
    inOneShop(async (shop) => {
      const { network } = shop.pods[0]
      const { id } = network.database('shop', { secret }).group
      network.database('shop', { secret }).writer(defineMap('earlier'))
      await startImpostor(shop, asOpen)
      hideReports(network)
      const archiver = await shop.follow(reading)
      const namesIn = ({ opened }) => (opened?.[id] ?? []).map(({ name }) => name)
      await archiver.round((round) => namesIn(round).includes('earlier'))
      const dispose = FollowedGroup.prototype[Symbol.asyncDispose]
      using _ = vi.spyOn(FollowedGroup.prototype, Symbol.asyncDispose).mockImplementationOnce(function () {
        return dispose.call(this).then(() => shop.wait(120_000))
      })
      await shop.restart(shop.pods[0], { bootstrap: [...archiver.network.local.addresses] })
      expect(namesIn(await archiver.round(({ groups: [{ subject }] }) => subject.definition?.hasSecret))).not.toContain('earlier')
    }))

  it('takes no base under a description that no proof backs', () =>
    inOneShop(async (shop) => {
      await shop.pods[0].stock.set('a', 'honest')
      failProofs(shop.pods[0].network, fullKeyOf('a database'))
      const archiver = await shop.follow(reading)
      await archiver.round(failed('no node that reports it has proved'))
      await archiver.saved()
    }))
})

describe('a command that writes', () => {
  const [News, Mails] = [defineTopic('news'), defineWorkQueue('mails')]
  const asEmpty = (report) => {
    const [database] = report.databases
    const collections = database.collections.map(({ kind, definition, ...each }) => {
      const options = kind === 'topic' ? { retention: { entries: 0 } } : { attempts: 1 }
      return { ...each, kind, size: 0, definition: { ...definition, options } }
    })
    return { ...report, databases: [{ ...database, collections }] }
  }
  const FORGERIES = {
    'a replica': asEmpty,
    'a client': (report) => {
      const [{ name, group, collections }] = asEmpty(report).databases
      return { ...report, groups: [], groupList: [], databases: [], clientOf: [{ name, group, collections }] }
    },
    'a replica of another database': (report) => {
      const [database] = asEmpty(report).databases
      return { ...report, groups: [], groupList: [], databases: [{ ...database, id: '1'.repeat(64), group: '1'.repeat(64) }] }
    },
  }

  async function inService(test): Promise<void> {
    await using world = simWorld({ seed: 1, lan: true })
    const warnings = []
    const logger = { ...silentLogger, warn: (...words) => void warnings.push(format(...words)) }
    const scene = createScene((name, discovery) => world.node(name, { discovery }))
    const mosaik = (line) => scene.mosaik(`${line} --collection-secret ${secret}`, { logger })
    await world.run(
      async () => {
        const replica = await scene.node('replica')
        const db = replica.database('shop', { secret })
        await db.writer(News).append('first')
        await db.writer(Mails).add('first')
        await test({ world, node: scene.node, mosaik, warnings, replica, db })
      },
      { within: '5m' },
    )
  }
  /** Adds a job with the command, and returns the number of attempts that it gets. */
  async function attemptsOf(mosaik, db): Promise<number> {
    const [{ id }] = await mosaik('jobs mails add failing')
    let attempts = 0
    await using _worker = db.writer(Mails).work(({ data }) => {
      if (data === 'failing') throw new Error(`attempt ${++attempts}`)
    })
    await expect(db.writer(Mails).result(id)).rejects.toThrow()
    return attempts
  }

  it.each(Object.keys(FORGERIES))('applies no option from a node without a key that reports as %s', (role) =>
    inService(async ({ node, mosaik, warnings, replica, db }) => {
      await pose(await node('impostor'), { replica: replica.local.id, forge: FORGERIES[role] })
      await mosaik('topic news append second')
      expect([db.writer(News).end - db.writer(News).start, await attemptsOf(mosaik, db)]).toEqual([2, 3])
      expect(warnings).toEqual([expect.stringMatching(IGNORED)])
    }),
  )

  it('applies the options of a client with the full key, and not those of one with a read key', () =>
    inService(async ({ node, mosaik, warnings, db }) => {
      const open = async (label, text, attempts) => {
        const client = (await node(label)).database('shop', { secret: text, client: true })
        await client.writer(defineWorkQueue('mails', undefined, { attempts }), { copy: false }).fetchCounts()
      }
      await open('reader', readKeyOf('shop', secret), 1)
      expect(await attemptsOf(mosaik, db)).toBe(3)
      await open('web', secret, 2)
      await open('twin', readKeyOf('shop', secret), 2)
      expect(await attemptsOf(mosaik, db)).toBe(2)
      expect(warnings).toEqual([expect.stringMatching(/^reader /)])
    }))

  it.each([
    ['is too busy to report', INSPECT_PROTOCOL, (link) => link.abort(CloseReasons.TooManyRequests)],
    ['sends no report', INSPECT_PROTOCOL, () => {}],
    ['is too busy to prove its key', KEY_PROOF_PROTOCOL, (link) => link.abort(CloseReasons.TooManyRequests)],
    ['sends no proof', KEY_PROOF_PROTOCOL, () => {}],
  ])('writes nothing with default options while a client %s', (_, protocol, answer) =>
    inService(async ({ node, mosaik, db }) => {
      const web = await node('web')
      await web
        .database('shop', { secret, client: true })
        .writer(defineWorkQueue('mails', undefined, { attempts: 1 }), { copy: false })
        .fetchCounts()
      await db.writer(defineTopic('empty')).when.online()
      const { endpoint } = web.discovery
      endpoint.unhandle(protocol)
      endpoint.handle(protocol, (stream) => answer(createLink(stream, { clock: endpoint.clock, firstMessageMs: 0 })))
      for (const line of ['jobs mails add second', 'topic empty append first'])
        await expect(mosaik(line)).rejects.toThrow('nothing was written, since web has not answered')
      await mosaik('topic news append second') // it has its retention already
      expect([(await db.writer(Mails).fetchCounts()).waiting, db.writer(News).end]).toEqual([1, 2])
    }),
  )

  it.each(['crash', 'vanish'])("adds a job 15 s after a client's %s", (end) =>
    inService(async ({ world, node, mosaik, db }) => {
      const web = await node('web')
      await web.database('shop', { secret, client: true }).writer(Mails, { copy: false }).fetchCounts()
      world[end](web)
      await sleep(world.clock, 15_000)
      await mosaik('jobs mails add second')
      expect((await db.writer(Mails).fetchCounts()).waiting).toBe(2)
    }),
  )

  it('writes nothing if only an impostor has reported the database', () =>
    inService(async ({ node, mosaik, replica, db }) => {
      await pose(await node('impostor'), { replica: replica.local.id, forge: asEmpty })
      hideReports(replica)
      await expect(mosaik('topic news append second')).rejects.toThrow('the reports may be false')
      expect(db.writer(News).end - db.writer(News).start).toBe(1)
    }))

  it('shows the true leader, and sends a request for the group to it', () =>
    inService(async ({ node, mosaik, replica }) => {
      const asked = await pose(await node('impostor'), { replica: replica.local.id, readKey: groupKey(readKeyOf('shop', secret)) })
      expect([(await mosaik('group shop upgrade'))[0].leader, asked]).toEqual([replica.local.id, []])
    }))
})
