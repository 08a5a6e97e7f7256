import type { Connection } from '@libp2p/interface'
import { lpStream } from '@libp2p/utils'
import { createWatch, type Gauge, type Logger, MosaikError, sleep, type Watch, type WatchSource } from '@mosaik/core'
import { componentLogger } from '@mosaik/core/internal'
import { multiaddr } from '@multiformats/multiaddr'
import { varint } from 'multiformats'
import { spreadByDistance } from '../dial/logic/dial-order.ts'
import type { ServiceHost } from '../host.ts'

const RESERVE_TIMEOUT = 10_000
/**
 * Interval at which a reservation at a relay is renewed, ms. Relays keep a reservation for at least an hour. The expiry
 * time in the relay's response is ignored, because the relay's clock may differ from this node's.
 */
const RENEW_INTERVAL = 30 * 60_000
/** Maximum number of addresses that are announced per relay. */
const MAX_ADDRESSES = 8

/** Holds this node's reservations at relays, and announces its addresses through them. */
export class Reservations {
  readonly logger: Logger
  readonly #host: ServiceHost
  readonly #gauge: Gauge
  readonly #addresses = new Map<string, readonly string[]>()
  readonly #held: WatchSource<ReadonlySet<string>> = createWatch<ReadonlySet<string>>(new Set())

  constructor(host: ServiceHost) {
    this.#host = host
    this.logger = componentLogger(host.logger, 'mosaik:relay')
    this.#gauge = host.metrics.gauge('mosaik.relay.reservations', host.labels)
  }

  /** The relays at which this node currently has a reservation, by the address passed to `hold`. */
  get relays(): Watch<ReadonlySet<string>> {
    return this.#held
  }

  /** Makes a reservation at the relay and renews it until the relay disconnects. Rejects if the relay refuses. */
  async hold(relay: string, first: Connection, closed: AbortSignal): Promise<void> {
    let connection: Connection | undefined = first
    try {
      while (connection !== undefined && !closed.aborted) {
        const given = await reserveSlot(connection, AbortSignal.any([closed, AbortSignal.timeout(RESERVE_TIMEOUT)]))
        if (!this.#addresses.has(relay)) this.logger.info('this node is reachable through the relay %s', relay)
        this.#publish(relay, relayedAddresses(this.#host, relay, connection, given))
        await renewalDue(this.#host, connection, closed)
        connection = openConnection(this.#host, connection)
      }
    } finally {
      this.#publish(relay, [])
    }
  }

  close(): void {
    this.#held.close()
  }

  #publish(relay: string, texts: readonly string[]): void {
    if (texts.length === 0) this.#addresses.delete(relay)
    else this.#addresses.set(relay, texts)
    if (this.#held.value.has(relay) !== this.#addresses.has(relay)) this.#held.set(new Set(this.#addresses.keys()))
    this.#gauge.set(this.#addresses.size)
    this.#host.announce('relay', [...new Set([...this.#addresses.values()].flat())])
  }
}

/** Resolves when the reservation must be renewed: after `RENEW_INTERVAL`, or when its connection closes. */
async function renewalDue(host: ServiceHost, connection: Connection, signal: AbortSignal): Promise<void> {
  const gone = new AbortController()
  const onClose = (): void => gone.abort()
  connection.addEventListener('close', onClose, { once: true })
  if (connection.status !== 'open') onClose()
  await sleep(host.clock, RENEW_INTERVAL, { signal: AbortSignal.any([signal, gone.signal]) }).catch(() => {})
  connection.removeEventListener('close', onClose)
}

/** Returns `last` if it is still open, and otherwise any other open connection to the same relay. */
function openConnection(host: ServiceHost, last: Connection): Connection | undefined {
  if (last.status === 'open') return last
  return host.libp2p.getConnections(last.remotePeer).find(({ status }) => status === 'open')
}

/**
 * Returns the addresses at which peers can reach this node through a relay. They are built from the address at which
 * this node knows the relay, and from the addresses that the relay advertises. A relay lists its TLS addresses last, so
 * they do not displace the others, which are the only ones that nodes of 0.11.0 can dial.
 */
function relayedAddresses(host: ServiceHost, server: string, { remotePeer }: Connection, given: readonly string[]): readonly string[] {
  const suffix = `/p2p/${remotePeer}`
  const whole = [server, ...given].map((text) => (text.endsWith(suffix) ? text : `${text}${suffix}`))
  return spreadByDistance(whole, MAX_ADDRESSES).map((text) => `${text}/p2p-circuit/p2p/${host.id}`)
}

export const HOP_PROTOCOL = '/libp2p/circuit/relay/0.2.0/hop'
const MAX_ANSWER_BYTES = 16 * 1024
/** The protobuf encoding of `HopMessage { type: RESERVE }`. */
const RESERVE = new Uint8Array([0x08, 0x00])
const OK = 100
const REFUSALS: Readonly<Record<number, string>> = {
  200: 'the relay has no free slot for another client',
  201: 'the relay has reached a resource limit',
  202: 'permission denied; is the relay in the same network as this node?',
}

/** Requests or renews a reservation at a relay. Returns the addresses that the relay advertises for itself. */
async function reserveSlot(connection: Connection, signal: AbortSignal): Promise<readonly string[]> {
  const stream = await connection.newStream(HOP_PROTOCOL, { signal })
  try {
    const messages = lpStream(stream, { maxDataLength: MAX_ANSWER_BYTES })
    await messages.write(RESERVE, { signal })
    const answer = (await messages.read({ signal })).subarray()
    await stream.close({ signal })
    return readAnswer(answer)
  } catch (error) {
    stream.abort(error as Error)
    throw error
  }
}

/**
 * Parses the `HopMessage` that responds to a reservation request, and returns the relay's addresses. The reservation's
 * expiry time is ignored, because it is given by the relay's clock, which may differ from this node's.
 */
function readAnswer(message: Uint8Array): readonly string[] {
  let status: unknown
  let slot: Uint8Array = new Uint8Array()
  for (const [field, value] of fieldsOf(message)) {
    if (field === 5) status = value
    else if (field === 3 && typeof value === 'object') slot = value
  }
  if (status !== OK) {
    throw new MosaikError(
      'ERR_UNREACHABLE',
      `the relay refused a reservation (status ${status}): ${REFUSALS[status as number] ?? 'no reason is known'}`,
    )
  }
  return [...fieldsOf(slot)].flatMap(([field, value]) => (field === 2 && typeof value === 'object' ? addressText(value) : []))
}

/** Yields the fields of a protobuf message. Only varint and length-delimited fields are supported. */
function* fieldsOf(message: Uint8Array): Generator<readonly [number, number | Uint8Array]> {
  let at = 0
  const next = (): number => {
    const [value, length] = varint.decode(message, at)
    at += length
    return value
  }
  while (at < message.length) {
    const tag = next()
    const value = next()
    if ((tag & 7) === 0) yield [tag >>> 3, value]
    else if ((tag & 7) === 2) yield [tag >>> 3, message.subarray(at, (at += value))]
    else throw new MosaikError('ERR_PROTOCOL', `the relay's response has a protobuf field of the unexpected wire type ${tag & 7}`)
  }
}

/** Decodes a binary multiaddr. Returns an empty list if this node cannot parse it. */
function addressText(bytes: Uint8Array): string[] {
  try {
    return [multiaddr(bytes).toString()]
  } catch {
    return []
  }
}
