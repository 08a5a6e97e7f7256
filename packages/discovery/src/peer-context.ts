import { componentLogger, createTicketCache, deadline, MosaikError, validateTickets } from '@mosaik/core'
import type { Clock, Endpoint, Expiration, Logger, PeerId, Prng, TicketValidator } from '@mosaik/core'
import type { Discovery, PeerEntry } from './types.ts'

/** A timer that is longer is set again in between: clocks step, and so do expirations. */
const LONGEST_TIMER_MS = 60 * 60 * 1000
/** Syncs that one protocol may have under way. */
const MAX_SYNCS = 16

/** One node's discovery, as the protocols above it use it. A class, since those extend it. */
export class PeerContext {
  readonly discovery: Discovery
  readonly endpoint: Endpoint
  readonly clock: Clock
  readonly prng: Prng
  readonly logger: Logger
  readonly #syncMs: number
  readonly #tickets = createTicketCache()
  readonly #syncs = new Map<PeerId, Promise<boolean>>()

  /** `component`: of the logger, as in `mosaik:streams`. `syncMs`: how long a sync may take. */
  constructor(discovery: Discovery, component: string, syncMs: number) {
    this.discovery = discovery
    this.endpoint = discovery.endpoint
    this.clock = this.endpoint.clock
    this.prng = this.endpoint.prng
    this.logger = componentLogger(this.endpoint.logger, component)
    this.#syncMs = syncMs
  }

  /** The newest entry of a peer, or of this node. */
  entryOf(peerId: PeerId): PeerEntry | undefined {
    const catalog = this.discovery.catalog.value
    return peerId === this.endpoint.id ? catalog.me : catalog.get(peerId)
  }

  /** Until when the tickets of this entry satisfy every validator. Throws why they do not. */
  ticketsHold(validators: readonly TicketValidator[], { peerId, networkId, tickets }: PeerEntry): Expiration {
    if (validators.length === 0) return 'never'
    return validateTickets(validators, tickets, { peerId, networkId, now: this.clock.now(), logger: this.logger }, this.#tickets)
  }

  /** Runs `task` when a judgement has to be made anew. Returns what cancels it. */
  atExpiry(until: Expiration, task: () => void): () => void {
    if (until === 'never') return () => {}
    return this.clock.after(Math.min(Math.max(until - this.clock.now(), 1), LONGEST_TIMER_MS), task)
  }

  /** Compares catalogs with a peer, once at a time, whoever asks. False when that failed, took too long, or too many are under way. */
  sync(peerId: PeerId): Promise<boolean> {
    const running = this.#syncs.get(peerId)
    if (running !== undefined) return running
    if (this.#syncs.size >= MAX_SYNCS) return Promise.resolve(false)
    const sync = this.#syncOnce(peerId).finally(() => this.#syncs.delete(peerId))
    this.#syncs.set(peerId, sync)
    return sync
  }

  async #syncOnce(peerId: PeerId): Promise<boolean> {
    const late = (): Error => new MosaikError('ERR_TIMEOUT', `the sync with ${peerId} took more than ${this.#syncMs} ms`)
    try {
      await deadline(this.clock, this.#syncMs, (signal) => this.discovery.syncWith(peerId, { signal }), late)
      return true
    } catch (error) {
      this.logger.debug('sync with %s failed: %o', peerId, error)
      return false
    }
  }
}
