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
import type { ReportedLoss } from '../../logic/suspicions.ts'
import { MAX_LOSSES_TOLD } from '../../wire/limits.ts'
import { LOSS_PROTOCOL, lossTopic } from '../../wire/protocols.ts'
import { decodeLosses, encodeLosses, MAX_LOSS_MESSAGE_BYTES } from '../../wire/suspicions.ts'
import { type NodeContext, turnAway } from '../context.ts'

const INBOUND = { total: 128, perPeer: 4 }
/** What happens at one moment is told in one message. */
const GATHER_MS = 10
const TELL_MS = 5000
/** Losses taken from one neighbour: so many at once, then 20 a second. Each may make a node renew its entry, which everybody hears. */
const TAKEN = { burst: MAX_LOSSES_TOLD, everyMs: 50 }

/** Tells everyone of news by gossip, and single peers of all losses that hold over links; hears of both. */
export class LossMessenger {
  /** Returns the keys of those that are news, so that others should hear of them. */
  onHeard: (losses: readonly ReportedLoss[]) => readonly string[] = () => []
  readonly #node: NodeContext
  readonly #report: (keys: readonly string[]) => readonly ReportedLoss[]
  /** Keys of losses that a neighbour is still to be told. A message is under way to each that is listed. */
  readonly #untold = new Map<PeerId, Set<string>>()
  /** Neighbours that do not speak the protocol: of the first release. */
  readonly #mute = new Set<PeerId>()
  readonly #taken = new Map<PeerId, Allowance>()
  readonly #gate = createInboundGate(INBOUND)
  readonly #topic: GossipTopic

  /** `report` gives those of these losses that still hold. */
  constructor(node: NodeContext, report: (keys: readonly string[]) => readonly ReportedLoss[]) {
    this.#node = node
    this.#report = report
    this.#topic = node.endpoint.gossip.join(lossTopic(node.endpoint.networkId), (data, from) => this.#overhear(data, from))
    node.scope.add(() => this.#topic.leave())
  }

  /** Tells everyone. */
  spread(keys: readonly string[]): void {
    const losses = this.#report(keys)
    if (losses.length === 0) return
    this.#node.meters.lossesTold.add()
    this.#topic.publish(encodeLosses(losses))
  }

  tell(peer: PeerId, keys: Iterable<string>): void {
    if (this.#mute.has(peer)) return
    const untold = this.#untold.get(peer)
    for (const key of keys) untold?.add(key)
    if (untold !== undefined) return
    const first = new Set(keys)
    if (first.size === 0) return
    this.#untold.set(peer, first)
    const started = this.#node.scope.spawn(async (signal) => {
      try {
        await this.#tellAll(peer, first, signal)
      } finally {
        this.#untold.delete(peer)
      }
    })
    if (!started) this.#untold.delete(peer)
  }

  /** No longer a neighbour. */
  forget(peer: PeerId): void {
    this.#mute.delete(peer)
    this.#taken.delete(peer)
  }

  /** Forgets disconnected peers that `forget` was not called for, since they never were neighbours. */
  prune(): void {
    const connected = this.#node.endpoint.connections.value
    for (const peer of [...this.#mute, ...this.#taken.keys()]) if (!connected.has(peer)) this.forget(peer)
  }

  /** Serves one inbound stream: one message, which is answered with the end of the link. */
  accept(stream: ByteStream): void {
    const { clock } = this.#node.endpoint
    const leave = this.#gate.enter(stream.peerId)
    if (leave === undefined) return turnAway(stream, clock)
    const link = createLink(stream, { clock, maxMessageBytes: MAX_LOSS_MESSAGE_BYTES })
    const forget = this.#node.scope.add(() => link.abort(CloseReasons.GracefulShutdown))
    link.onMessage((message) => {
      this.spread(this.#hear(message, stream.peerId))
      void link.close(CloseReasons.Success)
    })
    void link.closed.then(() => {
      forget()
      leave()
    })
  }

  #overhear(data: Uint8Array, from: PeerId): GossipVerdict {
    try {
      // What is known already has gone through this node before.
      return this.#hear(data, from).length > 0 ? 'accept' : 'ignore'
    } catch (error) {
      this.#node.log.debug('refused losses from %s: %s', from, error instanceof Error ? error.message : error)
      return 'reject'
    }
  }

  /** Throws `ERR_PROTOCOL`. */
  #hear(message: Uint8Array, from: PeerId): readonly string[] {
    this.#node.meters.lossesHeard.add()
    return this.onHeard(this.#allowed(decodeLosses(message), from))
  }

  #allowed(losses: readonly ReportedLoss[], from: PeerId): readonly ReportedLoss[] {
    const now = this.#node.endpoint.clock.monotonic()
    const allowance = this.#taken.get(from) ?? createAllowance(TAKEN.burst, TAKEN.everyMs)
    this.#taken.set(from, allowance)
    const allowed = losses.filter(() => {
      if (allowance.nextAt() > now) return false
      allowance.spend(now)
      return true
    })
    this.#node.meters.lossesIgnored.add(losses.length - allowed.length)
    return allowed
  }

  async #tellAll(peer: PeerId, untold: Set<string>, signal: AbortSignal): Promise<void> {
    const { clock } = this.#node.endpoint
    while (untold.size > 0) {
      await sleep(clock, GATHER_MS, { signal })
      const keys = [...untold].slice(0, MAX_LOSSES_TOLD)
      for (const key of keys) untold.delete(key)
      const losses = this.#report(keys)
      if (losses.length > 0 && !(await this.#tell(peer, losses, signal))) return
    }
  }

  /** False when it was not told. Other neighbours tell it then, or the next one that it meets. */
  async #tell(peer: PeerId, losses: readonly ReportedLoss[], signal: AbortSignal): Promise<boolean> {
    const { endpoint, log, meters } = this.#node
    const late = (): Error => new MosaikError('ERR_TIMEOUT', `${peer} has not answered within ${TELL_MS} ms`)
    try {
      const stream = await deadline(endpoint.clock, TELL_MS, (inner) => this.#open(peer, inner), late, { signal })
      const link = createLink(stream, { clock: endpoint.clock, maxMessageBytes: 0, firstMessageMs: TELL_MS })
      link.send(encodeLosses(losses))
      meters.lossesTold.add()
      const { code } = await link.closed
      return code === CloseReasons.Success.code
    } catch (error) {
      signal.throwIfAborted()
      log.debug('telling %s of %d losses: %s', peer, losses.length, error instanceof Error ? error.message : error)
      return false
    }
  }

  async #open(peer: PeerId, signal: AbortSignal): Promise<ByteStream> {
    const { endpoint } = this.#node
    try {
      return await endpoint.open(peer, LOSS_PROTOCOL, { signal })
    } catch (error) {
      if (MosaikError.is(error, 'ERR_UNREACHABLE') && endpoint.connections.value.has(peer)) this.#mute.add(peer)
      throw error
    }
  }
}
