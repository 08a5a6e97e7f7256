import DHT from 'bittorrent-dht'
import { createHash } from 'node:crypto'
import { createSocket, type RemoteInfo, type Socket } from 'node:dgram'
import { EventEmitter } from 'node:events'
import { isIP } from 'node:net'
import { type Clock, type Logger, MosaikError, peerIdFromPublicKey, silentLogger, verify } from '@mosaik/core'
import { deadline } from '@mosaik/core/internal'
import { askDns } from '../../dial/dns.ts'
import { guarded } from '../../guard.ts'
import type { WritableDhtKey, DhtKey } from './keys.ts'
import { isKrpcResponse } from './logic/krpc-response.ts'

/**
 * Timeout of one `get` or `put`, ms. An operation usually takes a few seconds, because it waits for DHT nodes that no
 * longer respond.
 */
const QUERY_MS = 15_000
/** Maximum number of queries in flight. Further ones are queued. */
const CONCURRENCY = 64

/** The newest value that the DHT's nodes returned for a key. */
export interface MainlineItem {
  readonly bytes: Uint8Array
  /** Sequence number of the value. The DHT keeps the value with the highest one. */
  readonly seq: number
}

/** A client of the Mainline DHT. */
export interface MainlineDht {
  /**
   * Returns the item under a key, or undefined if there is none. Rejects with `ERR_UNREACHABLE` if no node responds,
   * with `ERR_TIMEOUT` or with `ERR_CLOSED`.
   */
  get(dhtKey: DhtKey): Promise<MainlineItem | undefined>
  /**
   * Stores an item under a key. Rejects with the same errors as `get`. Also rejects if every DHT node that was asked
   * already has an item whose sequence number is `item.seq` or higher.
   */
  put(dhtKey: WritableDhtKey, item: MainlineItem): Promise<void>
  close(): void
}

/**
 * Opens a client of the Mainline DHT. `nodes` are its bootstrap nodes, each `host:port`. Rejects with `ERR_UNREACHABLE`
 * if none of them resolves, or with the signal's reason.
 */
export async function openMainlineDht(
  clock: Clock,
  nodes: readonly string[],
  signal: AbortSignal,
  logger: Logger = silentLogger,
  openSocket: () => Socket = () => createSocket('udp4'),
): Promise<MainlineDht> {
  const bootstrap = await resolved(nodes, signal)
  const dht = new DHT({ bootstrap, concurrency: CONCURRENCY, socket: new ReadOnlySocket(openSocket(), logger), verify: isSigned })
  const closed = new AbortController()
  let failure: Error | undefined
  const onFailure = (error: Error): void => {
    failure = error
    logger.debug('the Mainline DHT client reports: %s', error.message)
  }
  dht.on('error', onFailure).on('warning', onFailure)

  const query = async <T>(ask: (done: (error: Error | null, answer: T) => void) => void): Promise<T> => {
    const answer = (): Promise<T> => new Promise((resolve, reject) => ask((error, got) => (error ? reject(error) : resolve(got))))
    const late = (): Error => new MosaikError('ERR_TIMEOUT', `a query to the Mainline DHT took more than ${QUERY_MS} ms`)
    const got = await deadline(clock, QUERY_MS, answer, late, closed)
    if (dht.nodes.toArray().length > 0) return got
    const why = failure === undefined ? '' : ` (${failure.message})`
    throw new MosaikError('ERR_UNREACHABLE', `no node of the Mainline DHT answered${why}; the bootstrap nodes are ${nodes.join(', ')}`)
  }

  return {
    async get({ publicKey, salt }) {
      const key = createHash('sha1').update(publicKey).update(salt ?? '').digest() // prettier-ignore
      const item = await query<{ v: Buffer; seq: number } | null>((done) => dht.get(key, optional(salt), done))
      return item === null ? undefined : { bytes: item.v, seq: item.seq }
    },
    async put({ publicKey, salt, sign }, { bytes, seq }) {
      const item = {
        k: Buffer.from(publicKey),
        ...optional(salt),
        v: Buffer.from(bytes),
        seq,
        sign: (text: Uint8Array) => Buffer.from(sign(text)),
      }
      await query<void>((done) => dht.put(item, (error) => done(error, undefined)))
    },
    close() {
      closed.abort(new MosaikError('ERR_CLOSED', 'the Mainline DHT client was closed'))
      dht.destroy()
    },
  }
}

const optional = (salt: Uint8Array | undefined): { salt?: Buffer } => (salt === undefined ? {} : { salt: Buffer.from(salt) })

const isSigned = (signature: Uint8Array, bytes: Uint8Array, publicKey: Uint8Array): boolean =>
  publicKey.length === 32 && verify(peerIdFromPublicKey(publicKey), bytes, signature)

/**
 * Resolves the names of the bootstrap nodes. The library would use `dns.lookup`, which cannot be cancelled and keeps
 * the process alive.
 */
async function resolved(nodes: readonly string[], signal: AbortSignal): Promise<readonly string[]> {
  const lookUp = async (node: string): Promise<string> => {
    const [host = '', port] = node.split(':')
    return `${isIP(host) === 0 ? (await askDns((resolver) => resolver.resolve4(host), signal))[0] : host}:${port}`
  }
  const found = await Promise.allSettled(nodes.map(lookUp))
  signal.throwIfAborted()
  const addresses = found.flatMap((each) => (each.status === 'fulfilled' ? each.value : []))
  if (addresses.length > 0) return addresses
  throw new MosaikError('ERR_UNREACHABLE', `none of the Mainline DHT's bootstrap nodes could be resolved: ${nodes.join(', ')}`)
}

/**
 * The bencoded field that marks a DHT query as coming from a read-only node (BEP 43). Every encoded query ends with the
 * 14 bytes `1:t2:…1:y1:qe` (`TAIL_BYTES`), and this field is inserted just before them.
 */
const READ_ONLY = Buffer.from('2:roi1e')
const TAIL_BYTES = 14

/**
 * The UDP socket that `bittorrent-dht` uses. It passes only well-formed responses to the library, and drops all other
 * packets. This node therefore never serves queries of other DHT nodes.
 */
class ReadOnlySocket extends EventEmitter {
  readonly #socket: Socket
  #isClosed = false

  constructor(socket: Socket, logger: Logger) {
    super()
    this.#socket = socket
    const onPacket = (packet: Buffer, from: RemoteInfo): void => {
      if (this.#isClosed) return
      if (isKrpcResponse(packet.toString('latin1'))) this.emit('message', packet, from)
      else logger.debug('dropped a packet from %s: not a well-formed KRPC response', from.address)
    }
    this.#socket.on('message', guarded(logger, 'handling a KRPC response', onPacket))
    this.#socket.on('error', (error) => this.emit('error', error))
    this.#socket.on('close', () => this.emit('close'))
  }

  /**
   * Sends a DHT query, after inserting the flag that marks this node as read-only (BEP 43). The socket is not bound in
   * advance: sending the first packet binds it to a free port.
   */
  send(packet: Buffer, _offset: number, _length: number, port: number, host: string): void {
    if (this.#isClosed) return
    const parts = [packet.subarray(0, -TAIL_BYTES), READ_ONLY, packet.subarray(-TAIL_BYTES)]
    try {
      this.#socket.send(parts, port, host, (error) => void (error && this.emit('error', error)))
    } catch (error) {
      // Emit the error instead of throwing it. The DHT library also calls `send` from its timers, where nothing would
      // catch an exception.
      this.emit('error', error)
    }
  }

  close(): void {
    this.#isClosed = true
    this.#socket.close()
  }
}
