/** Takes the usual mistakes in a state machine through a snapshot, a restart of all members and a corrected release. */
import { createHash } from 'node:crypto'
import { format } from 'node:util'
import { cbor } from '@mosaik/core'
import { describe, expect, it } from 'vitest'
import { GuardedMachine } from '../../src/driver/machine/guarded-machine.ts'
import { GuardedMemory } from '../../src/driver/snapshot/guarded-memory.ts'
import { groupKey } from '../../src/index.ts'
import { simGroup } from '../../src/testing/index.ts'

class Hidden {
  #value
  constructor(value) {
    this.#value = value
  }
  valueOf() {
    return this.#value
  }
}

/** A list of orders. `save` makes the snapshot once there are any. */
const ledger =
  (save = (orders) => orders, more = {}) =>
  () => {
    let orders = []
    return {
      name: 'ledger',
      apply: (order) => orders.push(order),
      query: () => [...orders],
      snapshot: () => (orders.length === 0 ? [] : save([...orders])),
      install: (saved) => void (orders = [...saved]),
      ...more,
    }
  }

/** The same as one item. `view` returns a function that reads the orders. */
const keyed =
  (view = (orders) => () => orders) =>
  () => {
    const { snapshot, install, ...machine } = ledger()()
    return {
      ...machine,
      source() {
        const read = view(snapshot())
        return { count: 1, items: () => [[Uint8Array.of(0), cbor().encode(read())]] }
      },
      receiver() {
        let aside
        return { add: ([[, value]]) => void (aside = cbor().decode(value)), commit: () => install(aside) }
      },
    }
  }

const nested = (value, levels) => (levels === 0 ? value : { inner: nested(value, levels - 1) })
const fail = () => JSON.parse('broken')

async function start(machine, options = {}) {
  const lines = []
  const note = (...words) => void lines.push(format(...words))
  const logger = { debug() {}, info() {}, warn: note, error: note }
  const cluster = await simGroup({
    machine,
    seed: 1,
    storage: 'durable',
    replicas: 3,
    retention: { entries: 8 },
    endpoint: { logger },
    ...options,
  })
  const acknowledged = []
  return {
    cluster,
    acknowledged,
    logged: (text) => lines.filter((line) => line.includes(text)),
    /** Returns the first error. */
    async write(count, pad = '') {
      for (let i = 0; i < count; i++) {
        const order = `${acknowledged.length}${pad}`
        const error = await cluster.run(
          cluster.running[0].group.execute(order).then(
            () => void acknowledged.push(order),
            (cause) => cause,
          ),
        )
        if (error !== undefined) return error
      }
      return cluster.pass('2s')
    },
    async release(next) {
      const members = [...cluster.running]
      for (const member of members) cluster.crash(member)
      for (const member of members) await cluster.restart(member, { machine: next })
      await cluster.pass('8s')
    },
    states: () => cluster.run(Promise.all(cluster.running.map(async ({ group }) => (await group.query(null)).result))),
    stored: () => cluster.running.map(({ groups }) => groups.describe()[0].store.snapshot?.at.index ?? 0),
    [Symbol.asyncDispose]: () => cluster[Symbol.asyncDispose](),
  }
}

describe('a corrected release finds all data', () => {
  it.each([
    ['snapshot() has returned a promise', ledger((orders) => Promise.resolve(orders))],
    ['snapshot()[0] is a Hidden', ledger((orders) => orders.map((order) => new Hidden(order)))],
    [
      'snapshot().get("all").due is a Hidden',
      ledger(
        (orders) =>
          new Map([
            ['\ud800', 1],
            ['all', { due: new Hidden(orders) }],
          ]),
      ),
    ],
    ['.inner… is nested deeper than 64 levels', ledger((orders) => new Map([['customer', nested(orders, 62)]]))],
    ['snapshot().save is a function', ledger(() => ({ save() {} }))],
    ['threw while taking a snapshot', ledger(fail)],
    ['threw while listing the items', keyed(() => fail), keyed()],
    ['the view from source() has changed', keyed((orders) => () => orders.splice(0)), keyed()],
    // All members hash the same wrong view, so the log gets a wrong root.
    ['compares again at the next snapshot', keyed((orders) => () => [orders.pop()]), keyed()],
  ])('after "%s"', { tags: ['slow'] }, async (text, faulty, corrected = ledger()) => {
    await using service = await start(faulty)
    await service.write(40)
    await service.release(faulty)
    await service.release(corrected)
    expect(service.logged(text)).not.toEqual([])
    expect(await service.write(150)).toBeUndefined()
    expect(Math.min(...service.stored())).toBeGreaterThan(100)
    await service.release(corrected)
    for (const orders of await service.states()) expect([...new Set(orders)]).toEqual(service.acknowledged)
    expect(service.logged('rejoins')).toEqual([])
  })

  it('after install() has returned a promise', { tags: ['slow'] }, async () => {
    await using service = await start(ledger())
    await service.write(40)
    await service.release(ledger(undefined, { install: () => Promise.reject(new Error('late')) }))
    expect(service.logged('install() has returned a promise')).toHaveLength(3)
    await service.release(ledger())
    expect(await service.states()).toEqual(Array(3).fill(service.acknowledged))
  })

  it('after the log has filled', { tags: ['slow'] }, async () => {
    await using service = await start(ledger(fail), { retention: { bytes: 4_000 } })
    expect(await service.write(200, 'x'.repeat(1_000))).toMatchObject({ code: 'ERR_FULL', message: expect.stringContaining('broken') })
    expect(service.acknowledged.length).toBeGreaterThan(90)
    await service.release(ledger())
    expect(await service.write(1)).toBeUndefined()
    expect(await service.states()).toEqual(Array(3).fill(service.acknowledged))
  })
})

it('an idle group takes its snapshot once the fault has passed', { tags: ['slow'] }, async () => {
  await using service = await start(ledger((orders) => (orders.length < 20 ? fail() : orders)))
  await service.write(17)
  await service.write(5)
  expect(service.stored()).toEqual([0, 0, 0])
  await service.cluster.pass('1m')
  expect(Math.min(...service.stored())).toBeGreaterThan(22)
})

it('a faulty minority installs a snapshot, and ends before its log passes twice the limit', { tags: ['slow'] }, async () => {
  await using service = await start(ledger(), { retention: { bytes: 4_000 } })
  await service.write(40, 'x'.repeat(1_000))
  const late = await service.cluster.add({ machine: ledger(fail), preference: 'observer' })
  expect((await service.cluster.run(late.group.query(null))).result).toEqual(service.acknowledged)
  expect(await service.write(260, 'x'.repeat(1_000))).toBeUndefined()
  expect(late.events.at(-1).error.message).toContain('this member stops')
})

it('a lone surrogate warns once, and the log is trimmed', async () => {
  await using service = await start(ledger((orders) => [...orders, '\ud83d']))
  await service.write(60)
  expect(service.logged('half a surrogate pair')).toHaveLength(3)
  expect(Math.min(...service.stored())).toBeGreaterThan(0)
})

it.each([
  () => new Map([[1n << 40n, new Set([new Date(5)])]]),
  () =>
    new (class {
      total = Int32Array.of(1)
    })(),
  () => new URLSearchParams('a=1'),
  () => new Map([['a', 1]]).entries(),
  () => new Map([['a', nested(1, 62)]]),
])('a complete snapshot keeps its bytes: %s', (snapshot) => {
  const [[, bytes]] = new GuardedMemory(new GuardedMachine({ ...ledger()(), snapshot })).source().items()
  expect(bytes).toEqual(cbor({ compatible: true }).encode(snapshot()))
})

it.each([
  ['reply.due is a Hidden', { due: new Hidden(1) }],
  ['apply() has returned a promise', Promise.resolve(1)],
])('a call fails if %s, and its session keeps the earlier bytes', (text, reply) => {
  const host = new GuardedMachine({ ...ledger()(), apply: () => reply })
  const kept = host.apply(cbor().encode(1), {})
  expect(() => host.openReply(kept)).toThrow(text)
  expect(host.encodeReply(kept)).toEqual(cbor({ compatible: true }).encode(reply))
})

it('join refuses each async method but query, and no lossy state', async () => {
  await using service = await start(ledger(undefined, { query: async () => 1, snapshot: () => new Hidden(1) }))
  const [{ groups, group }] = service.cluster.running
  for (const [machine, names] of [
    [ledger(), ['apply', 'snapshot', 'install']],
    [keyed(), ['source', 'receiver']],
  ])
    for (const name of names)
      expect(() => groups.join({ key: groupKey(name), machine: { ...machine(), async [name]() {} } })).toThrow(`machine.${name}() is async`)
  await expect(service.cluster.run(group.backup())).rejects.toMatchObject({ code: 'ERR_INVALID_DATUM' })
})

it('a burst of slow commands yields to the event loop', async () => {
  let [late, inARow, most, clock] = [0, 0, 0]
  const apply = () => {
    if (inARow++ === 0) clock.after(0, () => (inARow = 0))
    most = Math.max(most, inARow)
    late++
  }
  await using cluster = await simGroup({ machine: ledger(undefined, { apply }), seed: 1, members: 1 })
  const { group, endpoint } = await cluster.settled()
  clock = endpoint.clock
  const monotonic = clock.monotonic.bind(clock)
  clock.monotonic = () => monotonic() + late
  await cluster.run(Promise.all(Array.from({ length: 300 }, (_, i) => group.execute(i))))
  expect(late).toBe(300)
  expect(most).toBeLessThan(20)
})

it('a restart keeps the snapshots of a large state rare', { tags: ['slow'] }, async () => {
  await using service = await start(ledger((orders) => [...orders, new Uint8Array(5_000_000)]))
  await service.write(20)
  const before = service.stored()
  await service.release(ledger())
  await service.write(40)
  expect(before).not.toContain(0)
  expect(service.stored()).toEqual(before)
})

it('a backup hashes its file in small steps', async ({ onTestFinished }) => {
  await using cluster = await simGroup({ machine: ledger(() => new Uint8Array(4_000_000)), seed: 1, members: 1 })
  const { group, endpoint } = await cluster.settled()
  await cluster.run(group.execute(1))
  const prototype = Object.getPrototypeOf(createHash('sha256'))
  const { update } = prototype
  let [atOnce, most] = [0, 0]
  onTestFinished(() => void (prototype.update = update))
  prototype.update = function (data, ...rest) {
    if (atOnce === 0) endpoint.clock.after(0, () => (atOnce = 0))
    most = Math.max(most, (atOnce += data.length))
    return update.call(this, data, ...rest)
  }
  expect((await cluster.run(group.backup())).length).toBeGreaterThan(4_000_000)
  expect(most).toBeLessThan(600_000)
})

it('a member warns when a merge discards its commands', { tags: ['slow'] }, async () => {
  await using service = await start(ledger(), { storage: 'memory', replicas: undefined, quorum: 1, retention: {} })
  const { cluster } = service
  await cluster.settled()
  cluster.partition(cluster.running[2])
  await cluster.pass('3m')
  await service.write(5)
  await cluster.run(cluster.running[2].group.executeMany(['a', 'b']))
  cluster.heal()
  await cluster.converged()
  expect(service.logged('discards')).toEqual([expect.stringContaining('2 commands')])
})

it('a group says once that its rules are older than its members, and upgrade() that its caller is', { tags: ['slow'] }, async () => {
  await using service = await start(ledger(undefined, { rulesVersion: 1 }))
  const { cluster } = service
  await cluster.pass('3m')
  expect(service.logged('follows rulesVersion 0, although all its members have 1')).toHaveLength(1)
  const newer = await cluster.add({ machine: ledger(undefined, { rulesVersion: 2 }) })
  await cluster.pass('5s')
  await cluster.run(cluster.running[0].group.upgrade())
  expect(service.logged(`the member ${newer.id} has 2`)).toHaveLength(1)
})
