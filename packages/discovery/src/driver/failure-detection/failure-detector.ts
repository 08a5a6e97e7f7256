import { createAllowance, deadline, MosaikError, type PeerId, sleep } from '@mosaik/core'
import { type Head, keyOf } from '../../logic/catalog/statement.ts'
import { Suspicions, REFUTATION_MS, type ReportedSuspicion } from '../../logic/suspicions.ts'
import { LOSS_PROTOCOL } from '../../wire/protocols.ts'
import { abbreviated } from '../../wire/suspicions.ts'
import type { DiscoveryContext } from '../context.ts'
import { SuspicionGossip } from './suspicion-gossip.ts'

/** A peer whose connection broke has this long to be reached again, or to come back by itself, before others are told. */
const RECONNECT_MS = 1000
/** Rounds of that, while the peer's statements still arrive. */
const MAX_ROUNDS = 3
/** Peers waited for at a time. Their other neighbours tell of further ones. */
const MAX_AWAITED = 64
/**
 * Peers that could not be dialled and are reported for that: so many, then one in 30 s. A node that can dial nobody would otherwise have everyone
 * renew its entry.
 */
const UNDIALABLE = { burst: 8, everyMs: 30_000 }
/** A node that is new in the network believes its neighbours about losses that it could not hear of itself. */
const NEWCOMER_MS = 10_000
/** Pause between objections of this node, of which each is a renewal. */
const REFUTE_PAUSE_MS = 300
/** After an objection others may still tell of what it has answered, ms. */
const ECHO_MS = 2000

/**
 * Notices peers that crashed or were cut off. Whoever loses a connection and cannot restore it tells everyone, also the peer. All give it time
 * to object by a later statement of its own; otherwise it is shown as unreachable.
 */
export class PeerFailureDetector {
  readonly #node: DiscoveryContext
  readonly #neighbours: () => ReadonlySet<PeerId>
  readonly #suspicions: Suspicions
  readonly #gossip: SuspicionGossip
  readonly #selfKey: string
  readonly #awaited = new Set<PeerId>()
  readonly #undialable = createAllowance(UNDIALABLE.burst, UNDIALABLE.everyMs)
  #known: ReadonlySet<PeerId> = new Set()
  /** When this node got its first neighbour, monotonic. */
  #joinedAt: number | undefined
  #refutedAt = Number.NEGATIVE_INFINITY
  #isRefuting = false
  #cancelNext: () => void = () => {}
  #cancelAlone: (() => void) | undefined
  /** This node has lost all others, and shows them so. */
  #isCutOff = false

  constructor(node: DiscoveryContext, neighbours: () => ReadonlySet<PeerId>) {
    this.#node = node
    this.#neighbours = neighbours
    this.#selfKey = keyOf(node.endpoint.id)
    this.#suspicions = new Suspicions((key) => this.#latest(key))
    this.#gossip = new SuspicionGossip(node, (keys) => this.#suspicions.report(this.#now(), keys))
    this.#gossip.onReceived = (suspicions) => this.#receive(suspicions)
  }

  /** Serves the protocol, and listens for connections that break. */
  start(serve: (protocol: string, accept: Parameters<DiscoveryContext['endpoint']['handle']>[1]) => void): void {
    const { endpoint, scope } = this.#node
    serve(LOSS_PROTOCOL, (stream) => this.#gossip.accept(stream))
    scope.add(() => this.#cancelNext())
    scope.add(() => this.#cancelAlone?.())
    const stop = endpoint.onBroken?.((peer) => {
      const since = endpoint.clock.now()
      scope.spawn((signal) => this.#tryReconnect(peer, since, signal))
    })
    if (stop !== undefined) scope.add(stop)
  }

  /** A peer has become a neighbour: it learns who is lost, and by that, too, that others take itself for lost. */
  neighbourAdded(peer: PeerId): void {
    this.sendSuspicionsTo(peer)
    this.#node.state.markUnreachable(peer, undefined)
  }

  /** Tells a peer of every loss that holds. */
  sendSuspicionsTo(peer: PeerId): void {
    const all = this.#suspicions.report(this.#now()).map(({ key }) => key)
    this.#gossip.sendTo(
      peer,
      all.filter((key) => key === keyOf(peer) || !this.#isConnected(key)),
    )
  }

  changed(neighbours: ReadonlySet<PeerId>): void {
    for (const peer of this.#known) if (!neighbours.has(peer)) this.#gossip.forget(peer)
    this.#known = neighbours
    if (neighbours.size === 0) return this.#detectIsolation()
    this.#joinedAt ??= this.#now()
    this.#cancelAlone?.()
    this.#cancelAlone = undefined
    if (!this.#isCutOff) return
    this.#isCutOff = false
    for (const { key, entry } of [...this.#node.state.store.held()])
      if (entry !== undefined && this.#suspicions.confirmed(key) === undefined) this.#node.state.markUnreachable(entry.peerId, undefined)
  }

  /** A statement was taken. */
  arrived({ peerId }: Head): void {
    const key = this.#node.state.store.get(peerId)?.key ?? keyOf(peerId)
    if (!this.#suspicions.arrived(key)) return
    this.#gossip.broadcast([key])
    this.#arm()
  }

  departed(peer: PeerId): void {
    this.#suspicions.forget(keyOf(peer))
  }

  /** Removes state about peers that are gone. */
  prune(): void {
    this.#suspicions.prune(this.#now())
    this.#gossip.prune()
  }

  /** A peer that this node wanted to be connected to could not be dialled. Its neighbours may have been lost together with it. */
  undialable(peer: PeerId): void {
    const { endpoint, state } = this.#node
    const key = keyOf(peer)
    const now = this.#now()
    // Nodes of the first release could not object.
    if (this.#neighbours().size === 0 || this.#latest(key) === undefined || this.#suspicions.has(key) || this.#undialable.nextAt() > now)
      return
    this.#undialable.spend(now)
    this.#report(peer, state.store.get(peer)?.entry?.updatedAt ?? endpoint.clock.now())
  }

  /** The connection to a peer broke. */
  async #tryReconnect(peer: PeerId, since: number, signal: AbortSignal): Promise<void> {
    if (this.#awaited.has(peer) || this.#awaited.size >= MAX_AWAITED) return
    this.#awaited.add(peer)
    try {
      for (let round = 0; round < MAX_ROUNDS; round++) {
        const before = this.#node.state.store.get(peer)?.statement.head.id
        if (await this.#isBack(peer, signal)) return
        if (this.#node.state.store.get(peer)?.statement.head.id === before) return this.#report(peer, since)
      }
    } finally {
      this.#awaited.delete(peer)
    }
  }

  async #isBack(peer: PeerId, signal: AbortSignal): Promise<boolean> {
    const { clock, connections } = this.#node.endpoint
    const until = clock.monotonic() + RECONNECT_MS
    const late = (): Error => new MosaikError('ERR_TIMEOUT', `${peer} was not reached within ${RECONNECT_MS} ms`)
    try {
      await deadline(clock, RECONNECT_MS, (inner) => this.#node.endpoint.connect(peer, { signal: inner }), late, { signal })
    } catch {
      signal.throwIfAborted()
      await sleep(clock, Math.max(0, until - clock.monotonic()), { signal })
    }
    return connections.value.has(peer)
  }

  #report(peer: PeerId, since: number): void {
    const { state, log } = this.#node
    const key = keyOf(peer)
    const held = state.store.get(peer)
    if (held?.entry === undefined) return
    const statement = this.#latest(key)
    // A node of the first release cannot object: what this one has seen itself is all that counts.
    if (statement === undefined) return void state.markUnreachable(peer, since)
    log.debug('the connection to %s is lost, and it cannot be dialled', peer)
    // Of the many that may have been connected to it the first one tells.
    if (this.#suspicions.add({ key, statement: abbreviated(statement), since }, this.#now()) === 'news') this.#gossip.broadcast([key])
    else if (this.#suspicions.confirmed(key) !== undefined) this.#mark(key, since)
    this.#arm()
  }

  #receive(suspicions: readonly ReportedSuspicion[]): readonly string[] {
    const now = this.#now()
    const isNewcomer = this.#joinedAt === undefined || now - this.#joinedAt < NEWCOMER_MS
    const news: string[] = []
    for (const { key, statement, since, age } of suspicions) {
      const known = isNewcomer ? age : 0
      if (key === this.#selfKey) this.#refute(statement)
      else if (this.#suspicions.add({ key, statement, since }, now, Math.max(0, REFUTATION_MS - known), known) === 'news') news.push(key)
    }
    this.#arm()
    return news
  }

  /** Others take this node for lost: what it says next shows them that it is there. */
  #refute(statement: string): void {
    const { endpoint, state, log, scope } = this.#node
    // It may have said something later that nobody has heard, as after a pause.
    const isAnswered = !state.statement().head.id.startsWith(statement) && this.#now() - this.#refutedAt < ECHO_MS
    if (this.#isRefuting || isAnswered) return
    this.#isRefuting = true
    scope.spawn(async (signal) => {
      await sleep(endpoint.clock, Math.max(0, this.#refutedAt + REFUTE_PAUSE_MS - this.#now()), { signal })
      this.#isRefuting = false
      this.#refutedAt = this.#now()
      log.info('a peer has lost the connection to this node, and others ask whether it is there: renewing its entry')
      state.changeOwn((own, now) => {
        own.renew(now)
        return true
      })
    })
  }

  #arm(): void {
    this.#cancelNext()
    const at = this.#suspicions.nextDue()
    this.#cancelNext =
      at === undefined ? () => {} : this.#node.endpoint.clock.after(Math.max(1, at - this.#now()), () => this.#confirmDue())
  }

  #confirmDue(): void {
    for (const { key, since } of this.#suspicions.due(this.#now())) if (!this.#isConnected(key)) this.#mark(key, since)
    this.#arm()
  }

  #mark(key: string, since: number): void {
    const { endpoint, state, log } = this.#node
    const entry = state.store.byKey(key)?.entry
    if (entry === undefined || entry.unreachableSince !== undefined) return
    // Whatever the reporter's clock says: not before the peer spoke last, and not in the future.
    const now = endpoint.clock.now()
    const at = Math.floor(Math.min(Math.max(since, entry.updatedAt), now))
    state.markUnreachable(entry.peerId, at)
    if (!this.#isCutOff) log.info('%s has been unreachable for %d s', entry.peerId, Math.round((now - at) / 1000))
  }

  /** Without any neighbour this node has to say for itself that nobody can be reached, when that lasts. */
  #detectIsolation(): void {
    if (this.#joinedAt === undefined || this.#cancelAlone !== undefined) return
    const { clock } = this.#node.endpoint
    const since = clock.now()
    this.#cancelAlone = clock.after(RECONNECT_MS + REFUTATION_MS, () => {
      this.#isCutOff = true
      this.#node.log.info('this node is cut off: it reaches none of the %d others', this.#node.state.store.livePeers)
      for (const { key } of [...this.#node.state.store.held()]) if (key !== this.#selfKey) this.#mark(key, since)
    })
  }

  #isConnected(key: string): boolean {
    const peerId = this.#node.state.store.byKey(key)?.statement.head.peerId
    return peerId !== undefined && this.#node.endpoint.connections.value.has(peerId)
  }

  /** Nothing for nodes of the first release: they could not object. */
  #latest(key: string): string | undefined {
    const statement = this.#node.state.store.byKey(key)?.statement
    return statement?.details?.about === undefined ? undefined : statement.head.id
  }

  #now(): number {
    return this.#node.endpoint.clock.monotonic()
  }
}
