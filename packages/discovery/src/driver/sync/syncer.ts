import { type ByteStream, type CloseReason, CloseReasons, MosaikError, type PeerId, sleep } from '@mosaik/core'
import { abortable, createInboundGate, deadline } from '@mosaik/core/internal'
import type { Statement } from '../../logic/catalog/statement.ts'
import type { WantedStatement } from '../../logic/sync/delta.ts'
import { SYNC_PROTOCOL } from '../../wire/protocols.ts'
import { type DiscoveryContext, refuseStream } from '../context.ts'
import { SyncProtocol, type SyncHooks, type Tally } from './sync-protocol.ts'
import { SyncStream, explain, reasonFor } from './sync-stream.ts'

/** Time limit for a whole sync exchange, however many entries it transfers, in ms. */
const EXCHANGE_MS = 60_000
const INBOUND = { total: 128, perPeer: 8 }
/**
 * Maximum number of attempts at one sync. A node tries again if the peer refuses with `TooManyRequests`, or if an entry
 * arrives without its content. Attempts are at least `PAUSE_MS` apart.
 */
const ATTEMPTS = 4
const PAUSE_MS = 300
/** Time that a newcomer gives the peers to which it was referred, in ms. It then gets what it lacks from the referring node. */
const REFERRAL_MS = 1000

interface Run {
  readonly started: number
  readonly done: Promise<void>
}

/**
 * Runs the sync protocol, through which two nodes exchange catalog entries. It starts exchanges with peers and serves
 * the exchanges that peers start. Every exchange has a deadline. This node starts at most one catalog sync per peer at
 * a time.
 */
export class Syncer {
  /**
   * Called after a catalog sync, whichever side started it. `news` is the number of new catalog entries and departure
   * announcements that this node received, not counting the entry of `peer` itself.
   */
  onCompared: (peer: PeerId, news: number) => void = () => {}
  readonly #node: DiscoveryContext
  readonly #protocol: SyncProtocol
  readonly #gate = createInboundGate(INBOUND)
  readonly #running = new Map<PeerId, Run>()
  #asked = 0
  /** Whether no sync has yet brought this node a whole catalog. */
  #isNewcomer = true
  /** The one referral that this node follows, whichever of its bootstrap nodes have sent one. */
  #referral: { readonly peers: readonly PeerId[]; readonly followed: Promise<void> } | undefined

  constructor(node: DiscoveryContext, hooks: SyncHooks) {
    this.#node = node
    this.#protocol = new SyncProtocol(node, hooks)
  }

  /** Whether a sync has brought this node a whole catalog. */
  get hasCatalog(): boolean {
    return !this.#isNewcomer
  }

  /** Whether this node's first whole catalog is on its way. */
  get isLoading(): boolean {
    return this.#isNewcomer && this.#running.size > 0
  }

  /**
   * Syncs catalogs with `peer`, and resolves when done. Only a sync that starts after this call counts. If a sync with
   * the peer is already running, the call waits for it to end and then starts another. All calls that are waiting at
   * that point share the new sync.
   */
  async sync(peer: PeerId, signal: AbortSignal = this.#node.scope.signal): Promise<void> {
    const asked = ++this.#asked
    for (;;) {
      signal.throwIfAborted()
      const run = this.#running.get(peer) ?? this.#start(peer)
      if (run.started > asked) return abortable(run.done, signal)
      await abortable(
        run.done.catch(() => {}),
        signal,
      )
    }
  }

  /** Like `sync`, but only logs a failure. */
  async trySync(peer: PeerId): Promise<void> {
    try {
      await this.sync(peer)
    } catch (error) {
      this.#node.log.debug('%s', error instanceof Error ? error.message : error)
    }
  }

  isSyncing(peer: PeerId): boolean {
    return this.#running.has(peer)
  }

  async fetch(peer: PeerId, wanted: readonly WantedStatement[]): Promise<void> {
    this.#node.metrics.fetches.add()
    await this.#runOutbound('fetching entries from', peer, (sync) => this.#protocol.fetch(sync, peer, wanted))
  }

  async push(peer: PeerId, statement: Statement, signal: AbortSignal): Promise<void> {
    await this.#runOutbound('sending a statement to', peer, (sync) => this.#protocol.push(sync, statement), signal)
  }

  /** Serves one inbound stream in a background task. */
  accept(stream: ByteStream): void {
    const leave = this.#gate.enter(stream.peerId)
    if (leave === undefined) {
      this.#node.metrics.inboundRefused.add()
      refuseStream(stream, this.#node.endpoint.clock)
      return
    }
    const started = this.#node.scope.spawn(async (signal) => {
      try {
        await this.#serve(stream, signal)
      } finally {
        leave()
      }
    })
    if (!started) stream.abort()
  }

  #start(peer: PeerId): Run {
    const done = this.#attempt(peer).finally(() => this.#running.delete(peer))
    done.catch(() => {}) // callers that await `done` still get the error
    const run = { started: ++this.#asked, done }
    this.#running.set(peer, run)
    return run
  }

  async #attempt(peer: PeerId): Promise<void> {
    const { clock, prng } = this.#node.endpoint
    for (let left = ATTEMPTS - 1; ; left--) {
      try {
        const { news, lacksContent } = await this.#compare(peer)
        this.#node.metrics.syncs.add()
        this.onCompared(peer, news)
        if (!lacksContent || left === 0) return
      } catch (error) {
        const isBusy = MosaikError.is(error) && (error.value as CloseReason | undefined)?.code === CloseReasons.TooManyRequests.code
        if (!isBusy || left === 0) {
          this.#node.metrics.syncsFailed.add()
          throw error
        }
      }
      await sleep(clock, PAUSE_MS * (1 + prng.float()), { signal: this.#node.scope.signal })
    }
  }

  /** After a referral, a second comparison brings whatever the other peers did not have. So a sync always yields the whole catalog. */
  async #compare(peer: PeerId): Promise<Tally> {
    const compare = (acceptsReferral: boolean): Promise<Tally> =>
      this.#runOutbound('comparing catalogs with', peer, (sync) => this.#protocol.compare(sync, peer, acceptsReferral))
    if (this.#isNewcomer && this.#referral?.peers.includes(peer) === true) return compare(false)
    let tally = await compare(this.#isNewcomer)
    if (tally.referred !== undefined) {
      const peers = tally.referred.filter((other) => !this.isSyncing(other))
      await (this.#referral ??= { peers, followed: this.#syncWithAny(peers) }).followed
      tally = await compare(false)
    }
    this.#isNewcomer = false
    return tally
  }

  async #syncWithAny(peers: readonly PeerId[]): Promise<void> {
    const { endpoint, scope, log } = this.#node
    const { signal } = scope
    const sync = async (inner: AbortSignal): Promise<void> =>
      this.sync(await abortable(Promise.any(peers.map((peer) => endpoint.connect(peer, { signal }))), inner), inner)
    const late = (): Error => new MosaikError('ERR_TIMEOUT', `none has sent it within ${REFERRAL_MS} ms`)
    await deadline(endpoint.clock, REFERRAL_MS, sync, late, { signal }).catch((error: unknown) =>
      log.debug('could not get the catalog from the peers to which this node was referred: %o', error),
    )
  }

  async #runOutbound<T>(
    what: string,
    peer: PeerId,
    work: (sync: SyncStream) => Promise<T>,
    signal: AbortSignal = this.#node.scope.signal,
  ): Promise<T> {
    const { endpoint } = this.#node
    const stream = await endpoint.open(peer, SYNC_PROTOCOL, { signal })
    try {
      return await this.#within(stream, what, signal, async (sync) => {
        const result = await work(sync)
        void sync.link.close(CloseReasons.Success)
        return result
      })
    } catch (error) {
      throw explain(error, what, peer)
    }
  }

  async #serve(stream: ByteStream, signal: AbortSignal): Promise<void> {
    const { peerId } = stream
    try {
      const news = await this.#within(stream, 'answering', signal, async (sync) => {
        const count = await this.#protocol.answer(sync, peerId)
        await sync.finished()
        return count
      })
      if (news === undefined) return
      if (this.#running.size === 0) this.#isNewcomer = false
      this.onCompared(peerId, news)
    } catch (error) {
      const { message } = explain(error, 'answering', peerId)
      this.#node.log.debug('%s', message)
    }
  }

  /**
   * Runs `work`, which is this node's side of one catalog sync, with a time limit of `EXCHANGE_MS`. If it fails or
   * times out, the link is closed with a reason that describes the error.
   */
  async #within<T>(stream: ByteStream, what: string, signal: AbortSignal, work: (sync: SyncStream) => Promise<T>): Promise<T> {
    const { clock } = this.#node.endpoint
    if (signal.aborted) {
      stream.abort()
      throw signal.reason
    }
    const late = (): Error => new MosaikError('ERR_TIMEOUT', `${what} ${stream.peerId} took more than ${EXCHANGE_MS} ms`)
    return deadline(
      clock,
      EXCHANGE_MS,
      async (inner) => {
        const sync = new SyncStream(stream, clock, this.#node.metrics, inner)
        const onAbort = (): void => sync.link.abort(reasonFor(inner.reason))
        inner.addEventListener('abort', onAbort, { once: true })
        try {
          return await work(sync)
        } catch (error) {
          sync.link.abort(reasonFor(error))
          throw error
        } finally {
          inner.removeEventListener('abort', onAbort)
        }
      },
      late,
      { signal },
    )
  }
}
