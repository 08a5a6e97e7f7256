import type { Connection } from '@libp2p/interface'
import { lpStream } from '@libp2p/utils'
import { componentLogger, createWatch, type Gauge, type Logger, MosaikError, sleep, type Watch, type WatchSource } from '@mosaik/core'
import { multiaddr } from '@multiformats/multiaddr'
import { varint } from 'multiformats'
import { isTlsText, spreadByDistance } from '../dial/logic/dial-order.ts'
import type { ServiceHost } from '../host.ts'

const RESERVE_TIMEOUT = 10_000
/** How often a slot is renewed, ms. Relays keep one for at least an hour; the expiry that they state is ignored, since their clock may differ. */
const RENEW_INTERVAL = 30 * 60_000
/** Addresses of one relay that are announced. */
const MAX_ADDRESSES = 8

/** The slots that this node holds at relays. Its addresses through them are announced. */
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

  /** The relays that hold a slot for this node now, by the addresses that `hold` was given. */
  get relays(): Watch<ReadonlySet<string>> {
    return this.#held
  }

  /** Takes a slot at the other end of a connection, and renews it until that is gone. Rejects when it refuses. */
  async hold(relay: string, first: Connection, closed: AbortSignal): Promise<void> {
    let connection: Connection | undefined = first
    try {
      while (connection !== undefined && !closed.aborted) {
        const given = await reserveSlot(connection, AbortSignal.any([closed, AbortSignal.timeout(RESERVE_TIMEOUT)]))
        if (!this.#addresses.has(relay)) this.logger.info('reachable through the relay %s', relay)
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

/** Settles when the slot is to be renewed: after a while, or when its connection is gone. */
async function renewalDue(host: ServiceHost, connection: Connection, signal: AbortSignal): Promise<void> {
  const gone = new AbortController()
  const onClose = (): void => gone.abort()
  connection.addEventListener('close', onClose, { once: true })
  if (connection.status !== 'open') onClose()
  await sleep(host.clock, RENEW_INTERVAL, { signal: AbortSignal.any([signal, gone.signal]) }).catch(() => {})
  connection.removeEventListener('close', onClose)
}

/** The connection, or another one to the same relay that took its place. */
function openConnection(host: ServiceHost, last: Connection): Connection | undefined {
  if (last.status === 'open') return last
  return host.libp2p.getConnections(last.remotePeer).find(({ status }) => status === 'open')
}

/** Where this node is reached through a relay: by the address we know it by, and by those it gives out. Released nodes cannot dial TLS. */
function relayedAddresses(host: ServiceHost, server: string, { remotePeer }: Connection, given: readonly string[]): readonly string[] {
  const suffix = `/p2p/${remotePeer}`
  const whole = [server, ...given.filter((text) => !isTlsText(text))].map((text) => (text.endsWith(suffix) ? text : `${text}${suffix}`))
  return spreadByDistance(whole, MAX_ADDRESSES).map((text) => `${text}/p2p-circuit/p2p/${host.id}`)
}

export const HOP_PROTOCOL = '/libp2p/circuit/relay/0.2.0/hop'
const MAX_ANSWER_BYTES = 16 * 1024
/** `HopMessage { type: RESERVE }` */
const RESERVE = new Uint8Array([0x08, 0x00])
const OK = 100
const REFUSALS: Readonly<Record<number, string>> = {
  200: 'it has no free slot',
  201: 'it has reached a limit of its own',
  202: 'it relays for other peers only; is it in the same network?',
}

/** Asks a relay for a slot, or renews the one that this node holds. Returns the addresses that the relay gives for itself. */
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

/** Reads the `HopMessage` that answers a request for a slot. When the slot expires is not read: it is a time of the relay's clock. */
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
      `the relay refused a slot (status ${status}): ${REFUSALS[status as number] ?? 'no reason is known'}`,
    )
  }
  return [...fieldsOf(slot)].flatMap(([field, value]) => (field === 2 && typeof value === 'object' ? addressText(value) : []))
}

/** The fields of a protobuf message, as far as integers and byte strings go. */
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
    else throw new MosaikError('ERR_PROTOCOL', `field type ${tag & 7} is not part of a relay's answer`)
  }
}

/** An address of a kind that this node does not know is left out. */
function addressText(bytes: Uint8Array): string[] {
  try {
    return [multiaddr(bytes).toString()]
  } catch {
    return []
  }
}
