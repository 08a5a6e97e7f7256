import { format } from 'node:util'
import { definePubSub } from '@mosaik/node'
import { simWorld } from '@mosaik/node/testing'
import { Server } from 'socket.io'
import msgpack from 'socket.io-msgpack-parser'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { createAdapter } from '../src/socket.io.ts'
import { connect } from './servers.ts'

const Bus = definePubSub('socket.io')
const TEAMS = /^\/team-\d+$/
const idsOf = (sockets) => sockets.map(({ id }) => id).toSorted()
const idsOfClients = (clients) => idsOf(clients.map(({ socket }) => socket))

/** Starts a simulated node for each of `adapters`, with a server that has dynamic namespaces. */
async function start(options = {}, adapters = [createAdapter, createAdapter, createAdapter]) {
  const world = simWorld({ seed: 1, latency: { min: 0.2, max: 1 } })
  const [nodes, logged] = [[], []]
  const log = (...parts) => logged.push(format(...parts))
  const logger = { debug() {}, info() {}, warn: log, error: log }
  const addNode = async () => {
    nodes.push(await world.node('app', { logger, bootstrap: nodes[0]?.local.addresses ?? [] }))
    return nodes.at(-1)
  }
  const servers = []
  for (const create of adapters) servers.push(new Server({ ...options, adapter: create(await addNode()) }))
  for (const server of servers) server.of(TEAMS)
  onTestFinished(async () => {
    for (const server of servers) for (const { adapter } of server._nsps.values()) adapter.close()
    await world[Symbol.asyncDispose]()
  })
  await world.run(Promise.all(nodes.map((node) => node.ready())))
  await world.run('1s')
  const join = async (index, name) => Object.assign(await connect(servers[index], name), { answer: () => index })
  /** Returns the result of a call, and fails if it takes 100 ms of simulated time. */
  const soon = async (call) => {
    const began = world.now
    const result = await world.run(call)
    expect(world.now - began).toBeLessThan(100)
    return result
  }
  return { world, nodes, servers, logged, addNode, join, soon }
}

it('sends nothing and starts no timer for idle namespaces', async () => {
  const { world, nodes, servers } = await start()
  const timers = () => process.getActiveResourcesInfo().filter((kind) => kind === 'Timeout').length
  const before = timers()
  for (const server of servers) for (let i = 0; i < 100; i++) server.of(`/team-${i}`)
  expect(timers()).toBe(before)
  await world.run('30s')
  expect(nodes.map((node) => node.streams.pubSub(Bus).stats.published)).toEqual([0, 0, 0])
})

describe('a request', () => {
  it('waits for a busy replica, and names it at the timeout', async () => {
    const { world, nodes, servers, join } = await start(
      {},
      Array(3).fill((node) => createAdapter(node, { requestsTimeout: '700' })),
    )
    const clients = [await join(1, '/team-1')]
    world.pause(nodes[1])
    clients.push(await join(0, '/team-1'))
    const namespace = servers[0].of('/team-1')
    const patient = namespace.timeout(3_000).fetchSockets()
    await expect(world.run(namespace.fetchSockets())).rejects.toThrow(
      `timeout reached: fetchSockets waited 700 ms for ${nodes[1].local.id}`,
    )
    world.resume(nodes[1])
    expect(idsOf(await world.run(patient))).toEqual(idsOfClients(clients))
  })

  it('does not wait for nodes without a server, and finds a server that starts late', { tags: ['slow'] }, async () => {
    const { world, servers, addNode, soon } = await start()
    const [reader, worker, stopped, late] = [await addNode(), await addNode(), await addNode(), await addNode()]
    reader.streams.pubSub(Bus)
    createAdapter(worker)
    const [stopping, adapter] = [new Server({ adapter: createAdapter(stopped) }), createAdapter(late)]
    await world.run('2s')
    await stopping.sockets.adapter.close()
    const client = await connect(new Server({ adapter }))
    await world.run(20)
    for (const node of [reader, worker, stopped]) world.pause(node)
    expect(idsOf(await soon(servers[0].fetchSockets()))).toEqual([client.socket.id])
    expect(await servers[0].sockets.adapter.serverCount()).toBe(4)
    for (const node of [reader, worker, stopped]) world.resume(node)
  })

  it('reaches each of several servers on one node', async () => {
    const { nodes, servers, soon } = await start()
    servers.push(...[0, 1].map((index) => new Server({ adapter: createAdapter(nodes[index]) })))
    servers.forEach((server, index) => server.on('who', (answer) => answer(index)))
    expect((await soon(servers[0].serverSideEmitWithAck('who'))).toSorted()).toEqual([1, 2, 3, 4])
  })

  it('fails with the cause if a replica cannot encode its response', async () => {
    const { servers, join, soon } = await start()
    ;(await join(1)).socket.data = 1n
    await expect(soon(servers[0].fetchSockets())).rejects.toThrow(/cannot send its response to fetchSockets: .*BigInt/)
  })
})

describe('fetchSockets', () => {
  it('returns more than the queues between two nodes hold', { tags: ['slow'] }, async () => {
    const { world, servers, join } = await start({}, [createAdapter, createAdapter])
    const clients = await Promise.all(Array.from({ length: 48 }, () => join(1)))
    for (const { socket } of clients) socket.data = Buffer.alloc(1_000_000)
    expect(idsOf(await world.run(servers[0].fetchSockets()))).toEqual(idsOfClients(clients))
  })

  it('fails if a part of a response is lost', async () => {
    const { world, nodes, servers, join } = await start()
    await Promise.all(Array.from({ length: 130 }, () => join(1)))
    const bus = nodes[1].streams.pubSub(Bus)
    const publish = bus.publish.bind(bus)
    vi.spyOn(bus, 'publish')
      .mockImplementationOnce(publish)
      .mockImplementationOnce(() => {})
    await expect(world.run(servers[0].fetchSockets())).rejects.toThrow("received only 2 of a replica's 130 sockets")
  })
})

describe('emitWithAck', () => {
  it.each([
    ['before it has responded', ({ world, nodes }) => world.pause(nodes[2]), ({ world, nodes }) => world.crash(nodes[2])],
    ['whose client has not acknowledged', () => {}, ({ world, nodes }) => world.run(nodes[2].close())],
    ['whose server closes', () => {}, ({ servers }) => servers[2].sockets.adapter.close()],
  ])('stops waiting for a replica %s', async (_, before, stop) => {
    const lab = await start()
    const clients = await Promise.all([0, 1, 2].map((index) => lab.join(index)))
    clients[2].answer = undefined
    before(lab)
    const answers = lab.servers[0].timeout(600_000).emitWithAck('who')
    await lab.world.run(100)
    await stop(lab)
    expect(await lab.world.run(answers)).toEqual([0, 1])
  })

  it('to one socket does not succeed when its replica stops', async () => {
    const { world, nodes, servers, join } = await start()
    ;(await join(2)).answer = undefined
    const [remote] = await world.run(servers[0].fetchSockets())
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
    const answer = remote.timeout(60_000).emitWithAck('who').catch(String)
    const expire = vi.runOnlyPendingTimers
    onTestFinished(() => void vi.useRealTimers())
    await world.run(nodes[2].close())
    await world.run('1s')
    expire()
    expect(await answer).toBe('Error: operation has timed out')
  })

  it('with the flag local needs no other replica', async () => {
    const { servers, join } = await start()
    await Promise.all([join(0), join(1)])
    expect(await servers[0].local.timeout(60_000).emitWithAck('who')).toEqual([0])
  })
})

it.each([
  ['the msgpack parser', { parser: msgpack }, [new Date(5), -Infinity]],
  ['connectionStateRecovery', { connectionStateRecovery: {} }, ['1970-01-01T00:00:00.005Z', null]],
])('gives remote and local clients the same arguments with %s', async (_, options, expected) => {
  const { world, servers, join } = await start(options)
  const clients = await Promise.all([join(0), join(1)])
  servers[0].emit('at', new Date(5), -Infinity)
  await world.run(100)
  expect(clients.map(({ heard }) => heard)).toEqual(Array(2).fill([['at', ...expected]]))
})

it('names the replacement of an option of the Redis adapter', async () => {
  const { nodes, logged } = await start()
  createAdapter(nodes[0], { key: 'chat', requestsTimeout: 0 })
  expect(logged).toEqual([expect.stringContaining('has no option "key", which is ignored; write name instead')])
  expect(() => createAdapter(nodes[0], { requestsTimeout: 'soon' })).toThrow('requestsTimeout')
})

describe('replicas', () => {
  it('serve each other, also after a long silence', { tags: ['slow'] }, async () => {
    const { world, servers, join, soon } = await start()
    const clients = []
    for (const index of [0, 1, 2]) {
      clients.push(...(await Promise.all(Array.from({ length: index === 2 ? 130 : 1 }, () => join(index, '/team-1')))))
      await world.run(10)
    }
    const namespaces = servers.map((server, index) => server.of('/team-1').on('who', (answer) => answer(index)))
    for (const silence of ['1s', '12s']) {
      await world.run(silence)
      for (const [index, namespace] of namespaces.entries()) {
        expect(idsOf(await soon(namespace.fetchSockets()))).toEqual(idsOfClients(clients))
        expect((await soon(namespace.serverSideEmitWithAck('who'))).toSorted()).toEqual([0, 1, 2].toSpliced(index, 1))
        namespace.socketsJoin(`room ${index}`)
        const answers = await soon(namespace.to(`room ${index}`).timeout(60_000).emitWithAck('who'))
        expect(answers.toSorted()).toEqual([0, 1, ...Array(130).fill(2)])
        namespace.emit('file', Buffer.of(index), new Date(0))
        await world.run(10)
        for (const { heard } of clients.slice(0, 3)) expect(heard.at(-1)).toEqual(['file', Buffer.of(index), '1970-01-01T00:00:00.000Z'])
      }
    }
  })

  it('are found by a new replica as soon as it is connected', async () => {
    const { world, nodes, join, addNode } = await start()
    const slow = nodes[0].streams.pubSub(Bus)
    const publish = slow.publish.bind(slow)
    vi.spyOn(slow, 'publish').mockImplementation((...message) => void world.clock.after(100, () => publish(...message)))
    const clients = await Promise.all([0, 1, 2].map((index) => join(index)))
    const node = await addNode()
    const server = new Server({ adapter: createAdapter(node) })
    const connected = node.streams.pubSub(Bus).peers.until(({ size }) => size === 3)
    const ask = () => Promise.all([server.fetchSockets(), server.timeout(60_000).emitWithAck('who'), server.of('/rare').fetchSockets()])
    const [sockets, answers, none] = await world.run(connected.then(ask))
    expect([idsOf(sockets), answers.toSorted(), none]).toEqual([idsOfClients(clients), [0, 1, 2], []])
    slow.publish.mockRestore()
  })

  it('do not wait for an emptied namespace that emits and asks after its close', async () => {
    const { world, servers, join, soon } = await start({ cleanupEmptyChildNamespaces: true })
    const [leaver, ...others] = await Promise.all([0, 1, 2].map((index) => join(index, '/team-1')))
    await world.run('1s')
    const { nsp } = leaver.socket
    leaver.socket.on('disconnect', () => nsp.emit('left')).disconnect()
    expect(idsOf(await soon(nsp.fetchSockets()))).toEqual(idsOfClients(others))
    await world.run(10)
    expect(others.map(({ heard }) => heard)).toEqual([[['left']], [['left']]])
    expect(idsOf(await soon(servers[1].of('/team-1').fetchSockets()))).toEqual(idsOfClients(others))
  })
})
