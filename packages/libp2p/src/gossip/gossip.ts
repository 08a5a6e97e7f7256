import type { GossipSub, Message, TopicValidatorFn, TopicValidatorResult } from '@libp2p/gossipsub'
import { createWatch, MAX_GOSSIP_BYTES, MosaikError } from '@mosaik/core'
import type { Counter, Gossip, GossipTopic, GossipVerdict, Logger, PeerId, WatchSource } from '@mosaik/core'
import { componentLogger } from '@mosaik/core/internal'
import { logFailure } from '../guard.ts'
import { componentsOf, type ServiceHost } from '../host.ts'
import { Expiry, toNextTick } from '../timers.ts'
import { createPeerScore, PEER_SCORE_LIMITS } from './peer-score.ts'
import {
  BUSY_MS,
  createRouter,
  isMeshComplete,
  HeartbeatSchedule,
  GOSSIP_PROTOCOL,
  QUIET_MS,
  runHeartbeat,
  batchMessages,
  startRouter,
  stopRouter,
} from './router.ts'
import { GossipStreams } from './streams.ts'

const MAX_BUFFERED_BYTES = 16 * MAX_GOSSIP_BYTES
/**
 * Penalty that a peer gets for each message above its rate limit. For comparison, a message that fails validation costs
 * 1.
 */
const FLOOD_PENALTY = 0.05
/**
 * Factor that converts a peer's penalty to its gossipsub score. For example, each rejected message adds a penalty of 1,
 * so 8 of them give a score of -80.
 *
 * A peer with a score below 0 is pruned from the mesh. Below -80, all its messages are ignored.
 */
const POINTS_PER_PENALTY = -10

/**
 * Time for which the penalty of a disconnected peer is remembered, ms. After this time the penalty has decayed to 1/64
 * of its value.
 */
const SCORE_RETENTION_MS = 60_000

/** Router events after which the mesh may need repair. */
const CHANGES = ['subscription-change', 'gossipsub:graft', 'gossipsub:prune'] as const

interface Topic {
  readonly receive: (data: Uint8Array, from: PeerId) => GossipVerdict
  readonly neighbours: WatchSource<ReadonlySet<PeerId>>
}

/** The gossip service of a running node. It uses only connections that have passed the handshake. */
export interface GossipPart {
  readonly gossip: Gossip
  /** Leaves every topic and stops. Idempotent. */
  close(): Promise<void>
}

/**
 * Starts gossipsub. Its router is loaded when the first peer connects.
 *
 * Gossip messages are anonymous (`StrictNoSign`). If the author of a payload matters, the payload must carry its own
 * signature.
 *
 * A message's id is the hash of its topic and content. A message that is published twice is therefore sent only once.
 */
export async function createGossip(host: ServiceHost): Promise<GossipPart> {
  const gossip = new GossipOverRouter(host)
  await gossip.start()
  return { gossip, close: () => gossip.close() }
}

class GossipOverRouter implements Gossip {
  readonly #host: ServiceHost
  readonly #logger: Logger
  readonly #gossipStreams: GossipStreams
  /** The gossipsub router; undefined until it has started. */
  #router: GossipSub | undefined
  #starting: Promise<void> | undefined
  readonly #peerScore = createPeerScore(PEER_SCORE_LIMITS)
  readonly #departed: Expiry<PeerId>
  readonly #schedule: HeartbeatSchedule
  #interval: number = BUSY_MS
  #cancelHeartbeat = (): void => {}
  readonly #topics = new Map<string, Topic>()
  readonly #counters: Counters
  #unsubscribe: readonly (() => void)[] = []
  #closed = false

  constructor(host: ServiceHost) {
    const { clock, prng } = host
    const components = componentsOf(host.libp2p)
    this.#host = host
    this.#logger = componentLogger(host.logger, 'mosaik:gossip')
    this.#counters = createCounters(host)
    this.#departed = new Expiry(clock, SCORE_RETENTION_MS, (peer) => this.#peerScore.forget(peer))
    this.#schedule = new HeartbeatSchedule(clock.monotonic())
    this.#gossipStreams = new GossipStreams({
      registrar: components.registrar,
      protocol: GOSSIP_PROTOCOL,
      maxBuffered: MAX_BUFFERED_BYTES,
      clock,
      prng,
      logger: this.#logger,
    })
  }

  async start(): Promise<void> {
    const host = this.#host
    await this.#gossipStreams.listen()
    this.#unsubscribe = [
      host.onVerified((peer, connection) => {
        this.#departed.cancel(peer)
        if (this.#router === undefined) return this.#needRouter()
        this.#onChange()
        this.#gossipStreams.use(peer, connection)
      }),
      host.onLost((peer) => {
        this.#departed.start(peer)
        this.#onChange()
        this.#gossipStreams.drop(peer)
        this.#refreshAll()
      }),
    ]
    if (host.connections.value.size > 0) this.#needRouter()
  }

  #needRouter(): void {
    this.#starting ??= this.#startRouter().catch((error: unknown) => {
      this.#starting = undefined
      this.#logger.error('the gossip router could not be started, and the start will be retried when the next peer connects: %o', error)
    })
  }

  async #startRouter(): Promise<void> {
    const host = this.#host
    const score = (peer: string): number => POINTS_PER_PENALTY * this.#peerScore.penalty(peer, this.#now())
    const router = await createRouter(componentsOf(host.libp2p), this.#gossipStreams, score)
    batchMessages(router, (task) => host.clock.turn(task))
    // One validator handles all topics, including those that were never joined, so that no message is cached or
    // forwarded unchecked.
    const validate: TopicValidatorFn = (peer, message) => this.#validate(peer.toString() as PeerId, message)
    router.topicValidators = { get: () => validate } as unknown as GossipSub['topicValidators']
    router.addEventListener('subscription-change', (event) => {
      for (const { topic } of event.detail.subscriptions) this.#refresh(topic)
    })
    for (const change of CHANGES) router.addEventListener(change, () => this.#onChange())
    await startRouter(router)
    this.#router = router
    if (this.#closed) return
    for (const name of this.#topics.keys()) router.subscribe(name)
    this.#schedule.changed(this.#now())
    this.#scheduleHeartbeat(router, BUSY_MS)
    for (const peer of host.connections.value) {
      const connection = host.connection(peer)
      if (connection !== undefined) this.#gossipStreams.use(peer, connection)
    }
  }

  join(name: string, receive: Topic['receive']): GossipTopic {
    if (this.#closed) throw new MosaikError('ERR_CLOSED', `cannot join the topic ${name}: the gossip service is closed`)
    if (this.#topics.has(name)) throw new MosaikError('ERR_ALREADY_EXISTS', `the gossip topic ${name} has already been joined`)
    const topic: Topic = { receive, neighbours: createWatch<ReadonlySet<PeerId>>(new Set()) }
    this.#topics.set(name, topic)
    this.#router?.subscribe(name)
    this.#refresh(name)
    return {
      neighbours: topic.neighbours,
      publish: (data) => this.#publish(name, topic, data),
      leave: () => this.#leave(name, topic),
    }
  }

  async close(): Promise<void> {
    if (this.#closed) return
    for (const [name, topic] of this.#topics) this.#leave(name, topic)
    this.#closed = true
    for (const remove of this.#unsubscribe) remove()
    this.#cancelHeartbeat()
    this.#departed.close()
    this.#gossipStreams.close()
    await this.#starting
    if (this.#router !== undefined) await stopRouter(this.#router)
  }

  #onChange(): void {
    if (this.#closed || this.#router === undefined) return
    this.#schedule.changed(this.#now())
    if (this.#interval === QUIET_MS) this.#scheduleHeartbeat(this.#router, BUSY_MS)
  }

  #scheduleHeartbeat(router: GossipSub, interval: number): void {
    this.#cancelHeartbeat()
    this.#interval = interval
    this.#cancelHeartbeat = this.#host.clock.after(
      toNextTick(this.#now(), interval),
      () => void this.#heartbeat(router).catch(logFailure(this.#logger, 'a gossip heartbeat')),
    )
  }

  async #heartbeat(router: GossipSub): Promise<void> {
    await runHeartbeat(router).catch((error: unknown) => this.#logger.warn('a heartbeat of the gossip router failed: %o', error))
    if (this.#closed) return
    this.#scheduleHeartbeat(router, this.#schedule.next(this.#now(), isMeshComplete(router)))
    this.#gossipStreams.repair(new Set(router.getPeers().map(String)))
    this.#refreshAll()
  }

  #now(): number {
    return this.#host.clock.monotonic()
  }

  #publish(name: string, topic: Topic, data: Uint8Array): void {
    if (data.byteLength > MAX_GOSSIP_BYTES) {
      throw new MosaikError(
        'ERR_TOO_LARGE',
        `the gossip message is too large: it may have at most ${MAX_GOSSIP_BYTES} bytes, not ${data.byteLength}; send a digest and let peers pull the rest`,
      )
    }
    // Do not publish until a connected peer subscribes to the topic. Otherwise the router would mark the message as
    // seen, and would drop a later attempt to publish it.
    if (this.#topics.get(name) !== topic || topic.neighbours.value.size === 0) {
      this.#counters.unheard.add()
      return
    }
    this.#counters.published.add()
    this.#schedule.message()
    this.#router
      ?.publish(name, new Uint8Array(data))
      .catch((error: unknown) => this.#logger.warn('could not publish a gossip message on the topic %s: %o', name, error))
  }

  #leave(name: string, topic: Topic): void {
    if (this.#topics.get(name) !== topic) return
    this.#topics.delete(name)
    this.#router?.unsubscribe(name)
    topic.neighbours.close()
  }

  #validate(peer: PeerId, message: Message): TopicValidatorResult {
    this.#schedule.message()
    const verdict = this.#checkMessage(peer, message)
    this.#counters[verdict].add()
    if (verdict === 'reject') this.#peerScore.penalize(peer, 1, this.#now())
    return verdict as TopicValidatorResult // The cast is safe, because gossipsub's enum uses the same strings.
  }

  #checkMessage(peer: PeerId, { topic, data }: Message): GossipVerdict {
    const joined = this.#topics.get(topic)
    if (joined === undefined || !this.#gossipStreams.has(peer)) return 'ignore'
    if (!this.#peerScore.allow(peer, this.#now())) {
      this.#peerScore.penalize(peer, FLOOD_PENALTY, this.#now())
      return 'ignore'
    }
    if (data.byteLength > MAX_GOSSIP_BYTES) return 'reject'
    try {
      return joined.receive(data, peer)
    } catch (error) {
      this.#logger.error('a gossip receiver threw, so the message is dropped: %o', error)
      return 'ignore'
    }
  }

  /** Recomputes the neighbours of a topic: the connected peers that subscribe to it. */
  #refresh(name: string): void {
    const topic = this.#topics.get(name)
    if (topic === undefined || this.#router === undefined) return
    const subscribers = this.#router.getSubscribers(name).map(String) as PeerId[]
    const next = new Set(subscribers.filter((peer) => this.#gossipStreams.has(peer)))
    if (!sameMembers(next, topic.neighbours.value)) topic.neighbours.set(next)
  }

  #refreshAll(): void {
    for (const name of this.#topics.keys()) this.#refresh(name)
  }
}

interface Counters extends Readonly<Record<GossipVerdict, Counter>> {
  readonly published: Counter
  /** Counts the messages that were dropped because no connected peer subscribed to their topic. */
  readonly unheard: Counter
}

function createCounters({ metrics, labels }: ServiceHost): Counters {
  const received = (verdict: GossipVerdict): Counter => metrics.counter('mosaik.gossip.received', { ...labels, verdict })
  return {
    accept: received('accept'),
    ignore: received('ignore'),
    reject: received('reject'),
    published: metrics.counter('mosaik.gossip.published', labels),
    unheard: metrics.counter('mosaik.gossip.unheard', labels),
  }
}

function sameMembers(a: ReadonlySet<PeerId>, b: ReadonlySet<PeerId>): boolean {
  return a.size === b.size && a.isSubsetOf(b)
}
