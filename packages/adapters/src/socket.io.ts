/**
 * An adapter for Socket.IO 4.
 *
 * ```ts
 * import { createAdapter } from '@mosaik/adapters/socket.io'
 *
 * const io = new Server(server, { adapter: createAdapter(network) })
 * ```
 *
 * @module
 */
import type { Duration } from '@mosaik/core'
import { check, optionNames } from '@mosaik/core/internal'
import type { Adapter } from 'socket.io-adapter'
import { type BusNetwork, type BusOptions, openBus } from './shared/bus.ts'
import { MosaikAdapter } from './socket-io/adapter.ts'
import { clusterOf } from './socket-io/cluster.ts'
import type { Frame } from './socket-io/messages.ts'

export type { BusNetwork, BusOptions }

/** The options of `createAdapter`. */
export interface SocketIoOptions extends BusOptions {
  /** How long `fetchSockets` and `serverSideEmit` wait for the responses of the other servers. Default: 5 s. */
  requestsTimeout?: Duration
}

const NAMES = optionNames<SocketIoOptions>(
  'the adapter for socket.io',
  { name: true, requestsTimeout: true },
  {
    key: 'name instead',
    channelPrefix: 'name instead',
    parser: 'nothing in its place, because the adapter encodes payloads itself',
  },
)

/** Returns the value for Socket.IO's option `adapter`. Throws `ERR_INVALID_OPTION`. */
export function createAdapter(network: BusNetwork | PromiseLike<BusNetwork>, options?: SocketIoOptions): (namespace: unknown) => Adapter {
  // As in the Redis adapter, a number may be text, and 0 selects the default.
  const given = check.options('options', options).requestsTimeout
  const requestsTimeout = check.duration('requestsTimeout', Number(given) === 0 ? undefined : Number(given) || given || undefined, {
    default: '5s',
  })
  const bus = openBus<Frame>('socket.io', network, options, NAMES)
  const cluster = bus instanceof Promise ? bus.then(clusterOf) : clusterOf(bus)
  if (cluster instanceof Promise) cluster.catch(() => {}) // every call reports it
  // Socket.IO calls this with `new`, which an arrow function does not allow.
  return function (namespace) {
    return new MosaikAdapter(namespace, cluster, requestsTimeout)
  }
}
