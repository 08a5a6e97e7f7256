import {
  componentLogger,
  createClosing,
  createScope,
  deadline,
  type Endpoint,
  isPeerId,
  MosaikError,
  type PeerId,
  type Scope,
  splitAddress,
} from '@mosaik/core'
import type { DiscoveryConfig } from '../config.ts'
import { sample } from '../logic/schedule.ts'
import { MAX_ADDRESSES } from '../wire/limits.ts'
import { PING_PROTOCOL, SYNC_PROTOCOL } from '../wire/protocols.ts'
import { Announcer } from './catalog/announcer.ts'
import { Keeper } from './catalog/catalog-state.ts'
import { Intake } from './catalog/statement-ingress.ts'
import { follow, type NodeContext } from './context.ts'
import { Connector } from './dial/connector.ts'
import { Meeting } from './dial/rendezvous-client.ts'
import { Lookout } from './failure-detection/failure-detector.ts'
import { createMeters } from './metrics.ts'
import { Pinger } from './rtt-pinger.ts'
import { Reconciler } from './sync/anti-entropy.ts'
import { Puller } from './sync/details-fetcher.ts'
import { Syncer } from './sync/syncer.ts'

/** Everything that runs for one node's discovery, wired together and ended together. */
export class DiscoveryNode {
  readonly keeper: Keeper
  readonly intake: Intake
  readonly pinger: Pinger
  readonly connector: Connector
  readonly isHidden: boolean
  readonly #node: NodeContext
  readonly #scope: Scope
  readonly #announcer: Announcer
  readonly #syncer: Syncer
  readonly #lookout: Lookout
  readonly #meeting: Meeting
  #serving = false
  readonly #closing = createClosing()

  constructor(endpoint: Endpoint, config: DiscoveryConfig) {
    const log = componentLogger(endpoint.logger, 'mosaik:discovery')
    this.isHidden = config.hidden
    const meters = createMeters(endpoint.metrics, endpoint.networkId)
    this.keeper = new Keeper(endpoint, config, meters, log)
    this.intake = new Intake(endpoint, this.keeper, config, meters, log)
    this.#scope = createScope({ onError: (error) => log.error('a task of discovery failed: %o', error) })
    const node: NodeContext = { endpoint, config, keeper: this.keeper, intake: this.intake, meters, log, scope: this.#scope }
    this.#node = node
    const neighbours = (): ReadonlySet<PeerId> => this.#announcer.neighbours
    this.#syncer = new Syncer(node, {
      onUnfetched: (head, from) => puller.want(head, from),
      onToldDeparture: (head) => this.#announcer.announce({ head, details: undefined }),
      onComparing: (peer) => this.#lookout.tell(peer),
    })
    const puller = new Puller(node, this.#syncer)
    const reconciler = new Reconciler(node, this.#syncer, neighbours)
    this.connector = new Connector(node, neighbours)
    this.pinger = new Pinger(node)
    this.#announcer = new Announcer(node) // refuses a second discovery, before anything else joins a topic
    this.#lookout = new Lookout(node, neighbours)
    this.#meeting = new Meeting(node, this.connector)
    this.#wire(puller, reconciler)
  }

  /** Serves, listens and looks for others from now on. */
  async start(): Promise<void> {
    const { endpoint, config, log } = this.#node
    if (config.announceInterval * (1 + config.announceJitter) >= config.purgeAfter)
      log.warn('announceInterval is too long for purgeAfter: peers with the same options remove this node between two announcements')
    this.#serve(SYNC_PROTOCOL, (stream) => this.#syncer.accept(stream))
    this.#serve(PING_PROTOCOL, (stream) => this.pinger.accept(stream))
    this.#lookout.start((protocol, accept) => this.#serve(protocol, accept))
    this.#serving = true
    this.#announcer.start()
    this.pinger.start()
    this.#scope.spawn((signal) => follow(endpoint.addressesWatch, signal, (addresses) => this.#setAddresses(addresses)))
    this.connector.start()
    await this.#meeting.start()
  }

  /** Compares catalogs with whoever is at an address, or with a peer. */
  async syncWith(to: string, signal: AbortSignal | undefined): Promise<void> {
    const { endpoint } = this.#node
    const either = signal === undefined ? this.#scope.signal : AbortSignal.any([signal, this.#scope.signal])
    const peer = isPeerId(to) ? to : splitAddress(to).peerId
    if (peer === endpoint.id) throw new MosaikError('ERR_INVALID_OPTION', `syncWith: ${to} is this node itself`)
    const found = await endpoint.connect(to, { signal: either })
    if (!isPeerId(to)) this.connector.remember(found, [to])
    await this.#syncer.sync(found, either)
  }

  close(): Promise<void> {
    return this.#closing.run(() => this.#close())
  }

  async #close(): Promise<void> {
    if (this.#serving) await sayFarewell(this.#node, this.#announcer, this.#syncer, this.#announcer.neighbours)
    this.keeper.close()
    await this.#scope.close(new MosaikError('ERR_CLOSED', 'discovery was closed'))
  }

  #wire(puller: Puller, reconciler: Reconciler): void {
    const { keeper, connector, pinger } = this
    const announcer = this.#announcer
    const lookout = this.#lookout
    keeper.onOwnChange = () => announcer.announceOwn()
    keeper.onLost = (entry) => connector.lostSight(entry.peerId, entry.addresses)
    keeper.onChange = (change) => {
      if (change.type !== 'updated') connector.changed() // most changes are renewals, and a plan looks at everyone
      if (change.type === 'discovered') {
        pinger.discovered(change.entry.peerId)
        reconciler.discovered()
        connector.discovered()
      }
      if (change.type !== 'departed') return
      pinger.departed(change.peerId)
      lookout.departed(change.peerId)
    }
    connector.onDialled = (peer) => reconciler.dialled(peer)
    connector.onUndialable = (peer) => lookout.undialable(peer)
    this.intake.onTaken = (head, isNews) => {
      puller.arrived(head)
      lookout.arrived(head)
      if (isNews) reconciler.news()
      if (head.details === undefined) connector.forget(head.peerId)
    }
    this.#syncer.onCompared = (peer, news) => reconciler.compared(peer, news)
    announcer.onUnfetched = (head, from) => puller.want(head, from)
    announcer.onCompany = () => reconciler.settleIn()
    announcer.onNeighbour = (peer) => {
      connector.met(peer)
      lookout.met(peer)
      reconciler.greet(peer)
    }
    announcer.onNeighbours = (neighbours) => {
      connector.changed()
      lookout.changed(neighbours)
    }
    announcer.onTick = () => {
      keeper.expire()
      this.intake.reclaim()
      reconciler.tick()
      lookout.prune()
      connector.probe()
      connector.changed()
      connector.tidy((peer) => pinger.isProbed(peer))
    }
  }

  #serve(protocol: string, accept: Parameters<Endpoint['handle']>[1]): void {
    const { endpoint } = this.#node
    endpoint.handle(protocol, accept)
    this.#scope.add(() => endpoint.unhandle(protocol))
  }

  #setAddresses(addresses: readonly string[]): void {
    try {
      this.keeper.changeOwn((own, now) => own.setAddresses(addresses.slice(0, MAX_ADDRESSES), now))
    } catch (error) {
      this.#node.log.warn("this node's entry keeps its old addresses: %s", error instanceof Error ? error.message : error)
    }
  }
}

/** How long a departing node waits until its neighbours have heard it. */
const FAREWELL_MS = 500
/** Neighbours that are told one by one; the others hear it by gossip. */
const TOLD = 16

/** Says goodbye: announces the departure, and makes sure that some neighbours really have it before the node goes. */
async function sayFarewell(node: NodeContext, announcer: Announcer, syncer: Syncer, neighbours: ReadonlySet<PeerId>): Promise<void> {
  const { clock, prng } = node.endpoint
  const statement = node.keeper.farewell()
  if (neighbours.size === 0 || node.config.hidden) return
  announcer.announce(statement)
  const late = (): Error => new MosaikError('ERR_TIMEOUT', `not every neighbour has confirmed the departure within ${FAREWELL_MS} ms`)
  try {
    await deadline(
      clock,
      FAREWELL_MS,
      (signal) => Promise.allSettled(sample([...neighbours], TOLD, prng).map((peer) => syncer.tell(peer, statement, signal))),
      late,
      { signal: node.scope.signal },
    )
  } catch (error) {
    node.log.debug('%s', error instanceof Error ? error.message : error)
  }
}
