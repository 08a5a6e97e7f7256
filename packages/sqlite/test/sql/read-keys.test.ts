import { readFileSync } from 'node:fs'
import { cbor } from '@mosaik/core'
import { defineMap, groupKey, readKeyOf } from '@mosaik/node'
import { expect, it } from 'vitest'
import { DatabaseMachine } from '../../../collections/src/database/machine/machine.ts'
import { addressText } from '../../../collections/src/database/machine/slots.ts'
import { CLIENT_PROTOCOL, type Request } from '../../../raft/src/link/wire.ts'
import { ASK_PROTOCOL, DECLARE_PROTOCOL, STEER_PROTOCOL, type SteerRequest } from '../../../raft/src/wire/steering.ts'
import { hello, openWith, sendRequest, type Target } from '../../../raft/test/group/raw-client.ts'
import { openSql } from '../../src/index.ts'
import type { SqlQuery } from '../../src/sql/wire/messages.ts'
import { encodeCommand, encodeQuery } from '../../src/sql/wire/tuples.ts'
import { codeOf, column, key, type Pod, withPods } from './pods.ts'

const readKey = groupKey(readKeyOf(key))
const Stock = defineMap<string, number>('stock')
const session = 'ab'.repeat(16)
const writer = { client: 'reader', number: 1 }
const statements = [{ sql: 'DELETE FROM t', args: [], now: 0, seed: 's' }]
const write = { type: 'write', writer, statements } as const

/** The tests are not type-checked, so the kinds are read from the source of the protocol's types. A new one needs a sample below. */
function kindsIn(file: string, declaration: RegExp, kind: RegExp): string[] {
  const [source] = declaration.exec(readFileSync(new URL(`../../../${file}`, import.meta.url), 'utf8')) ?? ['']
  return [...source.matchAll(kind)].flatMap(([, names]) => names.match(/[\w-]+/g) as string[]).sort()
}

const requestsOf = (feed, command: Uint8Array, question, notice): Record<Request[0], [Request, string]> => ({
  hello: [hello(feed), 'served'],
  ping: [['ping', 1], 'served'],
  ask: [['ask', 1, question], 'served'],
  tell: [['tell', notice], 'served'],
  open: [['open', 0, session], 'ReadOnly'],
  calls: [['calls', 0, session, 1, [[1, true, command]]], 'ReadOnly'],
  expire: [['expire', session], 'ReadOnly'],
})
const ACTIONS: Record<SteerRequest['action'], boolean> = {
  ...{ read: true, 'read-stale': true, 'read-log': true, 'read-base': true, use: true },
  ...{ transfer: false, recover: false, upgrade: false, call: false, serve: false, declare: false },
}
const trial = { writer, statements, after: '', earlier: [] }
const QUERIES: Record<SqlQuery['type'], object> = {
  ...{ read: { statements }, compile: { statements }, rehearse: { statements }, try: trial, describe: trial },
  ...{ probe: { command: write }, examine: { command: write }, wait: { writer }, stalled: { writer }, places: { peer: '' } },
  follow: { ...trial, base: '', before: [] },
}

it('has a sample of each kind of request, action and query', () => {
  const requests = kindsIn('raft/src/link/wire.ts', /export type Request =.*?\n\n/s, /type: ([^,\]]+)/g)
  expect(Object.keys(requestsOf(null, Uint8Array.of(), null, null)).sort()).toEqual(requests)
  expect(Object.keys(ACTIONS).sort()).toEqual(kindsIn('raft/src/wire/steering.ts', /^.*$/s, /(?:_ACTIONS = \[|READ_ACTIONS, )('.*')/g))
  expect(Object.keys(QUERIES).sort()).toEqual(kindsIn('sqlite/src/sql/wire/tuples.ts', /const QUERY = .*?\n\}\)/s, /^ {2}(\S.*?):/gm))
})

async function sendEverything(target: Target, requests: ReturnType<typeof requestsOf>): Promise<void> {
  const feed = requests.hello[0][5]
  for (const [request, outcome] of Object.values(requests)) expect(await sendRequest(target, feed, request), request[0]).toBe(outcome)
  expect(await sendRequest(target, feed, ['of a later release'] as never)).toBe('ReadOnly')
  for (const action of (Object.keys(ACTIONS) as (keyof typeof ACTIONS)[]).filter((each) => !ACTIONS[each]))
    for (const protocol of [STEER_PROTOCOL, ASK_PROTOCOL, DECLARE_PROTOCOL, ...(action === 'call' ? [CLIENT_PROTOCOL] : [])])
      expect((await (await openWith(target, protocol, action)).closed).name, `${action} on ${protocol}`).toBe('ReadOnly')
}

it('keeps three replicas unchanged by every request under a read key, through a failover', { tags: ['slow'] }, () =>
  withPods(async ({ start, kill, wait, add }) => {
    const pods = await start()
    let replicas = pods.slice(0, 3)
    const shopOf = ({ network }: Pod) => network.database('shop', { secret: 'sesame' })
    const stocks = pods.map((pod) => shopOf(pod).writer(Stock))
    await pods[0].sql.executeMultiple('CREATE TABLE t (v); INSERT INTO t VALUES (1)')
    await stocks[0].insert('nails', 5)
    const { network } = await add('reader')
    const { endpoint } = network.discovery
    const sql = openSql(network, { key: readKey })
    const secret = readKeyOf('shop', 'sesame')
    const stock = network.database('shop', { secret }).writer(Stock)
    const renewal = new DatabaseMachine().codecs.command.encode({ method: '~renew', args: [[]] })
    const sqlRequests = requestsOf(
      null,
      cbor().encode(encodeCommand(write)),
      cbor().encode(encodeQuery({ type: 'read', statements })),
      null,
    )
    const shopRequests = requestsOf([[], []], renewal, [null, null], ['hurry'])
    const logs = () =>
      replicas.map((pod) => [pod.sql.group.leader, pod.sql.group.committed.value, shopOf(pod).group.leader, shopOf(pod).version.index])

    for (const hasFailedOver of [false, true]) {
      if (hasFailedOver) {
        const leader = replicas.find((pod) => pod.sql.group.isLeader) as Pod
        replicas = replicas.filter((pod) => pod !== leader)
        kill(leader)
        expect([await codeOf(sql.execute('DELETE FROM t')), await codeOf(stock.clear())]).toEqual(['ERR_NOT_ALLOWED', 'ERR_NOT_ALLOWED'])
        expect([await column(sql, 'SELECT v FROM t'), await stock.fetch('nails')]).toEqual([[1], 5])
      }
      await wait(20_000)
      const before = logs()
      expect(before.flat()).not.toContain(undefined)
      for (const pod of replicas) {
        const member = pod.network.local.id
        await sendEverything({ endpoint, member, group: sql.group.id, key: readKey }, sqlRequests)
        await sendEverything({ endpoint, member, group: shopOf(pod).group.id, key: groupKey(secret) }, shopRequests)
      }
      for (const [type, fields] of Object.entries(QUERIES)) {
        const code = await codeOf(sql.group.query(encodeQuery({ type, ...fields } as SqlQuery) as never))
        expect(code, type).toBe(type === 'read' || type === 'compile' ? 'ok' : 'ERR_NOT_ALLOWED')
      }
      await wait(1_000)
      expect(logs()).toEqual(before)
      for (const pod of replicas)
        expect([await column(pod.sql, 'SELECT v FROM t'), [...stocks[pods.indexOf(pod)]]]).toEqual([[1], [['nails', 5]]])
    }
    // The samples are valid: with the full key, a replica takes them.
    const full = { endpoint, member: replicas[0].network.local.id, group: sql.group.id, key }
    for (const [request] of Object.values(sqlRequests)) expect(await sendRequest(full, null, request), request[0]).toBe('served')
  }),
)

it("gives a reader's transaction one state, and delays no writer", { tags: ['slow'] }, () =>
  withPods(async ({ start, add }) => {
    const [{ sql: writing }] = await start(1)
    await writing.executeMultiple('CREATE TABLE a (v); CREATE TABLE b (v); INSERT INTO a VALUES (1); INSERT INTO b VALUES (1)')
    const { network } = await add('reader')
    expect(() => openSql(network, { key: readKey, copy: true })).toThrow(/read-only, so this node cannot be a replica/)
    const sql = openSql(network, { key: readKey })
    using transaction = await sql.transaction()
    expect(await column(transaction, 'SELECT v FROM a')).toEqual([1])
    await transaction.execute('SELECT hex(randomblob(8))')
    expect(await column(transaction, 'SELECT v FROM b')).toEqual([1])
    await transaction.commit()

    using next = await sql.transaction('read')
    expect(await column(next, 'SELECT v FROM a')).toEqual([1])
    await writing.execute('UPDATE b SET v = 2')
    await expect(next.batch(['SELECT 1', 'SELECT * FROM missing'])).rejects.toMatchObject({ code: 'SQLITE_ERROR', statementIndex: 1 })
    await expect(next.execute('DELETE FROM a')).rejects.toThrow('the key is read-only')
    expect(await codeOf(next.execute('SELECT ?', ['x'.repeat(300_000)]))).toBe('SQLITE_TOOBIG')
    expect(await column(next, 'SELECT v FROM b')).toEqual([2])
    await writing.batch(['UPDATE a SET v = 3', 'UPDATE b SET v = 3'])
    expect([await codeOf(next.execute('SELECT v FROM b')), await codeOf(next.commit())]).toEqual(['SQLITE_BUSY', 'SQLITE_BUSY'])
  }),
)

it("ends the link of a reader whose notice is malformed, and keeps applying the writers' commands", { tags: ['slow'] }, () =>
  withPods(async ({ start, wait }) => {
    const [replica, reader] = await start(1)
    const shop = replica.network.database('shop', { secret: 'sesame' })
    const stock = shop.writer(Stock)
    await stock.insert('nails', 5)
    const { endpoint } = reader.network.discovery
    const target = { endpoint, member: replica.network.local.id, group: shop.group.id, key: groupKey(readKeyOf('shop', 'sesame')) }
    const address = addressText({ name: 'stock', version: undefined, kind: 'map', capacity: undefined })
    expect(await sendRequest(target, [[], []], ['tell', ['excerpt', 1, address, ['nails'], 0]])).toBe('served')
    for (const notice of [
      ['excerpt', 1, address, [null], 0],
      ['copy', 1, 5],
      ['copy', 1, 'x'.repeat(10_000)],
      ['follow', 1, 'nails', [], 0],
      7,
    ]) {
      expect(await sendRequest(target, [[], []], ['tell', notice])).toBe('ProtocolViolation')
      for (const feed of [
        [[notice], []],
        [[], [notice]],
      ])
        expect(await sendRequest(target, feed, ['ping', 1])).toBe('ProtocolViolation')
    }
    const twins = [' stock', ' other'].map((identity) => ['copy', 1, identity])
    expect(await sendRequest(target, [twins, []], ['ping', 1])).toBe('ProtocolViolation')
    await wait(10_000)
    await stock.clear()
    expect(stock.size).toBe(0)
  }),
)
