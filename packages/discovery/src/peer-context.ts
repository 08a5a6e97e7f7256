import { MosaikError, validateTickets } from '@mosaik/core'
import type { Clock, Endpoint, Expiration, Logger, PeerId, Prng, TicketValidator } from '@mosaik/core'
import { componentLogger, createTicketCache, deadline, onPolicyChange } from '@mosaik/core/internal'
import { signedEntry } from './logic/catalog/entry.ts'
import type { PeerRequirements } from './peer-options.ts'
import type { Discovery, PeerEntry, PeerView } from './types.ts'
import { malformedError } from './wire/primitives.ts'
import { decodeDetailsOf, decodeHead, decodeStatement, networkMark } from './wire/statement.ts'

/**
 * Maximum delay of a timer that waits for a ticket to expire, in ms.
 *
 * A ticket expires at a wall-clock time, but timers do not notice when the wall clock jumps. So a longer wait is split
 * into several timers, and the wall clock is read again after each.
 */
const LONGEST_TIMER_MS = 60 * 60 * 1000
/** Maximum number of concurrent catalog syncs that one protocol may start. Further requests fail. */
const MAX_SYNCS = 16

/**
 * Lets a protocol such as streams or groups use one node's discovery. It is a class so that protocols can extend
 * it.
 */
export class PeerContext {
  readonly discovery: Discovery
  readonly endpoint: Endpoint
  readonly clock: Clock
  readonly prng: Prng
  readonly logger: Logger
  readonly #syncMs: number
  readonly #tickets = createTicketCache()
  readonly #syncs = new Map<PeerId, Promise<boolean>>()

  /** `component` names the logger, as in `mosaik:streams`. `syncMs` is the timeout of a catalog sync. */
  constructor(discovery: Discovery, component: string, syncMs: number) {
    this.discovery = discovery
    this.endpoint = discovery.endpoint
    this.clock = this.endpoint.clock
    this.prng = this.endpoint.prng
    this.logger = componentLogger(this.endpoint.logger, component)
    this.#syncMs = syncMs
  }

  /** Returns the newest entry of a peer, or of this node. */
  entryOf(peerId: PeerId): PeerEntry | undefined {
    const catalog = this.discovery.catalog.value
    return peerId === this.endpoint.id ? catalog.me : catalog.get(peerId)
  }

  /**
   * Decodes the result of a peer's `exportMe`, without adding it to the catalog. The bytes must come from a connection
   * to that peer, because the signature is not checked. Throws if they are not an entry of that peer in this network.
   */
  presentedEntry(peerId: PeerId, exported: Uint8Array): PeerEntry {
    const { networkId } = this.endpoint
    const [bytes, signature, details] = decodeStatement(exported)
    const { head, foreign } = decodeHead([bytes, signature], networkMark(networkId))
    if (foreign || head.peerId !== peerId || details === null) throw malformedError('peer entry: it does not describe its sender')
    return signedEntry(head, networkId, decodeDetailsOf(head, details))
  }

  /** Returns the round-trip time to a peer in ms, or 0 for this node. */
  rttOf(peerId: PeerId): number | undefined {
    return peerId === this.endpoint.id ? 0 : this.discovery.rtt(peerId)
  }

  /** Returns the entry together with the peer's round-trip time. */
  viewOf(entry: PeerEntry): PeerView {
    return { ...entry, rtt: this.rttOf(entry.peerId) }
  }

  /** Returns why a peer fails the `require` rules, or undefined if it passes. A rule that throws refuses the peer. */
  brokenRule(rules: PeerRequirements, view: PeerView): string | undefined {
    for (const rule of rules.require) {
      try {
        if (rule(view) !== true) return 'the peer does not satisfy a `require` rule'
      } catch (error) {
        this.logger.warn('a require rule threw for %s, so that peer is refused: %o', view.peerId, error)
        return 'a `require` rule threw an error for the peer'
      }
    }
    return undefined
  }

  /**
   * Measures the round-trip time to the peer for use in `require` rules, waiting at most 1 s. Also starts probing the
   * peer periodically. Does nothing if there is no `require` rule.
   */
  async measured(rules: PeerRequirements, peerId: PeerId): Promise<void> {
    if (rules.require.length === 0 || peerId === this.endpoint.id) return
    await this.discovery
      .measureRtt(peerId)
      .catch((error: unknown) => this.logger.debug('could not measure the round-trip time to %s: %o', peerId, error))
  }

  /** Returns the time until which the entry's tickets satisfy every validator. Throws the reason if they do not. */
  ticketsHold(validators: readonly TicketValidator[], { peerId, networkId, tickets }: PeerEntry): Expiration {
    if (validators.length === 0) return 'never'
    return validateTickets(validators, tickets, { peerId, networkId, now: this.clock.now(), logger: this.logger }, this.#tickets)
  }

  /**
   * Sets a timer that runs `task` when tickets must be validated again. `until` is the time at which they expire.
   * Returns a function that cancels the timer.
   */
  atExpiry(until: Expiration, task: () => void): () => void {
    if (until === 'never') return () => {}
    return this.clock.after(Math.min(Math.max(until - this.clock.now(), 1), LONGEST_TIMER_MS), task)
  }

  /**
   * @internal Checks a peer now, and again when its tickets change or expire or a policy changes, until `signal` aborts.
   * Calls `onRefused` with the reason if the peer does not pass.
   */
  watchTickets(validators: readonly TicketValidator[], peerId: PeerId, signal: AbortSignal, onRefused: (error: Error) => void): void {
    if (validators.length === 0 || signal.aborted) return
    let checked: PeerEntry['tickets'] | undefined
    let cancel = (): void => {}
    const review = (): void => {
      cancel()
      if (signal.aborted) return
      const entry = this.entryOf(peerId)
      checked = entry?.tickets
      try {
        if (entry === undefined) throw new Error(`peer ${peerId} is not in the catalog, so its tickets are unknown`)
        cancel = this.atExpiry(this.ticketsHold(validators, entry), review)
      } catch (error) {
        onRefused(error as Error)
      }
    }
    const follow = async (): Promise<void> => {
      while (!signal.aborted) {
        review()
        await this.discovery.catalog.until(() => (this.entryOf(peerId)?.tickets ?? checked) !== checked, { signal })
      }
    }
    const unsubscribe = onPolicyChange(validators, review)
    const stop = (): void => {
      unsubscribe()
      cancel()
    }
    follow().then(stop, stop)
  }

  /**
   * Syncs catalogs with a peer; concurrent callers share one sync. Resolves to false if it fails or times out, or if
   * too many syncs are in progress.
   */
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
