import { leavable } from '../../async/leavable.ts'
import { createMailbox } from '../../async/mailbox.ts'
import type { WaitOptions, Watch } from '../../async/watch.ts'
import { MosaikError } from '../../check/error.ts'
import { check } from '../../check/options.ts'
import type { NetworkId, PeerId, UniqueId } from '../../id/types.ts'
import { callUser } from '../../log/logger.ts'
import { splitAddress } from '../../net/address.ts'
import type { NetworkSecrets } from '../../net/network-secret.ts'
import { LOCAL_SEARCH_MS, type Rendezvous, type RendezvousSession, type RendezvousTable } from '../../net/rendezvous.ts'
import type { SimHost } from './host.ts'
import type { Medium } from './medium.ts'
import { secretMismatch } from './secrets.ts'

/** Time that one round of requests waits for the DHT servers to respond, in milliseconds. */
const ANSWER_MS = 1000
const PROVIDE_MS = 10_000
const LOCAL_QUERY_MS = 10_000
const MAX_SERVERS = 64
const MAX_FOUND = 1024
const MESSAGE_BYTES = 512

/** The part of a simulated endpoint that the search for peers (rendezvous) uses. */
export interface RendezvousPeer {
  readonly id: PeerId
  readonly networkId: NetworkId
  readonly secrets: NetworkSecrets
  readonly host: SimHost
  readonly isOpen: boolean
  readonly addresses: readonly string[]
  readonly online: Watch<boolean>
}

/** Simulated rendezvous for one endpoint, through DHTs and the local network. */
export class SimRendezvous implements Rendezvous {
  readonly #medium: Medium
  readonly #hub: RendezvousHub
  readonly #me: RendezvousPeer
  readonly #sessions = new Map<string, DhtMembership>()
  readonly #listeners = new Set<(addresses: readonly string[]) => void>()
  #isInFirstSearch = false

  constructor(medium: Medium, hub: RendezvousHub, me: RendezvousPeer) {
    this.#medium = medium
    this.#hub = hub
    this.#me = me
  }

  get isInFirstSearch(): boolean {
    return this.#isInFirstSearch
  }

  async join(table: RendezvousTable): Promise<RendezvousSession> {
    if (table.kind === 'private') check.list('bootstrap', table.bootstrap, (name, value) => check.address(name, value))
    if (!this.#me.isOpen) throw new MosaikError('ERR_CLOSED', 'the endpoint is closed')
    if (this.#sessions.has(table.kind)) throw new MosaikError('ERR_ALREADY_EXISTS', `a ${table.kind} DHT has already been joined`)
    const onClose = (): unknown => this.#sessions.delete(table.kind)
    const session = new DhtMembership({ medium: this.#medium, hub: this.#hub, me: this.#me, table, onClose })
    this.#sessions.set(table.kind, session)
    return session
  }

  onLocalPeer(found: (addresses: readonly string[]) => void): () => void {
    this.#listeners.add(found)
    if (this.#listeners.size === 1 && this.#hub.isLocal) {
      this.#isInFirstSearch = true
      this.#me.host.after(LOCAL_SEARCH_MS, 'timer', () => (this.#isInFirstSearch = false))
      this.#query()
    }
    return () => void this.#listeners.delete(found)
  }

  /** Called when a node of the same network announces its addresses on the local network. */
  onAnnounced(addresses: readonly string[]): void {
    for (const found of this.#listeners) callUser('a listener for local peers', () => found(addresses))
  }

  close(): void {
    this.#listeners.clear()
    for (const session of this.#sessions.values()) void session.close()
  }

  /** Queries the local network for peers immediately, and repeats the query every 10 s. */
  #query(): void {
    if (this.#listeners.size === 0) return
    for (const other of this.#hub.neighboursOf(this.#me)) {
      this.#medium.datagram(this.#me.host, other.host, 'mdns-query', MESSAGE_BYTES, () => {
        if (!other.isOpen) return
        this.#medium.datagram(other.host, this.#me.host, 'mdns', MESSAGE_BYTES, () => this.onAnnounced(other.addresses))
      })
    }
    this.#me.host.after(LOCAL_QUERY_MS, 'timer', () => this.#query())
  }
}

interface DhtMembershipParts {
  readonly medium: Medium
  readonly hub: RendezvousHub
  readonly me: RendezvousPeer
  readonly table: RendezvousTable
  readonly onClose: () => void
}

class DhtMembership implements RendezvousSession {
  readonly #medium: Medium
  readonly #hub: RendezvousHub
  readonly #me: RendezvousPeer
  readonly #isPublic: boolean
  /** Addresses of the machines that are believed to serve this DHT. */
  readonly #servers: Set<string>
  readonly #own: DhtServer | undefined
  readonly #onClose: () => void
  readonly #closing = new AbortController()

  constructor({ medium, hub, me, table, onClose }: DhtMembershipParts) {
    this.#medium = medium
    this.#hub = hub
    this.#me = me
    this.#isPublic = table.kind === 'public'
    this.#servers = new Set(table.kind === 'private' ? table.bootstrap.map((address) => splitAddress(address).address) : [])
    this.#own = table.kind === 'private' && table.serve ? hub.serve(me) : undefined
    this.#onClose = onClose
  }

  provide(key: UniqueId, { signal }: WaitOptions = {}): Promise<void> {
    const { host } = this.#me
    const all = AbortSignal.any(signal === undefined ? [this.#closing.signal] : [this.#closing.signal, signal])
    return new Promise<void>((resolve, reject) => {
      all.throwIfAborted()
      const addresses = this.#me.addresses
      const put = (server: DhtServer): void => server.put(key, this.#me.id, addresses, this.#medium.timeline.now)
      if (this.#own !== undefined) put(this.#own)
      const began = this.#medium.timeline.now
      const round = (): void => void this.#ask(put, done)
      const repeat = (): void => {
        if (this.#medium.timeline.now - began < PROVIDE_MS * 1000) round()
        else fail(new MosaikError('ERR_UNREACHABLE', `no DHT server responded; the servers asked were: ${[...this.#servers].join(', ')}`))
        timer = host.after(ANSWER_MS, 'timer', repeat)
      }
      const stop = (): void => {
        host.cancel(timer)
        all.removeEventListener('abort', onAbort)
      }
      const done = (): void => (stop(), resolve())
      const fail = (reason: unknown): void => (stop(), reject(reason))
      const onAbort = (): void => fail(all.reason)
      all.addEventListener('abort', onAbort, { once: true })
      let timer = host.after(ANSWER_MS, 'timer', repeat)
      if (this.#own !== undefined && this.#servers.size === 0) done()
      else round()
    })
  }

  find(key: UniqueId, { signal }: WaitOptions = {}): AsyncIterable<readonly string[]> {
    return leavable((left) => this.#find(key, signal === undefined ? [left] : [left, signal]))
  }

  async *#find(key: UniqueId, signals: readonly AbortSignal[]): AsyncGenerator<readonly string[], void, undefined> {
    const found = createMailbox<readonly string[]>({ capacity: MAX_FOUND, full: 'refuse' })
    const reported = new Set<PeerId>([this.#me.id])
    const collect = (server: DhtServer): [PeerId, readonly string[]][] => server.get(key, this.#medium.timeline.now)
    const report = (records: [PeerId, readonly string[]][]): void => {
      for (const [peer, addresses] of records) if (!reported.has(peer) && found.push(addresses)) reported.add(peer)
    }
    if (this.#own !== undefined) report(collect(this.#own))
    let open = this.#ask(collect, (records) => {
      report(records)
      open -= 1
      if (open === 0) found.close()
    })
    if (open === 0) found.close()
    const timer = this.#me.host.after(ANSWER_MS, 'timer', () => found.close())
    const all = AbortSignal.any([this.#closing.signal, ...signals])
    const onAbort = (): void => found.close(all.reason as Error)
    all.addEventListener('abort', onAbort, { once: true })
    try {
      yield* found
      all.throwIfAborted()
    } finally {
      this.#me.host.cancel(timer)
      all.removeEventListener('abort', onAbort)
    }
  }

  async close(): Promise<void> {
    if (this.#closing.signal.aborted) return
    this.#closing.abort(new MosaikError('ERR_CLOSED', 'the rendezvous session was closed'))
    if (this.#own !== undefined) this.#hub.withdraw(this.#me)
    this.#onClose()
  }

  /**
   * Simulates a request to every reachable DHT server: `visit` runs on the server, and `onAnswer` receives its result
   * on this node. Returns the number of servers asked.
   */
  #ask<T>(visit: (server: DhtServer) => T, onAnswer: (result: T) => void): number {
    if (this.#isPublic) return this.#askPublic(visit, onAnswer)
    const servers = [...this.#servers].map((address) => this.#hub.serverAt(address, this.#me)).filter((server) => server !== undefined)
    const others = servers.filter((server) => server !== this.#own)
    for (const server of others) {
      this.#medium.datagram(this.#me.host, server.host, 'table', MESSAGE_BYTES, () => {
        if (this.#own !== undefined) server.addServer(this.#me.host.address)
        const result = visit(server)
        this.#medium.datagram(server.host, this.#me.host, 'table-answer', MESSAGE_BYTES, () => {
          for (const address of server.known) if (this.#servers.size < MAX_SERVERS) this.#servers.add(address)
          onAnswer(result)
        })
      })
    }
    return others.length
  }

  /**
   * Simulates a query of the public DHT: runs `visit` on that DHT after a delay, and passes the result to `onAnswer`.
   * Returns the number of queries started, which is 1, or 0 while this node is offline.
   */
  #askPublic<T>(visit: (server: DhtServer) => T, onAnswer: (result: T) => void): number {
    if (!this.#me.online.value) return 0
    this.#me.host.after(ANSWER_MS / 4, 'table', () => onAnswer(visit(this.#hub.publicDht)))
    return 1
  }
}

/** Lifetime of a provider record, in microseconds. */
const RECORD_US = 150e6
const MAX_KEYS = 10_000
const MAX_RECORDS = 1000

/** The DHT server of one simulated node, with the provider records that it stores. */
class DhtServer {
  readonly host: SimHost
  /** Addresses of other servers of the same DHT. */
  readonly known: Set<string> = new Set()
  readonly #records = new Map<UniqueId, Map<PeerId, { readonly addresses: readonly string[]; readonly until: number }>>()

  constructor(host: SimHost) {
    this.host = host
  }

  addServer(address: string): void {
    if (this.known.size < MAX_RECORDS) this.known.add(address)
  }

  put(key: UniqueId, peer: PeerId, addresses: readonly string[], now: number): void {
    let records = this.#records.get(key)
    if (records === undefined) {
      if (this.#records.size >= MAX_KEYS) return
      records = new Map()
      this.#records.set(key, records)
    }
    records.delete(peer)
    records.set(peer, { addresses, until: now + RECORD_US })
    if (records.size > MAX_RECORDS) records.delete(records.keys().next().value as PeerId)
  }

  get(key: UniqueId, now: number): [PeerId, readonly string[]][] {
    const records = this.#records.get(key)
    if (records === undefined) return []
    for (const [peer, { until }] of records) if (until < now) records.delete(peer)
    return [...records].map(([peer, { addresses }]) => [peer, addresses])
  }
}

/** The peer-discovery state that all nodes of a simulation share: the DHT servers and the local network. */
export class RendezvousHub {
  /** True if all machines are on one local network and can discover each other by mDNS. */
  readonly isLocal: boolean
  readonly publicDht: DhtServer
  readonly #servers = new Map<string, { readonly server: DhtServer; readonly node: RendezvousPeer }>()
  readonly #nodes: () => Iterable<RendezvousPeer>

  constructor(isLocal: boolean, internet: SimHost, nodes: () => Iterable<RendezvousPeer>) {
    this.isLocal = isLocal
    this.publicDht = new DhtServer(internet)
    this.#nodes = nodes
  }

  serve(node: RendezvousPeer): DhtServer {
    const server = new DhtServer(node.host)
    this.#servers.set(node.host.address, { server, node })
    return server
  }

  withdraw(node: RendezvousPeer): void {
    if (this.#servers.get(node.host.address)?.node === node) this.#servers.delete(node.host.address)
  }

  /**
   * Returns the DHT server at an address, or undefined if it would not serve `client`. A node that requires a network
   * secret shares a DHT only with nodes of its own network.
   */
  serverAt(address: string, client: RendezvousPeer): DhtServer | undefined {
    const found = this.#servers.get(address)
    if (found?.node.isOpen !== true) return undefined
    const { networkId, secrets } = found.node
    const isMember = networkId === client.networkId && secretMismatch(secrets, client.secrets) === undefined
    return isMember || (secrets.isOpen && client.secrets.isOpen) ? found.server : undefined
  }

  /** Yields the other open endpoints of the same network. */
  *neighboursOf(me: RendezvousPeer): Generator<RendezvousPeer, void, undefined> {
    for (const other of this.#nodes()) if (other !== me && other.isOpen && other.networkId === me.networkId) yield other
  }
}
