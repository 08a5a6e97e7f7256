import * as raw from 'multiformats/codecs/raw'
import { type Connection, type PeerId as Libp2pPeerId, type PeerInfo, start, stop } from '@libp2p/interface'
import type { KadDHT, kadDHT as KadFactory, KadDHTInit } from '@libp2p/kad-dht'
import type { Ping } from '@libp2p/ping'
import { MosaikError, type RendezvousSession, sleep, toBytes, type UniqueId, type WaitOptions } from '@mosaik/core'
import { abortable, backoff, createClosing } from '@mosaik/core/internal'
import { multiaddr, type Multiaddr } from '@multiformats/multiaddr'
import { CID } from 'multiformats/cid'
import { sha256 } from 'multiformats/hashes/sha2'
import { distance, spreadByDistance } from '../../dial/logic/dial-order.ts'
import { componentsOf, type ServiceHost, withOverrides } from '../../host.ts'
import { RECORD_VALIDITY, type KadSettings } from './config.ts'
import type { Identify } from './identify.ts'
import { createRecordStore } from './record-store.ts'

/** Timeout of one `provide` or `find`, ms. */
const QUERY_TIMEOUT = 30_000
const MAX_ADDRESSES = 16
const STORE_LIMITS = { validity: RECORD_VALIDITY, records: 8_192, perProvider: 64, valueBytes: 8_192 } as const

/** The properties of a kad-dht instance that its TypeScript interface does not declare. */
interface KadInternals extends EventTarget {
  readonly routingTable: { readonly size: number; find(peer: Libp2pPeerId): Promise<Libp2pPeerId | undefined> }
  readonly providers: { addProvider(cid: CID, provider: Libp2pPeerId): Promise<void>; getProviders(cid: CID): Promise<Libp2pPeerId[]> }
}

const internalsOf = (kad: KadDHT): KadInternals => kad as unknown as KadInternals

/** Returns the CID under which a key is stored in the DHT: CID v1, raw codec, sha2-256 of the key's 32 bytes. */
export async function cidOf(key: UniqueId): Promise<CID> {
  return CID.createV1(raw.code, await sha256.digest(toBytes(key)))
}

/** Joins a DHT: starts kad-dht on the running node, and keeps dialling the bootstrap nodes in the background. */
export async function joinKadDht(
  host: ServiceHost,
  identifyService: Identify,
  settings: KadSettings,
  validity: number = RECORD_VALIDITY,
): Promise<RendezvousSession> {
  const own = new PublishedRecords(host, settings)
  const kad = await createKad(host, settings, own, await identifyService.ensure(), validity)
  await start(kad)
  return new KadRendezvous(host, identifyService, settings, own, kad)
}

/** Imports kad-dht on demand, because it takes megabytes that most programs never need. */
export async function loadKad({ kad, isClosed }: KadSettings): Promise<{ readonly kadDHT: typeof KadFactory; readonly init: KadDHTInit }> {
  const { kadDHT, passthroughMapper, removePrivateAddressesMapper } = await import('@libp2p/kad-dht')
  return { kadDHT, init: { ...kad, peerInfoMapper: isClosed ? passthroughMapper : removePrivateAddressesMapper } }
}

async function createKad(host: ServiceHost, settings: KadSettings, own: PublishedRecords, ping: Ping, validity: number): Promise<KadDHT> {
  const components = componentsOf(host.libp2p)
  const { kadDHT, init } = await loadKad(settings)
  const kad = kadDHT(init)({
    ping,
    datastore: createRecordStore({ ...STORE_LIMITS, validity }, () => host.clock.monotonic()),
    peerId: components.peerId,
    privateKey: components.privateKey,
    registrar: components.registrar,
    addressManager: withOverrides(components.addressManager, { getAddresses: () => own.addresses.map((address) => multiaddr(address)) }),
    peerStore: components.peerStore,
    connectionManager: components.connectionManager,
    events: components.events,
    logger: components.logger,
  })
  // Addresses learned from the DHT go into the peer store, where libp2p looks them up when the DHT dials.
  internalsOf(kad).addEventListener('peer', (event) => {
    const { id, multiaddrs } = (event as CustomEvent<PeerInfo>).detail
    if (multiaddrs.length === 0 || id.equals(components.peerId)) return
    components.peerStore.merge(id, { multiaddrs: multiaddrs.slice(0, MAX_ADDRESSES) }).catch((error: unknown) => {
      host.logger.debug('could not store the addresses of %s: %o', id.toString(), error)
    })
  })
  return kad
}

class KadRendezvous implements RendezvousSession {
  readonly #host: ServiceHost
  readonly #settings: KadSettings
  readonly #kad: KadDHT
  readonly #internals: KadInternals
  readonly #closed = new AbortController()
  readonly #bootstrap: readonly Multiaddr[]
  readonly #background: readonly Promise<void>[]
  readonly #own: PublishedRecords
  /**
   * A function that makes this node close connections with a failed handshake again. Call it when the node leaves the
   * DHT.
   *
   * Mosaik normally closes a connection on which its own handshake fails. But a DHT may include nodes of other
   * networks, which cannot pass that handshake. So while this node is in the DHT, it keeps their connections open.
   *
   * The exception is the private DHT of a network that requires a secret. There, connections to nodes of other networks
   * are closed as usual.
   */
  readonly #stopTolerating: () => void
  readonly #releaseRecords: () => void
  readonly #closing = createClosing()

  constructor(host: ServiceHost, identifyService: Identify, settings: KadSettings, own: PublishedRecords, kad: KadDHT) {
    this.#host = host
    this.#own = own
    this.#settings = settings
    this.#kad = kad
    this.#internals = internalsOf(kad)
    const admitsStrangers = settings.name === 'public' || host.options.secrets.isOpen
    this.#stopTolerating = host.tolerate((peer) => admitsStrangers || host.connections.value.has(peer))
    this.#releaseRecords = host.retainRecords(async (peer) => (await this.#internals.routingTable.find(peer)) !== undefined)
    this.#bootstrap = settings.bootstrap.filter((address) => !address.toString().endsWith(`/p2p/${host.id}`))
    const { signal } = this.#closed
    const populated = (): boolean => this.#populated
    this.#background = this.#bootstrap.map((address) => keepBootstrap({ host, address, signal, populated, introduce: identifyService.ask }))
  }

  async provide(key: UniqueId, options?: WaitOptions): Promise<void> {
    this.#admit('provide', options)
    // Skip publishing in two cases:
    // - The record that this node has already published is still current.
    // - This node has no address, and is not waiting for one from a relay. DHT servers would drop a record without
    //   addresses.
    if (this.#own.isCurrent(key) || (this.#own.addresses.length === 0 && !this.#own.isWaiting)) return
    const { serve, name } = this.#settings
    const cid = await cidOf(key)
    if (serve) await this.#internals.providers.addProvider(cid, this.#host.libp2p.peerId)
    if (this.#alone) return
    const signal = this.#bounded(options)
    let stored = serve ? 1 : 0
    let addresses: readonly string[] = []
    const store = async (): Promise<void> => {
      await this.#own.ready(signal)
      addresses = this.#own.addresses
      for await (const event of this.#kad.provide(cid, { signal })) {
        if (event.name === 'PEER_RESPONSE' && event.messageName === 'ADD_PROVIDER') stored += 1
      }
    }
    try {
      await abortable(store(), signal)
    } catch (error) {
      if (stored === 0 || this.#isAborted(options)) throw this.#failure('provide', options, error)
    }
    if (stored > 0) {
      this.#own.note(key, addresses)
      return
    }
    throw new MosaikError('ERR_UNREACHABLE', `no node of the ${name} DHT stored the record; call provide() again to retry`)
  }

  async *find(key: UniqueId, options?: WaitOptions): AsyncGenerator<readonly string[]> {
    this.#admit('find', options)
    const cid = await cidOf(key)
    const seen = new Set<string>([this.#host.id])
    if (this.#settings.serve) {
      const held = await this.#internals.providers.getProviders(cid)
      yield* this.#fresh(
        held.map((id) => ({ id, multiaddrs: [] })),
        seen,
      )
    }
    if (this.#alone) return
    const signal = this.#bounded(options)
    const events = this.#kad.findProviders(cid, { signal })[Symbol.asyncIterator]()
    try {
      for (;;) {
        const next = await abortable(events.next(), signal)
        if (next.done === true) return
        if (next.value.name === 'PROVIDER') yield* this.#fresh(next.value.providers, seen)
      }
    } catch (error) {
      // If some providers have been found already, treat a timeout as the normal end of the query, and do not throw. An
      // abort still throws.
      if (seen.size > 1 && !this.#isAborted(options)) return
      throw this.#failure('find', options, error)
    } finally {
      void events.return?.(undefined)?.catch(() => {})
    }
  }

  close(): Promise<void> {
    return this.#closing.run(() => this.#close())
  }

  async #close(): Promise<void> {
    this.#closed.abort(this.#closedError('the query'))
    this.#stopTolerating()
    this.#releaseRecords()
    await Promise.all(this.#background)
    await this.#kad.setMode('client')
    await stop(this.#kad)
  }

  get #populated(): boolean {
    return this.#internals.routingTable.size > 0
  }

  /**
   * True if this node is the only member of the DHT: it is a DHT server with no bootstrap nodes and no peers. Nodes
   * that join later will query this node.
   */
  get #alone(): boolean {
    return this.#settings.serve && this.#bootstrap.length === 0 && !this.#populated
  }

  #admit(what: string, options: WaitOptions | undefined): void {
    options?.signal?.throwIfAborted()
    if (this.#closed.signal.aborted) throw this.#closedError(what)
  }

  #bounded(options: WaitOptions | undefined): AbortSignal {
    const signals = [AbortSignal.timeout(QUERY_TIMEOUT), this.#closed.signal]
    return AbortSignal.any(options?.signal === undefined ? signals : [...signals, options.signal])
  }

  #isAborted(options: WaitOptions | undefined): boolean {
    return this.#closed.signal.aborted || options?.signal?.aborted === true
  }

  /** Returns the error for an interrupted query: the caller's abort reason, `ERR_CLOSED` or `ERR_TIMEOUT`. */
  #failure(what: string, options: WaitOptions | undefined, cause: unknown): unknown {
    if (options?.signal?.aborted === true) return options.signal.reason
    if (this.#closed.signal.aborted) return this.#closedError(what)
    const message = `${what} in the ${this.#settings.name} DHT did not succeed within ${QUERY_TIMEOUT / 1000} s: ${this.#missing(what)}`
    return new MosaikError('ERR_TIMEOUT', message, { cause })
  }

  #missing(what: string): string {
    if (!this.#populated) return `no node of the DHT is reachable; bootstrap: ${this.#settings.bootstrap.join(', ') || 'none set'}`
    return what === 'provide' && this.#own.isWaiting ? 'no relay has assigned an address to this node yet' : 'no node of the DHT answered'
  }

  #closedError(what: string): MosaikError {
    return new MosaikError('ERR_CLOSED', `${what} was cancelled because this node left the ${this.#settings.name} DHT; join it again`)
  }

  /** Yields the addresses of each provider that is not in `seen` yet. */
  async *#fresh(providers: readonly PeerInfo[], seen: Set<string>): AsyncGenerator<readonly string[]> {
    for (const provider of providers) {
      const id = provider.id.toString()
      if (seen.has(id)) continue
      const addresses = await addressesOf(this.#host, provider)
      if (addresses.length === 0) continue
      seen.add(id)
      yield addresses
    }
  }
}

/** Returns a provider's dialable addresses, from the DHT's response or else from the peer store. */
async function addressesOf(host: ServiceHost, provider: PeerInfo): Promise<readonly string[]> {
  const id = provider.id.toString()
  const given = provider.multiaddrs.length > 0 ? provider.multiaddrs : await stored(host, provider.id)
  return spreadByDistance(
    given.map((address) => withPeer(address.toString(), id)),
    MAX_ADDRESSES,
  )
}

async function stored(host: ServiceHost, peer: Libp2pPeerId): Promise<PeerInfo['multiaddrs']> {
  try {
    return (await host.libp2p.peerStore.get(peer)).addresses.map(({ multiaddr }) => multiaddr)
  } catch {
    return [] // The peer is not in the peer store.
  }
}

const withPeer = (address: string, id: string): string => (address.endsWith(`/p2p/${id}`) ? address : `${address}/p2p/${id}`)

/**
 * Maximum number of DHT keys for which this node remembers that it has published a record. Forgetting a key is
 * harmless: the next `provide` call just publishes the record again.
 */
const MAX_KEYS = 64

/** Tracks which records this node has published in one DHT, when, and with which addresses. */
export class PublishedRecords {
  readonly #host: ServiceHost
  readonly #settings: KadSettings
  readonly #published = new Map<UniqueId, { readonly at: number; readonly addresses: string }>()

  constructor(host: ServiceHost, settings: KadSettings) {
    this.#host = host
    this.#settings = settings
  }

  /** The addresses of this node that are published in this DHT. */
  get addresses(): readonly string[] {
    return this.#host.addresses.value.filter((address) => this.#settings.isClosed || ['public', 'relay'].includes(distance(address)))
  }

  /** True while this node has no address to publish and is waiting for a relay to provide one. */
  get isWaiting(): boolean {
    const { relay } = this.#host.options
    return this.addresses.length === 0 && typeof relay === 'object' && 'servers' in relay
  }

  /** Resolves when `isWaiting` is false. */
  async ready(signal: AbortSignal): Promise<void> {
    await this.#host.addresses.until(() => !this.isWaiting, { signal })
  }

  /** Returns true if the record under `key` was published recently and with the current addresses. */
  isCurrent(key: UniqueId): boolean {
    const last = this.#published.get(key)
    if (last === undefined || this.#host.clock.monotonic() - last.at >= this.#settings.renewal) return false
    return last.addresses === this.addresses.join()
  }

  /** Records that `key` has just been published with these addresses. */
  note(key: UniqueId, addresses: readonly string[]): void {
    this.#published.delete(key)
    this.#published.set(key, { at: this.#host.clock.monotonic(), addresses: addresses.join() })
    const [oldest] = this.#published.keys()
    if (this.#published.size > MAX_KEYS && oldest !== undefined) this.#published.delete(oldest)
  }
}

const RETRY = { initial: 1_000, factor: 1.6, max: 10_000, jitter: 0.25 } as const
const DIAL_TIMEOUT = 5_000
/** Interval at which the connection to a bootstrap node is checked, ms. */
const CHECK_INTERVAL = 2_000

interface BootstrapOptions {
  readonly host: ServiceHost
  readonly address: Multiaddr
  readonly signal: AbortSignal
  /** Returns true if the DHT's routing table has at least one peer. */
  readonly populated: () => boolean
  /**
   * Runs libp2p's identify protocol with a connected bootstrap node, so that the DHT can add that node to its routing
   * table. Called while the table is empty. Never rejects.
   */
  readonly introduce: (connection: Connection) => Promise<void>
}

/** Keeps a connection to one bootstrap node. Resolves when the signal aborts, and never rejects. */
async function keepBootstrap({ host, address, signal, populated, introduce }: BootstrapOptions): Promise<void> {
  let delays = backoff(RETRY, host.prng)
  let connection: Connection | undefined
  while (!signal.aborted) {
    try {
      connection = current(host, connection)
      if (connection === undefined) {
        connection = await host.libp2p.dial(address, { signal: AbortSignal.any([signal, AbortSignal.timeout(DIAL_TIMEOUT)]) })
        delays = backoff(RETRY, host.prng)
      }
      if (!populated()) await introduce(connection)
    } catch (error) {
      if (!signal.aborted) host.logger.debug('DHT bootstrap node %s is not reachable: %o', address.toString(), error)
    }
    const pause = connection === undefined || !populated() ? delays.next().value : CHECK_INTERVAL
    await sleep(host.clock, pause, { signal }).catch(() => {})
  }
}

/** Returns `last` if it is still open, and otherwise any other open connection to the same peer. */
function current(host: ServiceHost, last: Connection | undefined): Connection | undefined {
  if (last === undefined || last.status === 'open') return last
  return host.libp2p.getConnections(last.remotePeer).find((connection) => connection.status === 'open')
}
