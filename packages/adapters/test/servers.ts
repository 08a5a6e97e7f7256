import { EventEmitter } from 'node:events'
import type { Namespace, Server, Socket } from 'socket.io'

export interface Client {
  readonly socket: Socket
  /** The name and arguments of each event that the client has received. */
  readonly heard: unknown[][]
  /** Returns the acknowledgement for an event. The client sends none while this is undefined. */
  answer: ((...args: unknown[]) => unknown) | undefined
}

interface Packet {
  readonly type: number
  readonly data?: unknown
  readonly id?: number
}

interface Parser {
  readonly Decoder: new () => { on(event: 'decoded', listener: (packet: Packet) => void): unknown; add(chunk: unknown): void }
}

/** Connects a client without a network. It uses the server's parser, and takes the place of Engine.IO's socket. */
export function connect(io: Server, name: string = '/'): Promise<Client> {
  const { promise, resolve } = Promise.withResolvers<Client>()
  const decoder = new (io._parser as unknown as Parser).Decoder()
  const connection = Object.assign(new EventEmitter(), {
    protocol: 4,
    readyState: 'open',
    transport: { writable: true },
    request: { headers: {}, connection: {}, url: '/', _query: {} },
    write: (chunk: unknown) => queueMicrotask(() => decoder.add(chunk)),
    close() {
      connection.readyState = 'closed'
      connection.emit('close', 'forced close')
    },
  })
  const send = (packet: Packet): void => {
    for (const chunk of io.encoder.encode({ ...packet, nsp: name })) connection.emit('data', chunk)
  }
  let client: Client
  decoder.on('decoded', ({ type, data, id }) => {
    if (type === 0) {
      const socket = (io._nsps.get(name) as Namespace).sockets.get((data as { sid: string }).sid) as Socket
      resolve((client = { socket, heard: [], answer: undefined }))
    } else if (type === 2) {
      client.heard.push(data as unknown[])
      if (id !== undefined && client.answer !== undefined) send({ type: 3, id, data: [client.answer(...(data as unknown[]))] })
    }
  })
  ;(io as unknown as { onconnection(connection: unknown): void }).onconnection(connection)
  send({ type: 0 })
  return promise
}
