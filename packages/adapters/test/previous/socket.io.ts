// The adapter of release 0.6.0, unchanged. This folder goes when the next release is the previous one.
import { MosaikError, type PeerId } from '@mosaik/core'
import { callUser, warnOnce, withoutContext } from '@mosaik/core/internal'
import {
  Adapter,
  type BroadcastOptions,
  ClusterAdapterWithHeartbeat,
  type ClusterMessage,
  type ClusterResponse,
  MessageType,
} from 'socket.io-adapter'
import { type Bus, type BusNetwork, type BusOptions, openBus, subjectPart } from './shared/bus.ts'
import { decodePayload, encodePayload, type Payload } from './shared/payload.ts'

export type { BusNetwork, BusOptions }

/** `uid` identifies the sender's adapter, of which a node has one for each namespace. */
type Frame = readonly [peer: PeerId, uid: string, payload: Payload]

/** Number of messages that may wait for the promise of a network. */
const MAX_EARLY = 65_536
/** How long requests wait for the first heartbeat of a node, ms. A node without the namespace sends none. */
const MEETING_MS = 250

/** Returns the value for Socket.IO's option `adapter`. Throws `ERR_INVALID_OPTION`. */
export function createAdapter(network: BusNetwork | PromiseLike<BusNetwork>, options?: BusOptions): (namespace: unknown) => Adapter {
  const bus = openBus<Frame>('socket.io', network, options)
  // Socket.IO calls this with `new`, which an arrow function does not allow.
  return function (namespace) {
    return withoutContext(() => new MosaikAdapter(namespace, bus))
  }
}

class MosaikAdapter extends ClusterAdapterWithHeartbeat {
  readonly #namespace: { name: string; server: { opts?: { connectionStateRecovery?: object } } } = this.nsp as never
  readonly #subject = subjectPart(this.#namespace.name)
  readonly #closed = new AbortController()
  /** The node of each other adapter of this namespace, by its `uid`. */
  readonly #nodes = new Map<string, PeerId>()
  readonly #early: [subject: string, payload: Payload][] = []
  #bus: Bus<Frame> | undefined
  /** The wait for the heartbeats that this adapter has asked for. Requests would miss the other adapters until it ends. */
  #meeting: PromiseWithResolvers<void> | undefined
  #failure: unknown
  #isClosing = false

  constructor(namespace: unknown, bus: Bus<Frame> | Promise<Bus<Frame>>) {
    super(namespace, {})
    const running = bus instanceof Promise ? bus.then((opened) => this.#run(opened)) : this.#run(bus)
    running.catch((error: unknown) => {
      this.#failure = error
      this.close() // or the timers of the base class would keep the process alive
    })
  }

  // In these four methods, the base class would hide a payload that cannot be sent, and let later calls overtake the local effect.

  override broadcast(packet: unknown, options: BroadcastOptions): Promise<void> {
    this.#share(MessageType.BROADCAST, options, { packet })
    return Promise.resolve(Adapter.prototype.broadcast.call(this, packet, options))
  }

  override addSockets(options: BroadcastOptions, rooms: string[]): Promise<void> {
    this.#share(MessageType.SOCKETS_JOIN, options, { rooms })
    return Promise.resolve(Adapter.prototype.addSockets.call(this, options, rooms))
  }

  override delSockets(options: BroadcastOptions, rooms: string[]): Promise<void> {
    this.#share(MessageType.SOCKETS_LEAVE, options, { rooms })
    return Promise.resolve(Adapter.prototype.delSockets.call(this, options, rooms))
  }

  override disconnectSockets(options: BroadcastOptions, close: boolean): Promise<void> {
    this.#share(MessageType.DISCONNECT_SOCKETS, options, { close })
    return Promise.resolve(Adapter.prototype.disconnectSockets.call(this, options, close))
  }

  override async serverCount(): Promise<number> {
    await this.#meeting?.promise
    return await super.serverCount()
  }

  override async serverSideEmit(packet: unknown[]): Promise<void> {
    if (this.#meeting !== undefined && typeof packet.at(-1) === 'function') await this.#meeting.promise
    await super.serverSideEmit(packet)
  }

  override close(): void {
    if (this.#closed.signal.aborted) return
    this.#closed.abort()
    this.#isClosing = true
    super.close()
    this.#isClosing = false
  }

  protected doPublish(message: ClusterMessage): Promise<string> {
    return this.#sendOrLog(this.#subject, message).then(() => '')
  }

  protected doPublishResponse(uid: string, response: ClusterResponse): Promise<void> {
    return this.#sendOrLog(`${this.#subject}.${uid}`, response)
  }

  /** Receives messages, and follows the nodes. Rejects when the adapter or the network closes. */
  async #run(bus: Bus<Frame>): Promise<never> {
    const { pubSub, endpoint } = (this.#bus = bus)
    using _all = pubSub.subscribe(this.#subject, (frame) => this.#receive(bus, frame))
    using _own = pubSub.subscribe(`${this.#subject}.${this.uid}`, (frame) => this.#receive(bus, frame))
    for (const [subject, payload] of this.#early.splice(0)) this.#send(subject, payload)
    if (this.#namespace.server.opts?.connectionStateRecovery)
      warnOnce(
        endpoint.logger,
        'the adapter for socket.io does not support connectionStateRecovery; remove the option, and keep messages in a Topic',
      )
    this.#closed.signal.throwIfAborted()
    this.#meet(bus)
    for (let known = pubSub.peers.value; ;) {
      const before = known
      known = await pubSub.peers.until((peers) => peers !== before, { signal: this.#closed.signal })
      for (const uid of this.#nodes.keys()) callUser('an acknowledgement of socket.io', () => this.#review(bus, uid))
      if (!known.isSubsetOf(before)) this.#meet(bus)
    }
  }

  /** Asks for everyone's heartbeat. Not every version of Socket.IO does that for a new adapter. */
  #meet({ pubSub, endpoint }: Bus<Frame>): void {
    this.init()
    if (this.#meeting !== undefined || pubSub.peers.value.size === 0) return
    const { promise, resolve } = (this.#meeting = Promise.withResolvers<void>())
    const cancel = endpoint.clock.after(MEETING_MS, resolve)
    void promise.then(() => {
      cancel()
      this.#meeting = undefined
    })
  }

  #receive(bus: Bus<Frame>, [peer, uid, payload]: Frame): void {
    if (uid === this.uid) return
    const message = decodePayload(payload) as ClusterMessage
    if (message.type === MessageType.ADAPTER_CLOSE) this.#nodes.delete(uid)
    else this.#nodes.set(uid, peer)
    if (this.#meeting !== undefined && bus.pubSub.peers.value.isSubsetOf(new Set(this.#nodes.values()))) this.#meeting.resolve()
    this.onMessage(message)
    this.#review(bus, uid)
  }

  /** Stops waiting for an adapter whose node is gone. The base class would notice that only after 10 s. */
  #review({ pubSub, endpoint }: Bus<Frame>, uid: string): void {
    const peer = this.#nodes.get(uid)
    if (peer === undefined || peer === endpoint.id || pubSub.peers.value.has(peer)) return
    this.#nodes.delete(uid)
    this.onMessage({ type: MessageType.ADAPTER_CLOSE, uid, nsp: this.#namespace.name })
  }

  #share(type: MessageType, { rooms, except, flags }: BroadcastOptions, details: object): void {
    if (flags?.local === true) return
    const data = { ...details, opts: { rooms: [...rooms], except: [...(except ?? [])], flags } }
    this.#send(this.#subject, encodePayload({ type, uid: this.uid, nsp: this.#namespace.name, data }))
  }

  #send(subject: string, payload: Payload): void {
    if (this.#bus === undefined) {
      if (this.#failure === undefined && this.#early.length < MAX_EARLY) return void this.#early.push([subject, payload])
      throw new MosaikError('ERR_OFFLINE', 'the network of the adapter for socket.io has not started; await createNetwork first', {
        cause: this.#failure,
      })
    }
    const { pubSub, endpoint } = this.#bus
    try {
      pubSub.publish(subject, [endpoint.id, this.uid, payload])
    } catch (error) {
      // Handlers of `disconnect` often emit while the process stops, and must not crash it.
      if (!MosaikError.is(error, 'ERR_CLOSED')) throw error
      if (!this.#isClosing)
        warnOnce(endpoint.logger, 'socket.io reaches only local clients, because the network has closed; close socket.io first')
    }
  }

  /** The base class would swallow the error. */
  #sendOrLog(subject: string, message: object): Promise<void> {
    try {
      this.#send(subject, encodePayload(message))
    } catch (error) {
      this.#bus?.endpoint.logger.error('socket.io could not send a message to the other replicas: %o', error)
    }
    return Promise.resolve()
  }
}
