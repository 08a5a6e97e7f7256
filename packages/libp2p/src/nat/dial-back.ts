import type { Connection, Stream } from '@libp2p/interface'
import { type CanonicalValue, type Logger, MosaikError, type PeerId, splitAddress } from '@mosaik/core'
import { componentLogger } from '@mosaik/core/internal'
import { multiaddr } from '@multiformats/multiaddr'
import { distance } from '../dial/logic/dial-order.ts'
import { logFailure } from '../guard.ts'
import { componentsOf, type ServiceHost } from '../host.ts'
import { framed } from './frames.ts'
import { observedAddress } from './observed-address.ts'
import { publicHost } from './public-ip-ranges.ts'

/**
 * Protocol for testing whether a node is reachable. The node sends a list of ports, and the peer dials them at the IP
 * address that the request came from.
 */
const DIAL_BACK_PROTOCOL = '/mosaik/reach/1.0'
/** Maximum number of ports in a dial-back request. */
const MAX_PORTS = 4
const PORT = /^(?:udp\/[1-9]\d{0,4}\/quic-v1|tcp\/[1-9]\d{0,4})$/
const DIAL_TIMEOUT = 2_000
const CHECK_TIMEOUT = 10_000
/**
 * Minimum time between two queries for this node's observed address (the address at which a peer sees this node), ms.
 */
const ASK_INTERVAL = 10_000
/**
 * Interval between this node's requests to be dialled back, ms. It applies while the node's public IP address stays the
 * same, and all its ports are reached.
 */
const CHECK_INTERVAL = 30 * 60_000
/** Pause after a check that failed or missed a port, ms. It doubles with each further miss, up to `CHECK_INTERVAL`. */
const RETRY_INTERVAL = 90_000
/**
 * Minimum time between two dial-backs to the same peer, ms. In a dial-back, this node dials a peer at that peer's
 * request, so that the peer learns whether it is reachable.
 *
 * In any period of this length, this node also dials back at most `MAX_ANSWERED` different peers.
 */
const ANSWER_INTERVAL = 60_000
const MAX_ANSWERED = 4_096

type Family = '/ip4/' | '/ip6/'

/** The IP address at which peers observe this node, with the result of the last dial-back. */
interface Observation {
  readonly host: string
  readonly reached: Reached
  /** Time at which the next dial-back is due. */
  readonly dueAt: number
  /** Pause that follows the next dial-back if it misses a port, ms. */
  readonly retry: number
}

const NONE_REACHED: Reached = new Map()

/**
 * Discovers public addresses that lead to this node but belong to no local interface. Examples are a cloud's 1:1 NAT
 * and a container with a published port. The steps are:
 * 1. This node asks a verified peer on the internet which IP address this node's connection comes from.
 * 2. The peer dials this node back at that IP address.
 * 3. This node announces the addresses at which the peer reached it.
 */
export async function createDialBack(host: ServiceHost): Promise<{ close(): Promise<void> }> {
  const dialBack = new DialBack(host)
  const { registrar } = componentsOf(host.libp2p)
  await registrar.handle(DIAL_BACK_PROTOCOL, (stream, connection) => dialBack.answer(stream, connection), { maxInboundStreams: 1 })
  const remove = host.onVerified((_, connection) => dialBack.connected(connection))
  return {
    async close() {
      remove()
      dialBack.close()
      await registrar.unhandle(DIAL_BACK_PROTOCOL)
    },
  }
}

class DialBack {
  readonly #host: ServiceHost
  readonly #logger: Logger
  readonly #closed = new AbortController()
  readonly #observations = new Map<Family, Observation>()
  /** Peers that were recently dialled back, with the time; oldest first. */
  readonly #answered = new Map<PeerId, number>()
  #checks: Promise<void> = Promise.resolve()
  /**
   * Earliest time at which this node may next check whether it is reachable from the internet. It keeps checks at least
   * `ASK_INTERVAL` apart: a new connection to a public peer triggers a check, but not before this time.
   */
  #notBefore = 0
  #due = Number.POSITIVE_INFINITY
  #cancel = (): void => undefined

  constructor(host: ServiceHost) {
    this.#host = host
    this.#logger = componentLogger(host.logger, 'mosaik:reach')
  }

  close(): void {
    this.#cancel()
    this.#closed.abort(new MosaikError('ERR_CLOSED', 'the endpoint is closed'))
  }

  connected(connection: Connection): void {
    if (isPublic(connection)) this.#checkAt(this.#notBefore)
  }

  /**
   * Schedules a check of whether this node is reachable from the internet. Does nothing if a check is already due at or
   * before `time`.
   */
  #checkAt(time: number): void {
    const { clock } = this.#host
    if (time >= this.#due || this.#closed.signal.aborted) return
    this.#cancel()
    this.#due = time
    this.#cancel = clock.after(Math.max(0, time - clock.monotonic()), () => {
      this.#due = Number.POSITIVE_INFINITY
      this.#notBefore = clock.monotonic() + ASK_INTERVAL
      this.#checks = this.#checks.then(() => this.#check()).catch(logFailure(this.#logger, "checking this node's public address"))
    })
  }

  /**
   * Checks this node's reachability with the help of a random connected peer on the internet, and schedules the next
   * check.
   */
  async #check(): Promise<void> {
    const { clock, connections, prng } = this.#host
    const open = [...connections.value].flatMap((peer) => this.#host.connection(peer) ?? []).filter(isPublic)
    const connection = open[prng.uint32() % open.length]
    if (connection === undefined) return
    let pause = RETRY_INTERVAL
    try {
      pause = await this.#ask(connection, AbortSignal.any([this.#closed.signal, AbortSignal.timeout(CHECK_TIMEOUT)]))
    } catch (error) {
      this.#logger.debug('the reachability check, in which %s dials this node back, failed: %o', connection.remotePeer.toString(), error)
    }
    this.#checkAt(clock.monotonic() + pause)
  }

  /**
   * Asks the peer for this node's public IP address, as the peer sees it. If that address is new or is due for another
   * check, also asks the peer to dial this node back. Returns the delay until the next check, ms.
   */
  async #ask(connection: Connection, signal: AbortSignal): Promise<number> {
    const host = publicHost(await observedAddress(this.#host.libp2p, connection, signal))
    if (host === undefined) return CHECK_INTERVAL
    const family: Family = host.includes(':') ? '/ip6/' : '/ip4/'
    const now = this.#host.clock.monotonic()
    const last = this.#observations.get(family)
    if (last?.host === host && now < last.dueAt) return last.dueAt - now
    const before = last?.host === host ? last.reached : NONE_REACHED
    const retry = last?.host === host ? last.retry : RETRY_INTERVAL
    this.#learn(family, { host, reached: before, dueAt: now, retry })
    const ports = this.#has(host, before) ? [] : this.#ports(family)
    const answers = ports.length === 0 ? [] : await askToDial(connection, ports, signal)
    const reached = afterCheck(before, new Map(ports.map((port, i) => [`${family}${host}/${port}`, answers[i] === true])))
    const isFailing = [...reached.values()].some((failures) => failures > 0)
    const hasMissed = isFailing || reached.size < ports.length
    // An announced address that has just failed is checked again soon, however long another port has been closed.
    const pause = isFailing ? RETRY_INTERVAL : hasMissed ? retry : CHECK_INTERVAL
    this.#learn(family, { host, reached, dueAt: now + pause, retry: hasMissed ? Math.min(2 * pause, CHECK_INTERVAL) : RETRY_INTERVAL })
    if (ports.length > 0) this.#count(reached.size > 0 ? 'reached' : 'unreached')
    this.#logger.debug('peers see this node at %s, and can reach %d of its %d ports there', host, reached.size, ports.length)
    return pause
  }

  /**
   * Returns true if this node already advertises a public address with the IP address `host`. In that case it need not
   * ask peers to test that IP address by dialling back.
   *
   * The addresses in `found` are ignored here. They are advertised only because earlier dial-backs succeeded, so they
   * must be tested again.
   */
  #has(host: string, found: Reached): boolean {
    const direct = this.#host.addresses.value.filter((address) => distance(address) === 'public')
    return direct.some((address) => publicHost(address) === host && !found.has(splitAddress(address).address))
  }

  /** Returns the non-loopback ports that this node listens on, each with its transport, such as `udp/4001/quic-v1`. */
  #ports(family: Family): string[] {
    const listeners = componentsOf(this.#host.libp2p).transportManager.getListeners()
    const addresses = listeners.flatMap((listener) => listener.getAddrs()).map(String)
    const outside = addresses.filter((address) => address.startsWith(family) && distance(address) !== 'local')
    const ports = outside.map((address) => address.split('/').slice(3).join('/').split('/p2p/')[0]!)
    return [...new Set(ports)].filter((port) => PORT.test(port)).slice(0, MAX_PORTS)
  }

  #learn(family: Family, observation: Observation): void {
    const before = this.#observations.get(family)?.reached ?? NONE_REACHED
    this.#observations.set(family, observation)
    for (const address of observation.reached.keys()) if (!before.has(address)) this.#logger.info('this node is reachable at %s', address)
    for (const address of before.keys())
      if (!observation.reached.has(address)) this.#logger.info('this node is no longer reachable at %s', address)
    this.#host.announce(
      'reach',
      [...this.#observations.values()].flatMap(({ reached }) => [...reached.keys()]),
    )
  }

  /** Serves a dial-back request. It dials only the IP address that the request came from. */
  async answer(stream: Stream, connection: Connection): Promise<void> {
    const signal = AbortSignal.any([this.#closed.signal, AbortSignal.timeout(CHECK_TIMEOUT)])
    const peer = connection.remotePeer.toString() as PeerId
    const address = connection.remoteAddr.toString()
    const host = publicHost(address)
    try {
      if (host === undefined || !isPublic(connection) || this.#host.connection(peer) !== connection || !this.#tryAdmit(peer))
        throw new MosaikError(
          'ERR_PROTOCOL',
          `refused a dial-back request: only verified peers with a public address are dialled back, at most once in ${ANSWER_INTERVAL / 1_000} s`,
        )
      const frames = framed(stream)
      const ports = readPorts(await frames.read(signal))
      const results = ports.map((port) => this.#dial(`${address.startsWith('/ip6/') ? '/ip6/' : '/ip4/'}${host}/${port}/p2p/${peer}`))
      await frames.write(await Promise.all(results), signal)
      await stream.close({ signal })
    } catch (error) {
      this.#logger.debug('the dial-back request of %s failed: %o', peer, error)
      stream.abort(error as Error)
    }
  }

  #tryAdmit(peer: PeerId): boolean {
    const now = this.#host.clock.monotonic()
    for (const [other, time] of this.#answered) {
      if (now - time < ANSWER_INTERVAL) break
      this.#answered.delete(other)
    }
    if (this.#answered.has(peer) || this.#answered.size >= MAX_ANSWERED) return false
    this.#answered.set(peer, now)
    return true
  }

  /** Returns true if the peer completes a handshake at `address`. The connection is closed at once. */
  async #dial(address: string): Promise<boolean> {
    const signal = AbortSignal.any([this.#closed.signal, AbortSignal.timeout(DIAL_TIMEOUT)])
    try {
      const connection = await componentsOf(this.#host.libp2p).transportManager.dial(multiaddr(address), { signal })
      connection.abort(new MosaikError('ERR_CLOSED', 'the connection was opened only to test reachability, and is no longer needed'))
      return true
    } catch {
      return false
    }
  }

  #count(result: 'reached' | 'unreached'): void {
    this.#host.metrics.counter('mosaik.network.reach', { ...this.#host.labels, result }).add()
  }
}

const isPublic = ({ remoteAddr }: Connection): boolean => distance(remoteAddr.toString()) === 'public'

async function askToDial(connection: Connection, ports: readonly string[], signal: AbortSignal): Promise<readonly CanonicalValue[]> {
  const stream = await connection.newStream(DIAL_BACK_PROTOCOL, { signal })
  try {
    const frames = framed(stream)
    await frames.write([...ports], signal)
    const answers = await frames.read(signal)
    if (!Array.isArray(answers)) throw new MosaikError('ERR_PROTOCOL', 'a dial-back response must be a list')
    await stream.close({ signal })
    return answers
  } catch (error) {
    stream.abort(error as Error)
    throw error
  }
}

/** Validates the ports of a dial-back request. Throws `ERR_PROTOCOL` if they are malformed. */
export function readPorts(value: CanonicalValue): readonly string[] {
  const isPort = (port: unknown): boolean => typeof port === 'string' && PORT.test(port) && Number(port.split('/')[1]) < 65_536
  if (!Array.isArray(value) || value.length > MAX_PORTS || !value.every(isPort))
    throw new MosaikError('ERR_PROTOCOL', `a dial-back request must be a list of at most ${MAX_PORTS} ports (udp/4001/quic-v1, tcp/4001)`)
  return value as readonly string[]
}

/**
 * The addresses of this node that a peer has confirmed as reachable by dialling back. Each maps to the number of checks
 * that have failed since its last confirmation.
 */
export type Reached = ReadonlyMap<string, number>

/** Number of consecutive failed checks after which an address is withdrawn. */
const MAX_FAILURES = 2

/**
 * Returns the addresses of this node that count as reachable after a dial-back check. In that check, a peer tries to
 * dial each address, and `answers` tells whether it succeeded. A previously confirmed address (in `before`) is dropped
 * only after `MAX_FAILURES` failed checks in a row.
 */
export function afterCheck(before: Reached, answers: ReadonlyMap<string, boolean>): Reached {
  const next = new Map<string, number>()
  for (const [address, isReached] of answers) {
    const failures = isReached ? 0 : (before.get(address) ?? MAX_FAILURES) + 1
    if (failures < MAX_FAILURES) next.set(address, failures)
  }
  return next
}
