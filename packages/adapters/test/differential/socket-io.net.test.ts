import { inspect } from 'node:util'
import { createAdapter as createRedisAdapter } from '@socket.io/redis-adapter'
import { Server } from 'socket.io'
import msgpack from 'socket.io-msgpack-parser'
import { sized } from '../../../../tools/test/time.ts'
import { createAdapter } from '../../src/socket.io.ts'
import { connect } from '../servers.ts'
import { onMosaik, onRedis } from './broadcasts.ts'
import { isIntended } from './differences.ts'
import { differential } from './driver.ts'

const unless = (subject, ...values) => (isIntended('Socket.IO', subject) ? [] : values)
const sorted = (values) => [...values].map((value) => inspect(value, { depth: 9, breakLength: Infinity })).toSorted()

const NAMESPACES = ['/', '/', '/', '/', '/a.b', '/team-1', '/team-1']
const ROOMS = ['a', 'b', 'a.b', '*', 'ü', 7, '7']
const VALUES = [
  [0, -1.5, 2 ** 40, NaN, Infinity, '', 'ü😀', true, null, undefined, new Date(1_234), new Map([[1, 2]])],
  [[1, undefined, [new Date(0)]], { a: undefined, b: { at: new Date(-1) }, c: () => {} }, { secret: 1, toJSON: () => 'shown' }],
].flat()
const BINARIES = [Buffer.of(1, 2), { file: [Uint8Array.of(3), new ArrayBuffer(2)] }]
const FOR_CLIENTS = [...VALUES, ...BINARIES, ...unless('typed arrays', Uint16Array.of(258))]
const FOR_SERVERS = [...VALUES, ...unless('binary data between servers', ...BINARIES)]

/** Each method returns its result, what each client and server has received, and the rooms of each client. */
function sideOf({ all: servers, settle }) {
  const [clients, events] = [[], []]
  const label = (id) => clients.findIndex(({ socket }) => socket.id === id)
  const roomsOf = (rooms) =>
    Array.from(rooms, (room) => (label(room) < 0 ? JSON.stringify(room) : `#${label(room)}`))
      .toSorted()
      .join()
  const select = (namespace, { to, except, client, isLocal }) => {
    const operator = namespace.to([...to, ...(clients[client] ? [clients[client].socket.id] : [])]).except(except)
    return isLocal ? operator.local : operator
  }
  for (const [index, server] of servers.entries()) {
    const listen = (namespace) =>
      namespace
        .on('note', (...args) => events.push([index, namespace.name, args]))
        .on('ask', (value, answer) => [[index, value], 'again'].forEach((each) => answer(each)))
    listen(server.sockets).on('new_namespace', listen)
    server.of(/^\/team-\d$/).on('connection', (socket) => socket.on('disconnect', () => socket.nsp.emit('left')))
  }
  const methods = {
    async connect({ server, name }, data, rooms) {
      const [client, index] = [await connect(server, name), clients.length]
      client.socket.data = data
      await client.socket.join(rooms)
      clients.push(Object.assign(client, { answer: (_, value) => [index, value] }))
    },
    disconnect: (_, client) => void clients[client]?.socket.disconnect(),
    join: (_, client, room) => clients[client]?.socket.join(room),
    broadcast: (_, client, value) => clients[client]?.socket.connected && clients[client].socket.broadcast.emit('from', value),
    emit: (namespace, selection, values) => select(namespace, selection).emit('event', ...values),
    emitWithAck: async (namespace, selection, value) =>
      sorted(await select(namespace, selection).timeout(10_000).emitWithAck('who', value)),
    socketsJoin: (namespace, selection, rooms) => select(namespace, selection).socketsJoin(rooms),
    socketsLeave: (namespace, selection, rooms) => select(namespace, selection).socketsLeave(rooms),
    disconnectSockets: (namespace, selection, close) => select(namespace, selection).disconnectSockets(close),
    async fetchSockets(namespace, selection) {
      const sockets = await select(namespace, selection).fetchSockets()
      return sorted(sockets.map(({ id, rooms, data, handshake }) => [label(id), roomsOf(rooms), data, handshake.url, handshake.auth]))
    },
    async askSocket(namespace, client, value) {
      const socket = (await namespace.fetchSockets()).find(({ id }) => label(id) === client)
      return await socket?.timeout(10_000).emitWithAck('who', value)
    },
    serverSideEmit: (namespace, values) => namespace.serverSideEmit('note', ...values),
    serverSideEmitWithAck: async (namespace, value) => sorted(await namespace.serverSideEmitWithAck('ask', value)),
    allRooms: async ({ adapter }) => roomsOf(await adapter.allRooms()),
    serverCount: ({ name, adapter }) => (name === '/' || !isIntended('Socket.IO', 'serverCount')) && adapter.serverCount(),
  }
  const observe =
    (method) =>
    async (index, name, ...args) => {
      const namespace = await settle(servers[index].of(name))
      const result = await settle(method(namespace, ...args))
      // The goodbye of one replica may overtake the command of another that disconnects a client.
      if (isIntended('Socket.IO, GraphQL', 'messages of different replicas'))
        for (const { socket, heard } of clients)
          if (!socket.connected) heard.splice(0, Infinity, ...heard.filter(([event]) => event !== 'left'))
      const states = clients.map(({ socket, heard }) => `${socket.connected} ${roomsOf(socket.rooms)} ${sorted(heard.splice(0)).join()}`)
      return { result, events: sorted(events.splice(0)), clients: states }
    }
  return Object.fromEntries(Object.entries(methods).map(([name, method]) => [name, observe(method)]))
}

differential('Socket.IO', { seeds: sized(1, 200), calls: sized(200, 60) }, async (run) => {
  const { below, pick } = run.random
  const settings = { hasMsgpack: run.seed % 2 === 1, cleanupEmptyChildNamespaces: pick([true, false]) }
  const options = { ...settings, parser: settings.hasMsgpack ? msgpack : undefined }
  const mosaik = sideOf(await onMosaik(run, (node) => new Server({ ...options, adapter: createAdapter(node) })))
  const redis = sideOf(
    await onRedis(run, (publisher, subscriber) => new Server({ ...options, adapter: createRedisAdapter(publisher, subscriber()) })),
  )
  let connected = 0
  const some = (values, most) => Array.from({ length: below(most + 1) }, () => pick(values))
  const client = () => connected - 1 - below(8)
  const selection = (locals = [true]) => ({
    to: some(ROOMS, pick([0, 2])),
    except: some(ROOMS, 1),
    client: pick([-1, -1, -1, client()]),
    isLocal: pick([false, false, false, ...locals]),
  })
  const argumentsOf = {
    connect: () => (connected++, [pick(FOR_SERVERS), [pick(ROOMS), ...some(ROOMS, 3)]]),
    disconnect: () => [client()],
    join: () => [client(), pick(ROOMS)],
    broadcast: () => [client(), pick(FOR_CLIENTS)],
    emit: () => [selection(), some(FOR_CLIENTS, 3)],
    emitWithAck: () => [selection(unless('local.emitWithAck', true)), pick(FOR_CLIENTS)],
    socketsJoin: () => [selection(), some(ROOMS, 2)],
    socketsLeave: () => [selection(), some(ROOMS, 2)],
    disconnectSockets: () => [{ ...selection(), to: [pick(ROOMS)], except: some(ROOMS, 3) }, pick([true, false])],
    fetchSockets: () => [selection()],
    askSocket: () => [client(), pick(FOR_CLIENTS)],
    serverSideEmit: () => [some(FOR_SERVERS, 2)],
    serverSideEmitWithAck: () => [pick(FOR_SERVERS)],
    allRooms: () => [],
    serverCount: () => [],
  }
  const next = () => {
    const name = connected < 10 ? 'connect' : pick([...Object.keys(argumentsOf), 'connect', 'emit', 'emit'])
    return [name, below(3), pick(NAMESPACES), ...argumentsOf[name]()]
  }
  return { mosaik, redis, settings, next }
})
