import {
  type Allowance,
  type ByteStream,
  CloseReasons,
  createAllowance,
  createInboundGate,
  createLink,
  deadline,
  type GossipTopic,
  type GossipVerdict,
  MosaikError,
  type PeerId,
  sleep,
} from '@mosaik/core'
import type { ReportedSuspicion } from '../../logic/suspicions.ts'
import { MAX_SUSPICIONS_PER_MESSAGE } from '../../wire/limits.ts'
import { LOSS_PROTOCOL, lossTopic } from '../../wire/protocols.ts'
import { decodeSuspicions, encodeSuspicions, MAX_SUSPICION_MESSAGE_BYTES } from '../../wire/suspicions.ts'
import { type DiscoveryContext, refuseStream } from '../context.ts'

const INBOUND = { total: 128, perPeer: 4 }
/** What happens at one moment is told in one message. */
const GATHER_MS = 10
const SEND_TIMEOUT_MS = 5000
/** Losses taken from one neighbour: so many at once, then 20 a second. Each may make a node renew its entry, which everybody hears. */
const RATE_LIMIT = { burst: MAX_SUSPICIONS_PER_MESSAGE, everyMs: 50 }

/** Tells everyone of news by gossip, and single peers of all losses that hold over links; hears of both. */
export class SuspicionGossip {
  /** Returns the keys of those that are news, so that others should hear of them. */
  onReceived: (suspicions: readonly ReportedSuspicion[]) => readonly string[] = () => []
  readonly #node: DiscoveryContext
  readonly #report: (keys: readonly string[]) => readonly ReportedSuspicion[]
  /** Keys of losses that a neighbour is still to be told. A message is under way to each that is listed. */
  readonly #unsent = new Map<PeerId, Set<string>>()
  /** Neighbours that do not speak the protocol: of the first release. */
  readonly #unsupported = new Set<PeerId>()
  readonly #allowances = new Map<PeerId, Allowance>()
  readonly #gate = createInboundGate(INBOUND)
  readonly #topic: GossipTopic

  /** `report` gives those of these losses that still hold. */
  constructor(node: DiscoveryContext, report: (keys: readonly string[]) => readonly ReportedSuspicion[]) {
    this.#node = node
    this.#report = report
    this.#topic = node.endpoint.gossip.join(lossTopic(node.endpoint.networkId), (data, from) => this.#receiveGossip(data, from))
    node.scope.add(() => this.#topic.leave())
  }

  /** Tells everyone. */
  broadcast(keys: readonly string[]): void {
    const suspicions = this.#report(keys)
    if (suspicions.length === 0) return
    this.#node.metrics.lossesTold.add()
    this.#topic.publish(encodeSuspicions(suspicions))
  }

  sendTo(peer: PeerId, keys: Iterable<string>): void {
    if (this.#unsupported.has(peer)) return
    const unsent = this.#unsent.get(peer)
    for (const key of keys) unsent?.add(key)
    if (unsent !== undefined) return
    const first = new Set(keys)
    if (first.size === 0) return
    this.#unsent.set(peer, first)
    const started = this.#node.scope.spawn(async (signal) => {
      try {
        await this.#sendAll(peer, first, signal)
      } finally {
        this.#unsent.delete(peer)
      }
    })
    if (!started) this.#unsent.delete(peer)
  }

  /** No longer a neighbour. */
  forget(peer: PeerId): void {
    this.#unsupported.delete(peer)
    this.#allowances.delete(peer)
  }

  /** Forgets disconnected peers that `forget` was not called for, since they never were neighbours. */
  prune(): void {
    const connected = this.#node.endpoint.connections.value
    for (const peer of [...this.#unsupported, ...this.#allowances.keys()]) if (!connected.has(peer)) this.forget(peer)
  }

  /** Serves one inbound stream: one message, which is answered with the end of the link. */
  accept(stream: ByteStream): void {
    const { clock } = this.#node.endpoint
    const leave = this.#gate.enter(stream.peerId)
    if (leave === undefined) return refuseStream(stream, clock)
    const link = createLink(stream, { clock, maxMessageBytes: MAX_SUSPICION_MESSAGE_BYTES })
    const forget = this.#node.scope.add(() => link.abort(CloseReasons.GracefulShutdown))
    link.onMessage((message) => {
      this.broadcast(this.#receive(message, stream.peerId))
      void link.close(CloseReasons.Success)
    })
    void link.closed.then(() => {
      forget()
      leave()
    })
  }

  #receiveGossip(data: Uint8Array, from: PeerId): GossipVerdict {
    try {
      // What is known already has gone through this node before.
      return this.#receive(data, from).length > 0 ? 'accept' : 'ignore'
    } catch (error) {
      this.#node.log.debug('refused losses from %s: %s', from, error instanceof Error ? error.message : error)
      return 'reject'
    }
  }

  /** Throws `ERR_PROTOCOL`. */
  #receive(message: Uint8Array, from: PeerId): readonly string[] {
    this.#node.metrics.lossesHeard.add()
    return this.onReceived(this.#allowed(decodeSuspicions(message), from))
  }

  #allowed(suspicions: readonly ReportedSuspicion[], from: PeerId): readonly ReportedSuspicion[] {
    const now = this.#node.endpoint.clock.monotonic()
    const allowance = this.#allowances.get(from) ?? createAllowance(RATE_LIMIT.burst, RATE_LIMIT.everyMs)
    this.#allowances.set(from, allowance)
    const allowed = suspicions.filter(() => {
      if (allowance.nextAt() > now) return false
      allowance.spend(now)
      return true
    })
    this.#node.metrics.lossesIgnored.add(suspicions.length - allowed.length)
    return allowed
  }

  async #sendAll(peer: PeerId, unsent: Set<string>, signal: AbortSignal): Promise<void> {
    const { clock } = this.#node.endpoint
    while (unsent.size > 0) {
      await sleep(clock, GATHER_MS, { signal })
      const keys = [...unsent].slice(0, MAX_SUSPICIONS_PER_MESSAGE)
      for (const key of keys) unsent.delete(key)
      const suspicions = this.#report(keys)
      if (suspicions.length > 0 && !(await this.#send(peer, suspicions, signal))) return
    }
  }

  /** False when it was not told. Other neighbours tell it then, or the next one that it meets. */
  async #send(peer: PeerId, suspicions: readonly ReportedSuspicion[], signal: AbortSignal): Promise<boolean> {
    const { endpoint, log, metrics } = this.#node
    const late = (): Error => new MosaikError('ERR_TIMEOUT', `${peer} has not answered within ${SEND_TIMEOUT_MS} ms`)
    try {
      const stream = await deadline(endpoint.clock, SEND_TIMEOUT_MS, (inner) => this.#open(peer, inner), late, { signal })
      const link = createLink(stream, { clock: endpoint.clock, maxMessageBytes: 0, firstMessageMs: SEND_TIMEOUT_MS })
      link.send(encodeSuspicions(suspicions))
      metrics.lossesTold.add()
      const { code } = await link.closed
      return code === CloseReasons.Success.code
    } catch (error) {
      signal.throwIfAborted()
      log.debug('telling %s of %d losses: %s', peer, suspicions.length, error instanceof Error ? error.message : error)
      return false
    }
  }

  async #open(peer: PeerId, signal: AbortSignal): Promise<ByteStream> {
    const { endpoint } = this.#node
    try {
      return await endpoint.open(peer, LOSS_PROTOCOL, { signal })
    } catch (error) {
      if (MosaikError.is(error, 'ERR_UNREACHABLE') && endpoint.connections.value.has(peer)) this.#unsupported.add(peer)
      throw error
    }
  }
}
