import type { Connection, Stream } from '@libp2p/interface'
import { type Gauge, joinAddress, type Logger, MosaikError, type PeerId, sleep } from '@mosaik/core'
import { backoff, componentLogger } from '@mosaik/core/internal'
import { logFailure } from '../guard.ts'
import { componentsOf, type ServiceHost } from '../host.ts'
import { Expiry } from '../timers.ts'
import { framed } from './frames.ts'
import { type PunchedPort, HolePuncher } from './hole-punch.ts'
import { createPunchPlan, type PunchPlan, COOLDOWN_MS } from './logic/punch-plan.ts'
import { MAX_OFFERED, type UpgradeOffer, offerFrame, readPunchedPort, readOffer } from './logic/upgrade-offer.ts'
import { publicUdpAddress } from './public-ip-ranges.ts'

/** Protocol in which two peers on a relayed connection exchange their direct addresses. */
export const UPGRADE_PROTOCOL = '/mosaik/upgrade/1.1'
/** Timeout of one attempt to replace a relayed connection with a direct one, including the dials of both sides, ms. */
const EXCHANGE_TIMEOUT = 15_000
const DIAL_TIMEOUT = 2_000
/**
 * Delay between dialling the peer's advertised addresses and dialling its hole-punched port, ms.
 *
 * The advertised addresses go first because the two nodes may be behind the same router. The punched port then rarely
 * works: few routers let a node inside reach the router's own public address (hairpinning).
 */
const PUNCHED_PORT_DELAY = 250
/**
 * Backoff for retrying a failed attempt to replace a relayed connection with a direct one. A retry may succeed because
 * networks change.
 *
 * Two hole punches for one peer must be at least `PUNCH_INTERVAL` apart. Even with jitter, no delay here is shorter
 * than that, so every retry may punch a new hole.
 */
const RETRY = { initial: 40_000, factor: 2, max: 10 * 60_000, jitter: 0.25 } as const
const MAX_STREAMS = 4

/**
 * Replaces relayed connections with direct ones. The dialer of the relayed connection starts these steps:
 * 1. The two nodes exchange their addresses.
 * 2. The dialer dials the peer's addresses, and the port that the peer has opened in its NAT by hole punching.
 * 3. If that fails, the peer dials in the other direction.
 */
export async function createDirectUpgrades(host: ServiceHost): Promise<{ close(): Promise<void> }> {
  const upgrades = new DirectUpgrades(host)
  await upgrades.start()
  return upgrades
}

/** The state of one attempt to replace a relayed connection with a direct one. Both sides use it. */
interface Attempt {
  readonly peer: PeerId
  readonly relayed: Connection
  /** The UDP port that this node has opened in its NAT for the peer, by hole punching. */
  ownPort?: PunchedPort | undefined
  /** The address at which this node dials the UDP port that the peer has opened by hole punching. */
  peerPort?: string
  /** The reason to log if the connection stays relayed. */
  why?: string
}

class DirectUpgrades {
  readonly #host: ServiceHost
  readonly #logger: Logger
  readonly #plan: PunchPlan = createPunchPlan()
  /** Timers that delete the hole-punching state of disconnected peers. */
  readonly #departed: Expiry<PeerId>
  readonly #holePuncher: HolePuncher
  readonly #closed = new AbortController()
  readonly #running = new Set<Promise<void>>()
  readonly #answering = new Set<PeerId>()
  readonly #relayed = new Set<PeerId>()
  readonly #gauge: Gauge
  readonly #punched = new WeakSet<Connection>()
  #removals: readonly (() => void)[] = []

  constructor(host: ServiceHost) {
    this.#host = host
    this.#logger = componentLogger(host.logger, 'mosaik:upgrade')
    this.#gauge = host.metrics.gauge('mosaik.network.connections.relayed', host.labels)
    this.#departed = new Expiry(host.clock, COOLDOWN_MS, (peer) => this.#plan.forget(peer))
    this.#holePuncher = new HolePuncher(host, this.#logger, this.#plan)
  }

  async start(): Promise<void> {
    const host = this.#host
    const { registrar } = componentsOf(host.libp2p)
    const answer = (stream: Stream, connection: Connection): void => this.#track(this.#answer(stream, connection))
    const limits = { maxInboundStreams: MAX_STREAMS, maxOutboundStreams: MAX_STREAMS, runOnLimitedConnection: true }
    await registrar.handle(UPGRADE_PROTOCOL, answer, limits)
    this.#removals = [
      host.onVerified((peer, connection) => this.#consider(peer, connection)),
      host.onLost((peer) => {
        this.#note(peer, false)
        if (this.#plan.has(peer)) this.#departed.start(peer)
      }),
      host.onBroken((peer, connection) => {
        if (this.#punched.has(connection)) this.#plan.broke(peer, host.clock.monotonic())
      }),
    ]
    for (const peer of host.connections.value) {
      const connection = host.connection(peer)
      if (connection !== undefined) this.#consider(peer, connection)
    }
  }

  async close(): Promise<void> {
    for (const remove of this.#removals) remove()
    this.#closed.abort(new MosaikError('ERR_CLOSED', 'the endpoint is closed'))
    this.#departed.close()
    await Promise.all(this.#running)
    this.#holePuncher.close()
    const { registrar } = componentsOf(this.#host.libp2p)
    await registrar.unhandle(UPGRADE_PROTOCOL)
  }

  #track(work: Promise<void>): void {
    const done: Promise<void> = work
      .catch(logFailure(this.#logger, 'upgrading a relayed connection'))
      .finally(() => this.#running.delete(done))
    this.#running.add(done)
  }

  #consider(peer: PeerId, connection: Connection): void {
    this.#departed.cancel(peer)
    this.#note(peer, isRelayed(connection))
    if (connection.direction === 'outbound' && isRelayed(connection)) this.#track(this.#improve(peer, connection))
  }

  #note(peer: PeerId, relayed: boolean): void {
    if (relayed) this.#relayed.add(peer)
    else this.#relayed.delete(peer)
    this.#gauge.set(this.#relayed.size)
  }

  /**
   * Keeps trying to replace the relayed connection with a direct one. Stops when that succeeds, or when `relayed` is no
   * longer the current connection to the peer.
   */
  async #improve(peer: PeerId, relayed: Connection): Promise<void> {
    const { clock, prng, metrics, labels } = this.#host
    const gone = new AbortController()
    relayed.addEventListener('close', () => gone.abort(), { once: true })
    const signal = AbortSignal.any([this.#closed.signal, gone.signal])
    const pause = (ms: number): Promise<void> => sleep(clock, ms, { signal }).catch(() => {})
    const delays = backoff(RETRY, prng)
    const cooldown = this.#plan.cooldown(peer, clock.monotonic())
    if (cooldown > 0) {
      this.#logRelayReason(peer, 'direct connections to the peer keep breaking')
      await pause(cooldown)
    }
    while (!this.#closed.signal.aborted && this.#host.connection(peer) === relayed && relayed.status === 'open') {
      const attempt: Attempt = { peer, relayed }
      await this.#ask(attempt).catch((error) =>
        this.#logger.debug('the upgrade from a relayed to a direct connection with %s failed: %o', peer, error),
      )
      const result = this.#conclude(attempt)
      if (result !== undefined) metrics.counter('mosaik.relay.upgrades', { ...labels, result }).add()
      if (result !== 'relayed') return
      await pause(delays.next().value)
    }
  }

  /**
   * Returns how the peer is connected after an attempt to replace a relayed connection with a direct one.
   *
   * The method inspects the current connection, because the attempt's own result can mislead. The attempt exchanges its
   * messages over the relayed connection, which may close as soon as a direct one exists. So even a successful attempt
   * can end with an error.
   */
  #conclude({ peer, relayed, ownPort, peerPort, why }: Attempt): 'direct' | 'punched' | 'relayed' | undefined {
    const current = this.#host.connection(peer)
    if (this.#closed.signal.aborted || current === undefined || (isRelayed(current) && current !== relayed)) return undefined
    if (current === relayed) {
      if (why !== undefined) this.#logRelayReason(peer, why)
      return 'relayed'
    }
    const isAtPeerPort = peerPort !== undefined && current.remoteAddr.toString().startsWith(peerPort)
    if (!isAtPeerPort && ownPort?.listener.isTaken !== true) return 'direct'
    this.#punched.add(current)
    this.#plan.succeeded(peer)
    this.#logger.info('connected to %s directly, through both NATs', peer)
    return 'punched'
  }

  #logRelayReason(peer: PeerId, why: string): void {
    if (this.#plan.isNewReason(peer, why)) this.#logger.info('the connection to %s stays on the relay: %s', peer, why)
  }

  /**
   * Runs one attempt to replace a relayed connection with a direct one. Called on the node that dialled the relayed
   * connection.
   */
  async #ask(attempt: Attempt): Promise<void> {
    const { peer, relayed } = attempt
    const signal = this.#within(EXCHANGE_TIMEOUT)
    const { from, why } = await this.#holePuncher.origin(relayed, signal)
    const stream = await relayed.newStream(UPGRADE_PROTOCOL, { signal, maxOutboundStreams: MAX_STREAMS, runOnLimitedConnection: true })
    try {
      const frames = framed(stream)
      await frames.write(offerFrame({ addresses: direct(this.#host), from }), signal)
      const theirs = readOffer(await frames.read(signal), peer)
      attempt.why = whyRelayed(why, theirs)
      if (await this.#dial(attempt, theirs)) {
        // Best effort: the relayed connection, and this stream with it, may already be closed.
        await frames.write(true, signal).catch(() => {})
        return
      }
      attempt.ownPort = await this.#holePuncher.punch(peer, relayed, theirs.from, signal)
      await frames.write(attempt.ownPort === undefined ? {} : { door: attempt.ownPort.address }, signal)
      await frames.read(signal)
      await stream.close({ signal })
    } catch (error) {
      stream.abort(error as Error)
      throw error
    }
  }

  /** Runs one attempt to connect directly, on the side that accepted the relayed connection. */
  async #answer(stream: Stream, relayed: Connection): Promise<void> {
    const peer = relayed.remotePeer.toString() as PeerId
    // An upgrade request makes this node dial addresses that the peer chooses. So allow only one request per peer at a
    // time, and only on the peer's current relayed connection.
    if (this.#answering.has(peer) || !isRelayed(relayed) || this.#host.connection(peer) !== relayed) {
      stream.abort(
        new MosaikError(
          'ERR_PROTOCOL',
          'refused a request to connect directly: an attempt is already running, or the request did not arrive on the current relayed connection',
        ),
      )
      return
    }
    const signal = this.#within(EXCHANGE_TIMEOUT)
    const attempt: Attempt = { peer, relayed }
    this.#answering.add(peer)
    try {
      const frames = framed(stream)
      const theirs = readOffer(await frames.read(signal), peer)
      const [{ from, why }, ownPort] = await Promise.all([
        this.#holePuncher.origin(relayed, signal),
        this.#holePuncher.punch(peer, relayed, theirs.from, signal),
      ])
      attempt.ownPort = ownPort
      attempt.why = whyRelayed(why, theirs)
      await frames.write(offerFrame({ addresses: direct(this.#host), from, door: ownPort?.address }), signal)
      const answer = await frames.read(signal)
      if (answer !== true) await frames.write(await this.#dial(attempt, { ...theirs, door: readPunchedPort(answer) }), signal)
      await stream.close({ signal })
    } catch (error) {
      this.#logger.debug('the upgrade to a direct connection that %s requested ended with an error: %o', peer, error)
      stream.abort(error as Error)
    } finally {
      this.#answering.delete(peer)
      this.#conclude(attempt)
    }
  }

  /**
   * Tries to connect to the peer directly, and returns true on success. First dials the `addresses` that the peer has
   * offered. If that has not succeeded after a short delay, also dials `door`: the UDP port that the peer has opened in
   * its NAT by hole punching.
   */
  async #dial(attempt: Attempt, { addresses, door }: UpgradeOffer): Promise<boolean> {
    const { peer } = attempt
    const race = new AbortController()
    const signal = AbortSignal.any([race.signal, this.#within(DIAL_TIMEOUT)])
    const ordinary =
      addresses.length === 0
        ? Promise.reject(new Error('the peer has offered no direct addresses'))
        : this.#host.upgrade(peer, addresses, { signal })
    const udpAddress = publicUdpAddress(door ?? '')
    const enter = async (): Promise<void> => {
      if (udpAddress === undefined) throw new Error('the peer has offered no hole-punched port')
      const isConnected = ordinary.then(
        () => true,
        () => false,
      )
      if ((await Promise.race([isConnected, sleep(this.#host.clock, PUNCHED_PORT_DELAY, { signal })])) === true) return
      attempt.peerPort = `/ip${udpAddress.family}/${udpAddress.host}/udp/${udpAddress.port}/quic-v1`
      await this.#host.upgrade(peer, [joinAddress(attempt.peerPort, peer)], { signal, isEphemeral: true })
    }
    try {
      await Promise.any([ordinary, enter()])
      return true
    } catch (error) {
      const why = (error as AggregateError).errors.map(({ message }: Error) => message).join('; ')
      this.#logger.debug('%s cannot be dialled directly: %s', peer, why)
      return false
    } finally {
      race.abort(new MosaikError('ERR_CLOSED', 'this dial was cancelled because the attempt to connect directly has finished'))
    }
  }

  #within(ms: number): AbortSignal {
    return AbortSignal.any([this.#closed.signal, AbortSignal.timeout(ms)])
  }
}

/** True for a connection through a relay. */
function isRelayed(connection: Connection): boolean {
  return connection.remoteAddr.toString().includes('/p2p-circuit')
}

/** Returns this node's addresses that do not go through a relay. */
function direct(host: ServiceHost): string[] {
  return host.addresses.value.filter((address) => !address.includes('/p2p-circuit')).slice(0, MAX_OFFERED)
}

const whyRelayed = (why: string | undefined, theirs: UpgradeOffer): string =>
  why ??
  (theirs.from === undefined ? 'the peer cannot use UDP' : 'hole punching failed, perhaps because one side is behind a symmetric NAT')
