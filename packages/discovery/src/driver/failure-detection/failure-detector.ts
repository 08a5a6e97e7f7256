import { createAllowance, deadline, MosaikError, type PeerId, sleep } from '@mosaik/core'
import { type Head, keyOf } from '../../logic/catalog/statement.ts'
import { Losses, OBJECTION_MS, type ReportedLoss } from '../../logic/suspicions.ts'
import { LOSS_PROTOCOL } from '../../wire/protocols.ts'
import { abbreviated } from '../../wire/suspicions.ts'
import type { NodeContext } from '../context.ts'
import { LossMessenger } from './suspicion-gossip.ts'

/** A peer whose connection broke has this long to be reached again, or to come back by itself, before others are told. */
const RETURN_MS = 1000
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
const OBJECT_MS = 300
/** After an objection others may still tell of what it has answered, ms. */
const ECHO_MS = 2000

/**
 * Notices peers that crashed or were cut off. Whoever loses a connection and cannot restore it tells everyone, also the peer. All give it time
 * to object by a later statement of its own; otherwise it is shown as unreachable.
 */
export class Lookout {
  readonly #node: NodeContext
  readonly #neighbours: () => ReadonlySet<PeerId>
  readonly #losses: Losses
  readonly #messenger: LossMessenger
  readonly #selfKey: string
  readonly #awaited = new Set<PeerId>()
  readonly #undialable = createAllowance(UNDIALABLE.burst, UNDIALABLE.everyMs)
  #known: ReadonlySet<PeerId> = new Set()
  /** When this node got its first neighbour, monotonic. */
  #joinedAt: number | undefined
  #objectedAt = Number.NEGATIVE_INFINITY
  #isObjecting = false
  #cancelNext: () => void = () => {}
  #cancelAlone: (() => void) | undefined
  /** This node has lost all others, and shows them so. */
  #isCutOff = false

  constructor(node: NodeContext, neighbours: () => ReadonlySet<PeerId>) {
    this.#node = node
    this.#neighbours = neighbours
    this.#selfKey = keyOf(node.endpoint.id)
    this.#losses = new Losses((key) => this.#latest(key))
    this.#messenger = new LossMessenger(node, (keys) => this.#losses.report(this.#now(), keys))
    this.#messenger.onHeard = (losses) => this.#hear(losses)
  }

  /** Serves the protocol, and listens for connections that break. */
  start(serve: (protocol: string, accept: Parameters<NodeContext['endpoint']['handle']>[1]) => void): void {
    const { endpoint, scope } = this.#node
    serve(LOSS_PROTOCOL, (stream) => this.#messenger.accept(stream))
    scope.add(() => this.#cancelNext())
    scope.add(() => this.#cancelAlone?.())
    const stop = endpoint.onBroken?.((peer) => {
      const since = endpoint.clock.now()
      scope.spawn((signal) => this.#await(peer, since, signal))
    })
    if (stop !== undefined) scope.add(stop)
  }

  /** A peer has become a neighbour: it learns who is lost, and by that, too, that others take itself for lost. */
  met(peer: PeerId): void {
    this.tell(peer)
    this.#node.keeper.markUnreachable(peer, undefined)
  }

  /** Tells a peer of every loss that holds. */
  tell(peer: PeerId): void {
    const all = this.#losses.report(this.#now()).map(({ key }) => key)
    this.#messenger.tell(
      peer,
      all.filter((key) => key === keyOf(peer) || !this.#isConnected(key)),
    )
  }

  changed(neighbours: ReadonlySet<PeerId>): void {
    for (const peer of this.#known) if (!neighbours.has(peer)) this.#messenger.forget(peer)
    this.#known = neighbours
    if (neighbours.size === 0) return this.#loseAll()
    this.#joinedAt ??= this.#now()
    this.#cancelAlone?.()
    this.#cancelAlone = undefined
    if (!this.#isCutOff) return
    this.#isCutOff = false
    for (const { key, entry } of [...this.#node.keeper.store.held()])
      if (entry !== undefined && this.#losses.believed(key) === undefined) this.#node.keeper.markUnreachable(entry.peerId, undefined)
  }

  /** A statement was taken. */
  arrived({ peerId }: Head): void {
    const key = this.#node.keeper.store.get(peerId)?.key ?? keyOf(peerId)
    if (!this.#losses.arrived(key)) return
    this.#messenger.spread([key])
    this.#arm()
  }

  departed(peer: PeerId): void {
    this.#losses.forget(keyOf(peer))
  }

  /** Removes state about peers that are gone. */
  prune(): void {
    this.#losses.prune(this.#now())
    this.#messenger.prune()
  }

  /** A peer that this node wanted to be connected to could not be dialled. Its neighbours may have been lost together with it. */
  undialable(peer: PeerId): void {
    const { endpoint, keeper } = this.#node
    const key = keyOf(peer)
    const now = this.#now()
    // Nodes of the first release could not object.
    if (this.#neighbours().size === 0 || this.#latest(key) === undefined || this.#losses.has(key) || this.#undialable.nextAt() > now) return
    this.#undialable.spend(now)
    this.#report(peer, keeper.store.get(peer)?.entry?.updatedAt ?? endpoint.clock.now())
  }

  /** The connection to a peer broke. */
  async #await(peer: PeerId, since: number, signal: AbortSignal): Promise<void> {
    if (this.#awaited.has(peer) || this.#awaited.size >= MAX_AWAITED) return
    this.#awaited.add(peer)
    try {
      for (let round = 0; round < MAX_ROUNDS; round++) {
        const before = this.#node.keeper.store.get(peer)?.statement.head.id
        if (await this.#isBack(peer, signal)) return
        if (this.#node.keeper.store.get(peer)?.statement.head.id === before) return this.#report(peer, since)
      }
    } finally {
      this.#awaited.delete(peer)
    }
  }

  async #isBack(peer: PeerId, signal: AbortSignal): Promise<boolean> {
    const { clock, connections } = this.#node.endpoint
    const until = clock.monotonic() + RETURN_MS
    const late = (): Error => new MosaikError('ERR_TIMEOUT', `${peer} was not reached within ${RETURN_MS} ms`)
    try {
      await deadline(clock, RETURN_MS, (inner) => this.#node.endpoint.connect(peer, { signal: inner }), late, { signal })
    } catch {
      signal.throwIfAborted()
      await sleep(clock, Math.max(0, until - clock.monotonic()), { signal })
    }
    return connections.value.has(peer)
  }

  #report(peer: PeerId, since: number): void {
    const { keeper, log } = this.#node
    const key = keyOf(peer)
    const held = keeper.store.get(peer)
    if (held?.entry === undefined) return
    const statement = this.#latest(key)
    // A node of the first release cannot object: what this one has seen itself is all that counts.
    if (statement === undefined) return void keeper.markUnreachable(peer, since)
    log.debug('the connection to %s is lost, and it cannot be dialled', peer)
    // Of the many that may have been connected to it the first one tells.
    if (this.#losses.add({ key, statement: abbreviated(statement), since }, this.#now()) === 'news') this.#messenger.spread([key])
    else if (this.#losses.believed(key) !== undefined) this.#mark(key, since)
    this.#arm()
  }

  #hear(losses: readonly ReportedLoss[]): readonly string[] {
    const now = this.#now()
    const isNewcomer = this.#joinedAt === undefined || now - this.#joinedAt < NEWCOMER_MS
    const news: string[] = []
    for (const { key, statement, since, age } of losses) {
      const known = isNewcomer ? age : 0
      if (key === this.#selfKey) this.#object(statement)
      else if (this.#losses.add({ key, statement, since }, now, Math.max(0, OBJECTION_MS - known), known) === 'news') news.push(key)
    }
    this.#arm()
    return news
  }

  /** Others take this node for lost: what it says next shows them that it is there. */
  #object(statement: string): void {
    const { endpoint, keeper, log, scope } = this.#node
    // It may have said something later that nobody has heard, as after a pause.
    const isAnswered = !keeper.statement().head.id.startsWith(statement) && this.#now() - this.#objectedAt < ECHO_MS
    if (this.#isObjecting || isAnswered) return
    this.#isObjecting = true
    scope.spawn(async (signal) => {
      await sleep(endpoint.clock, Math.max(0, this.#objectedAt + OBJECT_MS - this.#now()), { signal })
      this.#isObjecting = false
      this.#objectedAt = this.#now()
      log.info('a peer has lost the connection to this node, and others ask whether it is there: renewing its entry')
      keeper.changeOwn((own, now) => {
        own.renew(now)
        return true
      })
    })
  }

  #arm(): void {
    this.#cancelNext()
    const at = this.#losses.nextDue()
    this.#cancelNext = at === undefined ? () => {} : this.#node.endpoint.clock.after(Math.max(1, at - this.#now()), () => this.#believe())
  }

  #believe(): void {
    for (const { key, since } of this.#losses.due(this.#now())) if (!this.#isConnected(key)) this.#mark(key, since)
    this.#arm()
  }

  #mark(key: string, since: number): void {
    const { endpoint, keeper, log } = this.#node
    const entry = keeper.store.byKey(key)?.entry
    if (entry === undefined || entry.unreachableSince !== undefined) return
    // Whatever the reporter's clock says: not before the peer spoke last, and not in the future.
    const now = endpoint.clock.now()
    const at = Math.floor(Math.min(Math.max(since, entry.updatedAt), now))
    keeper.markUnreachable(entry.peerId, at)
    if (!this.#isCutOff) log.info('%s has been unreachable for %d s', entry.peerId, Math.round((now - at) / 1000))
  }

  /** Without any neighbour this node has to say for itself that nobody can be reached, when that lasts. */
  #loseAll(): void {
    if (this.#joinedAt === undefined || this.#cancelAlone !== undefined) return
    const { clock } = this.#node.endpoint
    const since = clock.now()
    this.#cancelAlone = clock.after(RETURN_MS + OBJECTION_MS, () => {
      this.#isCutOff = true
      this.#node.log.info('this node is cut off: it reaches none of the %d others', this.#node.keeper.store.livePeers)
      for (const { key } of [...this.#node.keeper.store.held()]) if (key !== this.#selfKey) this.#mark(key, since)
    })
  }

  #isConnected(key: string): boolean {
    const peerId = this.#node.keeper.store.byKey(key)?.statement.head.peerId
    return peerId !== undefined && this.#node.endpoint.connections.value.has(peerId)
  }

  /** Nothing for nodes of the first release: they could not object. */
  #latest(key: string): string | undefined {
    const statement = this.#node.keeper.store.byKey(key)?.statement
    return statement?.details?.about === undefined ? undefined : statement.head.id
  }

  #now(): number {
    return this.#node.endpoint.clock.monotonic()
  }
}
