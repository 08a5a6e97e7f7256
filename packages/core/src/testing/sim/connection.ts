import { MosaikError } from '../../check/error.ts'
import type { PeerId } from '../../id/types.ts'
import type { Logger } from '../../log/logger.ts'
import type { SimEvent } from './event-queue.ts'
import type { SimHost } from './host.ts'
import type { Medium } from './medium.ts'
import type { PacketOrder, SimStream, StreamConnection, StreamMessage } from './sim-stream.ts'
import { digestBytes } from './trace.ts'

/** A gossip message, and what it is told by: made once for all who hear it. */
export interface GossipMessage {
  readonly data: Uint8Array
  readonly digest: number
  readonly key: string
}

/** The part of an endpoint that its connections see. */
export interface ConnectionOwner {
  readonly id: PeerId
  readonly logger: Logger
  /** The other side asks for a stream. */
  onRequest(end: ConnectionEnd, id: number, protocol: string): void
  /** The other side has joined or left a gossip topic. */
  onTopic(end: ConnectionEnd, topic: string, joined: boolean): void
  onGossip(end: ConnectionEnd, topic: string, message: GossipMessage): void
  /** It would drop this message. */
  hasSeen(topic: string, message: GossipMessage): boolean
  /** The end has died: forget it. */
  onEndDead(end: ConnectionEnd): void
}

export interface Packet {
  /** In the trace. */
  readonly kind: string
  /** Keeps its messages in order. */
  readonly order: PacketOrder
  readonly bytes?: Uint8Array | undefined
  /** Of `bytes`, where it is known. */
  readonly digest?: number
  readonly deliver: (far: ConnectionEnd) => void
}

/** Messages that one end keeps for a way that is cut. More than a full window for every stream means a bug above. */
const MAX_WAITING = 100_000
const HEADER_BYTES = 16

/** One end of a connection. Each end lives and dies by what it can notice itself. */
export class ConnectionEnd implements StreamConnection {
  readonly endpoint: ConnectionOwner
  readonly host: SimHost
  /** This side has opened the connection. */
  readonly dialled: boolean
  readonly streams: Map<number, SimStream> = new Map()
  /** For gossip, in order. */
  readonly gossipOrder: PacketOrder = { last: 0 }
  state: 'pending' | 'alive' | 'dead' = 'pending'
  /** One side has said goodbye. */
  isClosingGracefully = false
  other!: ConnectionEnd
  /** Nothing that this end sends may arrive before. */
  earliestArrival = 0
  /** Bytes of gossip under way. */
  gossipBytes = 0
  #sentGoodbye = false
  #lastArrival = 0
  #waiting: Packet[] = []
  #lossTimer: { readonly event: SimEvent; readonly answered: boolean } | undefined
  readonly #medium: Medium
  constructor(medium: Medium, endpoint: ConnectionOwner, host: SimHost, dialled: boolean) {
    this.#medium = medium
    this.endpoint = endpoint
    this.host = host
    this.dialled = dialled
  }

  get remotePeer(): PeerId {
    return this.other.endpoint.id
  }

  get logger(): Logger {
    return this.endpoint.logger
  }

  /** The ids of streams of both sides never meet. */
  streamId(sequence: number): number {
    return sequence * 2 + (this.dialled ? 0 : 1)
  }

  toStream(id: number, { deliver, ...message }: StreamMessage): void {
    this.send({
      ...message,
      deliver: (far) => {
        const stream = far.streams.get(id)
        if (stream !== undefined) deliver(stream)
      },
    })
  }

  forget(id: number): void {
    this.streams.delete(id)
  }

  /** Brings a message to the other end, after all earlier ones of its lane; when the way is cut it waits here. */
  send(message: Packet): void {
    if (this.state === 'dead' || this.host.state === 'dead') return
    if (this.#waiting.length === 0 && !this.#isCut()) return this.#transmit(message)
    if (this.#waiting.length < MAX_WAITING) this.#waiting.push(message)
    else this.die(new MosaikError('ERR_CLOSED', `the connection to ${this.remotePeer} was lost: too much waits for it`))
  }

  /** Sends what waited, as far as the way is open again. */
  flush(): void {
    while (this.#waiting.length > 0 && this.state !== 'dead' && !this.#isCut()) this.#transmit(this.#waiting.shift() as Packet)
  }

  /** Ends in an orderly way: what was sent arrives first, then the other end learns that it is over. */
  goodbye(error: MosaikError): void {
    if (this.state === 'dead') return
    const farewell = new MosaikError('ERR_CLOSED', `${this.endpoint.id} hung up`)
    this.isClosingGracefully = true
    this.#sentGoodbye = this.#waiting.length === 0 && !this.#isCut()
    this.send({
      kind: 'goodbye',
      order: { last: this.#lastArrival },
      deliver: (far) => {
        far.isClosingGracefully = true
        far.die(farewell)
      },
    })
    this.die(error)
  }

  /** This end is over: every stream of it is reset, nothing is told to the other end. */
  die(error: Error): void {
    if (this.state === 'dead') return
    this.state = 'dead'
    this.#waiting = []
    this.#cancelLossTimer()
    for (const stream of [...this.streams.values()]) stream.finish(error)
    this.endpoint.onEndDead(this)
    this.other.reassess()
  }

  /** Looks again whether the other end can still be heard, and how its silence would be noticed. */
  reassess(): void {
    const { other, host } = this
    const { network } = this.#medium
    const isSilent = other.host.state !== 'running' || network.isBlocked(other.host, host)
    if (this.state !== 'alive' || host.state === 'dead' || (other.state === 'alive' && !isSilent) || other.#sentGoodbye) {
      return this.#cancelLossTimer()
    }
    // A living process answers a keep-alive of a connection that it has forgotten; the others are only silent.
    const answered = other.state === 'dead' && !isSilent && !this.#isCut()
    if (this.#lossTimer !== undefined && (this.#lossTimer.answered || !answered)) return
    this.#cancelLossTimer()
    const detail = answered ? 'the other side has forgotten it' : 'nothing was heard for too long'
    const delayMs = answered ? this.#medium.refusedMs(host, other.host) : this.#medium.idleMs(host)
    const error = (): MosaikError => new MosaikError('ERR_CLOSED', `the connection to ${this.remotePeer} was lost: ${detail}`)
    this.#lossTimer = { answered, event: host.after(delayMs, 'idle', () => this.die(error())) }
  }

  #isCut(): boolean {
    return this.host.state !== 'running' || this.#medium.network.isBlocked(this.host, this.other.host)
  }

  #cancelLossTimer(): void {
    if (this.#lossTimer !== undefined) this.host.cancel(this.#lossTimer.event)
    this.#lossTimer = undefined
  }

  #transmit({ kind, order, bytes, digest = bytes === undefined ? 0 : digestBytes(bytes), deliver }: Packet): void {
    const { other, host } = this
    const { network, timeline, trace } = this.#medium
    const size = (bytes?.length ?? 0) + HEADER_BYTES
    const at = Math.max(network.arrival(host, other.host, size, timeline.now), order.last, this.earliestArrival)
    order.last = at
    this.#lastArrival = Math.max(this.#lastArrival, at)
    timeline.at(at, other.host, kind, () => {
      if (other.state !== 'alive') return
      trace.note({ time: timeline.now, kind, from: host.label, to: other.host.label, size, digest })
      deliver(other)
    })
  }
}

/** Both ends of a new connection, pending. */
export function connectEnds(
  medium: Medium,
  dialer: [ConnectionOwner, SimHost],
  acceptor: [ConnectionOwner, SimHost],
): [ConnectionEnd, ConnectionEnd] {
  const near = new ConnectionEnd(medium, ...dialer, true)
  const far = new ConnectionEnd(medium, ...acceptor, false)
  near.other = far
  far.other = near
  return [near, far]
}
