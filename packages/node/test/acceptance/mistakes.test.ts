import { format, inspect } from 'node:util'
import { silentLogger } from '@mosaik/core'
import type { Logger } from '@mosaik/core'
import { createNetwork, defineMap, defineOnce, definePriorityQueue, defineSet, defineStream, defineVec, groupKey } from '@mosaik/node'
import type { Network } from '@mosaik/node'
import { expect, it } from 'vitest'
import { warnIfNoPeers } from '../../../runtime/src/warn-no-peers.ts'
import { codeOf, stage } from './support.ts'

const machine = { name: 'none', apply: () => 0, query: () => 0, snapshot: () => 0, install: () => {} }

/** A logger that keeps its warnings. */
function listener(): { readonly logger: Logger; readonly warnings: string[] } {
  const warnings: string[] = []
  return { warnings, logger: { ...silentLogger, warn: (...args) => void warnings.push(format(...args)), forComponent: undefined as never } }
}

it('names unknown options wherever options are taken, once', async () => {
  await stage('unknown options', async ({ node }) => {
    const { logger, warnings } = listener()
    const { streams, collections, groups } = await node({
      logger,
      discovery: { annouceInterval: 1_000, dht: { bootstrap: [], server: true } },
      streams: { backof: {} },
      groups: { timeout: 1 },
    } as object)
    const Ticks = defineStream('ticks', undefined, { lagging: 'wait', consumer: { onlineWhen: { minimum: 2 } } } as object)
    for (let time = 0; time < 2; time++) await streams.produce(Ticks, { onLagging: 'wait' } as object).close()
    await streams.consume(Ticks, { maxConsumers: 1 } as object).close()
    const Prices = definePriorityQueue(
      'prices',
      { version: 2 } as object,
      { capacity: 3, secretKey: 'x', consensus: { electionTimout: 100 } } as object,
    )
    await collections.writer(Prices, { store: 1 } as object).close()
    const group = groups.join({ key: groupKey('x'), consensus: 'fast', retention: { entry: 1 } } as never)
    await group.when.online({ timeout: 1_000 } as object)
    await group.query(null as never, { consistent: 'weak' } as object).catch(() => {})
    await group.close()
    expect(warnings.map((line) => line.replace(', which is ignored', ''))).toEqual([
      'discovery has no option "annouceInterval"; did you mean announceInterval?',
      'discovery.dht has no option "server"; did you mean serve?',
      'streams has no option "backof"; did you mean backoff?',
      'groups has no option "timeout"; did you mean handshakeTimeout?',
      'defineStream has no option "lagging"; lagging is an option of streams.produce',
      'onlineWhen has no option "minimum"; did you mean minimumOf?',
      'streams.produce has no option "onLagging"; did you mean lagging?',
      'streams.consume has no option "maxConsumers"; maxConsumers is an option of streams.produce',
      'an object of types has no option "version"; write it in the third argument: (name, {}, { version: … })',
      'the definition of a collection has no option "secretKey"; did you mean secret?',
      'collections.writer and collections.reader has no option "store"; did you mean storage?',
      'consensus has no option "electionTimout"; did you mean electionTimeout?',
      'retention has no option "entry"; valid options: entries, bytes, resubmitBytes',
      `group ${group.id.slice(0, 10)}: a wait has no option "timeout"; write signal: AbortSignal.timeout(ms)`,
      `group ${group.id.slice(0, 10)}: a call to a group has no option "consistent"; did you mean consistency?`,
    ])
  })
})

it('refuses what would keep others out and is unset', async () => {
  await stage('unset guards', async ({ node }) => {
    const { streams, groups } = await node()
    const unset = { requireTicket: undefined } as object
    const attempts: (() => unknown)[] = [
      () => defineMap('salaries', undefined, { secret: undefined } as object),
      () => defineMap('salaries', undefined, unset),
      () => defineStream('salaries', undefined, unset),
      () => defineStream('salaries', undefined, { producer: unset }),
      () => streams.produce(defineStream('salaries'), unset),
      () => streams.consume(defineStream('salaries'), unset),
      () => groups.join({ key: groupKey('salaries'), ...unset }),
      () => groups.join({ key: groupKey('salaries'), requireTicket: null } as never),
    ]
    for (const attempt of attempts) expect(await codeOf(attempt), attempt.toString()).toBe('ERR_INVALID_OPTION')
  })
})

it('a deadline says what was waited for and what is missing, and stays the reason of its signal', async () => {
  await stage('deadlines', async ({ node }) => {
    const { streams, collections, groups, local } = await node()
    const producer = streams.produce(defineStream('ticks', undefined, { producer: { onlineWhen: { minimumOf: 2 } } }))
    const consumer = streams.consume(defineStream('ticks'))
    const lonely = { preset: 'fast', minMembers: 3 } as const
    const prices = collections.writer(defineMap('prices', undefined, { consensus: lonely }))
    const group = groups.join({ key: groupKey('x'), consensus: lonely })
    const waits: [string, (wait: { signal: AbortSignal }) => Promise<unknown>][] = [
      ['waited for the producer of ticks to be online; 0 peers are connected, 2 are needed', (wait) => producer.when.online(wait)],
      ['waited for the consumer of ticks to be subscribed; 0 peers are connected, 1 are needed', (wait) => consumer.when.subscribed(wait)],
      ['waited to send; the producer of ticks has too few consumers', (wait) => producer.send(1, wait)],
      ['waited for an item of ticks; 0 producers are connected', (wait) => consumer.receive(wait)],
      ['waited for a leader; waiting for 2 more members (minMembers: 3)', (wait) => group.when.online(wait)],
      ['waited for the collection to be current; waiting for 2 more members (minMembers: 3)', (wait) => prices.when.online(wait)],
      ['waited for 1 command to be applied; waiting for 2 more members (minMembers: 3)', (wait) => prices.insert('a', 1, wait)],
      ['waited for a public address or a relay', (wait) => local.online(wait)],
    ]
    for (const [message, wait] of waits) {
      const deadline = new AbortController()
      const ended = wait({ signal: deadline.signal }).catch((error: unknown) => error)
      const reason = new DOMException('The operation was aborted due to timeout', 'TimeoutError') // as AbortSignal.timeout does
      deadline.abort(reason)
      expect(await ended, message).toBe(reason)
      expect(reason.message).toContain(`aborted due to timeout: ${message}`)
    }
    const other = new Error('my own reason')
    await expect(producer.when.online({ signal: AbortSignal.abort(other) })).rejects.toBe(other)
    expect(other.message).toBe('my own reason')
  })
})

it('a call that nobody awaits and that fails later names the line of the program', async () => {
  await stage('lines', async ({ node }) => {
    const network = await node()
    const prices = network.collections.writer(defineMap('prices', undefined, { consensus: { preset: 'fast', minMembers: 3 } }))
    const producer = network.streams.produce(defineStream('ticks'))
    const errors: unknown[] = []
    void prices.insert('a', 1).catch((error: unknown) => errors.push(error))
    void producer.send(1).catch((error: unknown) => errors.push(error))
    await network.close()
    expect(errors).toHaveLength(2)
    for (const error of errors) expect((error as Error).stack).toContain('mistakes.test.ts')
  })
})

it('also one of something that was online when it was called', async () => {
  await stage('later lines', async ({ nodes }) => {
    const [one, two] = (await nodes(2)) as [Network, Network]
    const prices = one.collections.writer(defineMap('prices', undefined, { consensus: 'fast' }))
    const consumer = two.streams.consume(defineStream('ticks'))
    const group = one.groups.join({ key: groupKey('x'), machine, consensus: 'fast' })
    await Promise.all([prices.when.online(), group.when.online()])
    const failures = [prices.insert('a', 1), consumer.receive(), group.execute(1)].map((call) => call.catch((error: unknown) => error))
    await Promise.all([one.close(), two.close()])
    for (const error of await Promise.all(failures)) {
      expect(error).toMatchObject({ code: 'ERR_CLOSED', message: expect.stringContaining('await pending calls before closing it') })
      expect((error as Error).stack).toContain('mistakes.test.ts')
    }
  })
})

it('an awaited call names the line of the program, however many calls have preceded it', async () => {
  await stage('awaited lines', async ({ node }) => {
    const network = await node()
    const db = network.database('shop', { consensus: { preset: 'fast', minMembers: 3 } })
    const prices = db.writer(defineMap('prices'))
    for (let i = 0; i < 100; i++) prices.set('a', i).catch(() => {})
    const calls = [
      () => prices.set('a', 1, { timeout: 9_000 }),
      () => prices.insert('a', 1),
      () => db.transaction((tx) => tx.in(prices).insert('a', 1)),
    ]
    async function awaitsTheCall(call) {
      await call()
    }
    const failures = calls.map((call) => awaitsTheCall(call).catch((error) => error))
    await network.close()
    for (const error of await Promise.all(failures)) expect(error.stack).toContain('at async awaitsTheCall')
  })
})

it('a result that is read before it is there says that `await` is missing', async () => {
  const network = createNetwork('')
  const refused = expect(network).rejects.toMatchObject({ code: 'ERR_INVALID_OPTION' })
  await stage('await', async ({ node }) => {
    const jobs = (await node()).collections.writer(definePriorityQueue<number, string, number>('jobs', undefined, { consensus: 'fast' }))
    const write = jobs.insert(1, 'a', 1)
    const reads: (() => unknown)[] = [
      () => Reflect.get(network, 'streams'),
      () => Reflect.get(network, Symbol.asyncDispose),
      () => Reflect.get(write, 'version'),
      () => Reflect.get(jobs.extend([]), 'result'),
    ]
    for (const read of reads) expect(read, String(read)).toThrow('put `await` before the call')
    await jobs.when.reaches(write) // accepts the write's result directly
    expect(jobs.size).toBe(1)
  })
  await refused
})

it('a lone member warns once, and says why it starts no group', async () => {
  await stage('lone', async ({ node, pass }) => {
    const { logger, warnings } = listener()
    const network = await node({ logger })
    warnIfNoPeers(network)
    await pass(1_000)
    network.groups.join({ key: groupKey('x'), machine, replicas: 3 })
    network.streams.consume(defineStream('ticks'))
    await pass(30_000)
    expect(warnings).toEqual([expect.stringMatching(/^no other node .* starts no group alone/)])
  })
})

it('a call during a clean close succeeds, or rejects with ERR_CLOSED', { tags: ['slow'] }, async () => {
  await stage('closing', async ({ nodes, pass }) => {
    const networks = await nodes(3)
    const groups = networks.map((each) => each.groups.join({ key: groupKey('x'), machine, replicas: 3 }))
    await Promise.all(groups.map((group) => group.execute(null)))
    const outcomes = new Set<string>()
    for (const at of [groups.findIndex(({ isLeader }) => !isLeader), groups.findIndex(({ isLeader }) => isLeader)]) {
      const closed = networks[at]!.close()
      for (let ms = 0; ms < 300; ms++) {
        void codeOf(groups[at]!.execute(null)).then((code) => outcomes.add(code))
        await pass(1)
      }
      await closed
    }
    expect([...outcomes].filter((code) => !code.startsWith('no error'))).toEqual(['ERR_CLOSED'])
  })
})

it("a consumer that has missed items is not advised to set lagging: 'wait' if the producer has", async () => {
  await stage('advice', async ({ world, node, pass }) => {
    const { logger, warnings } = listener()
    const [source, reader, other] = [await node(), await node({ logger }), await node()]
    const Ticks = defineStream('ticks')
    const producer = source.streams.produce(Ticks, { lagging: 'wait' })
    for (const { streams } of [reader, other]) streams.consume(Ticks)
    await pass(5_000)
    const heal = world.partition(reader)
    await pass(60_000)
    await producer.send(1)
    heal()
    await pass(30_000)
    expect(warnings).toEqual([
      expect.stringMatching(/has missed 1 items .*use a Topic if none may be lost, or see docs\/recipes\/devices.md$/),
    ])
  })
})

it('what waits in vain says so once, and what to do', async () => {
  await stage('late', async ({ world, node, pass }) => {
    const { logger, warnings } = listener()
    const one = await node({ logger })
    const ticks = one.streams.consume(defineStream('ticks'))
    const ignored = one.streams
      .produce(defineStream('tocks'))
      .send(1)
      .catch(() => {})
    const prices = one.collections.reader(defineMap('prices'))
    await pass(11_000)
    expect(warnings.splice(0)).toEqual([expect.stringContaining('no other node of this network has been found for 10 s')])
    const two = await node()
    const jobs = defineMap('jobs', undefined, { consensus: { minMembers: 2 } })
    const [mine, theirs] = [one, two].map(({ collections }) => collections.writer(jobs))
    const ignoredToo = one.streams
      .produce(defineStream('tacks'))
      .send(1)
      .catch(() => {})
    await Promise.all([mine!.when.online(), theirs!.when.online()])
    one.streams.consume(defineStream('tucks'))
    await pass(11_000)
    expect(warnings.splice(0)).toEqual([
      expect.stringContaining('the producer of tacks has too few consumers'),
      expect.stringContaining('the consumer of tucks has found no producer'),
    ])
    world.crash(two)
    await pass(20_000)
    expect(warnings.splice(0)).toEqual([expect.stringMatching(/^collection jobs waits: no leader for 1\d\.\d s: 1 of 2 voters reachable/)])
    await Promise.all([ticks.close(), prices.close(), one.close(), ignored, ignoredToo])
  })
})

it('a node that looks for others by the name of the network says when it finds none', async () => {
  await stage('lonely', async ({ node, pass }) => {
    const { logger, warnings } = listener()
    const one = await node({ logger })
    warnIfNoPeers(one)
    await pass(11_000)
    expect(warnings.splice(0)).toEqual([expect.stringContaining('all nodes need the same network name')])
    warnIfNoPeers(await node({ logger }))
    await pass(11_000)
    expect(warnings).toEqual([])
  })
})

it('printing a collection shows what is in it', async () => {
  await stage('printing', async ({ node }) => {
    const { collections, streams, discovery } = await node()
    const fast = { consensus: 'fast' } as const
    const map = collections.writer(defineMap('map', undefined, fast))
    const set = collections.writer(defineSet('set', undefined, fast))
    const list = collections.writer(defineVec('list', undefined, fast))
    await Promise.all([map.insert('a', { b: 1 }), set.insert('a'), list.pushBack('a')])
    for (const [collection, shown, json] of [
      [map, "Map(1) { 'a' => { b: 1 } }", '[["a",{"b":1}]]'],
      [set, "Set(1) { 'a' }", '["a"]'],
      [list, "[ 'a' ]", '["a"]'],
    ] as const) {
      expect([inspect(collection), JSON.stringify(collection)]).toEqual([shown, json])
      expect([inspect(collection.snapshot()), JSON.stringify(collection.snapshot())]).toEqual([shown, json])
    }
    const ends = [streams.produce(defineStream('x')), streams.consume(defineStream('y')), discovery.catalog.value]
    expect(ends.map((end) => inspect(end).replaceAll(/\s+/g, ' '))).toEqual([
      expect.stringContaining('consumers: []'),
      expect.stringContaining('producers: []'),
      expect.stringContaining('peers: []'),
    ])
  })
})

it('a read of something that is closed is reported once', async () => {
  await stage('closed reads', async ({ node }) => {
    const { logger, warnings } = listener()
    const network = await node({ logger })
    const jobs = network.collections.writer(defineMap('jobs', undefined, { consensus: 'fast' }))
    await jobs.insert('a', 1)
    await network.close()
    for (let time = 0; time < 3; time++) expect([jobs.size, network.discovery.catalog.value.size]).toEqual([1, 0])
    expect(warnings).toEqual([
      expect.stringContaining('the collection jobs was read after it was closed'),
      expect.stringContaining('network.discovery was read after the network was closed'),
    ])
  })
})

it('a write that a handle does not have is answered with those that it has, or with the way to a writer', async () => {
  await stage('missing writes', async ({ node }) => {
    const { logger, warnings } = listener()
    const { collections } = await node({ logger })
    const Jobs = defineMap('jobs', undefined, { consensus: 'fast' })
    const [writer, reader] = [collections.writer(Jobs), collections.reader(Jobs)]
    await writer.insert('a', 1)
    inspect([writer, await Promise.resolve(reader), JSON.stringify(reader)])
    expect(warnings).toEqual([])
    for (const method of ['put', 'add']) expect(Reflect.get(writer, method)).toBeUndefined()
    expect([Reflect.get(reader, 'insert'), 'insert' in reader, reader instanceof Object]).toEqual([undefined, false, true])
    expect(warnings).toEqual([
      'the collection jobs has no put(); its write methods are set, delete, insert, extend, remove, removeMany, compareExchange, clear, removeRange, expire, increment, update, transaction',
      'the collection jobs has no insert(); a reader cannot write, so open the collection with collections.writer()',
    ])
  })
})

it('close() ends every call that is pending', async () => {
  await stage('pending', async ({ node, pass }) => {
    const [one, two] = [await node(), await node()]
    const { discovery, streams, groups, collections, local } = one
    const producer = streams.produce(defineStream<number>('out'))
    const consumer = streams.consume(defineStream<number>('in'))
    const lonely = { preset: 'fast', minMembers: 9 } as const
    const group = groups.join({ key: groupKey('x'), consensus: lonely })
    const prices = collections.writer(defineMap('prices', undefined, { consensus: lonely }))
    const first = defineOnce<number>('first', undefined, { consensus: lonely })
    const never = (): boolean => false
    const next = (items: AsyncIterable<unknown>): Promise<unknown> => items[Symbol.asyncIterator]().next()
    const calls: Record<string, Promise<unknown>> = {
      'local.online': local.online(),
      'catalog.until': discovery.catalog.until(never),
      'discovery.events': (async () => {
        for await (const _ of discovery.events());
      })(),
      send: producer.send(1),
      'producer.when.online': producer.when.online(),
      'producer.when.subscribed': producer.when.subscribed({ minimumOf: 3 }),
      'producer.condition': producer.condition({}).until(Boolean),
      'writable.write': producer.writable.getWriter().write(1),
      receive: consumer.receive(),
      iteration: next(consumer),
      'readable.read': consumer.readable.getReader().read(),
      'consumer.when.subscribed': consumer.when.subscribed(),
      'group.when.online': group.when.online(),
      'group.when.isLeader': group.when.isLeader(),
      'group.committed': group.committed.until(never),
      'group.members': group.members.until(never),
      'group.bonds': group.bonds.until(never),
      'group.position': group.position.until(never),
      'group.events': (async () => {
        for await (const _ of group.events());
      })(),
      'group.transferLeadership': group.transferLeadership(two.local.id),
      'group.recover': group.recover(),
      insert: prices.insert('a', 1),
      'prices.when.online': prices.when.online(),
      'prices.when.updated': prices.when.updated(),
      'prices.changes': next(prices.changes()),
      'prices.group.when': prices.group.when.leaderElected(),
      'once.value': collections.reader(first).value(),
    }
    const pending = new Set(Object.keys(calls))
    for (const [name, call] of Object.entries(calls)) call.catch(() => {}).finally(() => pending.delete(name))
    await pass(10)
    await one.close()
    await pass(1)
    expect([...pending]).toEqual([])
  })
})

it.each([0, 1])('a send whose only consumer is on the same node warns once, and names includeLocal: %d peers', async (peers) => {
  await stage('local consumer', async ({ node, pass }) => {
    const { logger, warnings } = listener()
    const one = await node({ logger })
    if (peers > 0) await node()
    const Ticks = defineStream('ticks')
    one.streams.consume(Ticks)
    const producer = one.streams.produce(Ticks)
    await pass(1_000)
    const sends = Promise.all([producer.send(1), producer.send(2)])
    await pass(60_000)
    expect(warnings).toEqual([expect.stringMatching(/^a send to ticks waits, because its only consumer is on this node; set includeLocal/)])
    one.streams.consume(Ticks, { includeLocal: true })
    await sends
  })
})

it('does not warn that it has found no other node, if that node has left again', async () => {
  await stage('met and left', async ({ node, pass }) => {
    const { logger, warnings } = listener()
    warnIfNoPeers(await node({ logger }))
    const other = await node()
    await pass(2_000)
    await other.close()
    await pass(10_000)
    expect(warnings).toEqual([])
  })
})
