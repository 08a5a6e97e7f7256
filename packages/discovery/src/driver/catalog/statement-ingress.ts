import { type Endpoint, type Logger, MosaikError, type PeerId } from '@mosaik/core'
import { compareBytes } from '@mosaik/core/internal'
import { type AdmissionRules, isFuture } from '../../logic/catalog/admission.ts'
import { signedEntry } from '../../logic/catalog/entry.ts'
import { compareStatementVersions, type EncodedDetails, type Head } from '../../logic/catalog/statement.ts'
import { MAX_CATALOG_BYTES, MAX_CATALOG_PEERS } from '../../wire/limits.ts'
import { malformedError } from '../../wire/primitives.ts'
import { decodeDetailsOf, type DecodedHead, decodeHead, verifyHead, type WireHead, type WireStatement } from '../../wire/statement.ts'
import type { DiscoveryMetrics, StatementRefusal } from '../metrics.ts'
import type { CatalogState } from './catalog-state.ts'

/**
 * Minimum time between two attempts to replace a catalog entry that another process has signed with this node's key, in
 * ms. Without this pause, two nodes that share a key would replace each other's entries in a tight loop.
 */
const RECLAIM_MS = 1000
const MAX_WARNED = 1024

/**
 * The result of receiving a statement (a peer's signed entry or departure):
 *
 * - `taken`: it was stored;
 * - `same`, `older`: the store has this statement, or a newer one;
 * - `unfetched`: it is verified and newer, but the entry's content has yet to be fetched;
 * - `refused`: it belongs to another network or is dated too far from now, or the store is full;
 * - `invalid`: it is malformed or forged, so an honest peer would not send it.
 */
export type IngressOutcome = 'taken' | 'same' | 'older' | 'unfetched' | 'refused' | 'invalid'

export interface IngressResult {
  readonly outcome: IngressOutcome
  /**
   * The signed part of the received catalog entry or departure notice, or undefined if it could not be decoded.
   *
   * Its signature has been verified if `outcome` is `taken` (stored) or `unfetched` (accepted, but the entry's content
   * has yet to be fetched).
   */
  readonly head: Head | undefined
}

/**
 * Checks the signature and date of every incoming entry or departure before it is stored. This covers gossip, catalog
 * syncs and `Discovery.feed`.
 */
export class StatementIngress {
  /**
   * Called whenever this node stores a peer's catalog entry, or its announcement that it has left. `isNews` is false if
   * only the entry's date has changed.
   */
  onAccepted: (head: Head, isNews: boolean) => void = () => {}
  readonly #endpoint: Endpoint
  readonly #state: CatalogState
  readonly #rules: AdmissionRules
  readonly #metrics: DiscoveryMetrics
  readonly #log: Logger
  /** Peers whose wrong clock has already been logged. */
  readonly #warned = new Set<PeerId>()
  #hasWarnedOfFullness = false
  #reclaimedAt = Number.NEGATIVE_INFINITY
  /**
   * Timestamp of the newest catalog entry that competes with this node's own. Such an entry was signed with this node's
   * key by another process, for example by an earlier run of this node. Undefined once this node's own entry is newer
   * than the competing one.
   */
  #contested: number | undefined

  constructor(endpoint: Endpoint, state: CatalogState, rules: AdmissionRules, metrics: DiscoveryMetrics, log: Logger) {
    this.#endpoint = endpoint
    this.#state = state
    this.#rules = rules
    this.#metrics = metrics
    this.#log = log
  }

  receive(wire: WireHead, details: Uint8Array | null): IngressResult {
    let decoded: DecodedHead
    try {
      decoded = decodeHead(wire, this.#state.mark)
    } catch (error) {
      return { outcome: this.#invalid('malformed', error), head: undefined }
    }
    return { outcome: this.#check(decoded, details), head: decoded.head }
  }

  /** Adds the entry that a connected peer has presented to this node's catalog alone. Throws if it is malformed or not that peer's. */
  present(peer: PeerId, [bytes, signature, details]: WireStatement): void {
    const { store, mark } = this.#state
    const { head, foreign } = decodeHead([bytes, signature], mark)
    if (foreign || head.peerId !== peer || details === null || !verifyHead(head))
      throw malformedError('presented entry: it does not describe its sender')
    const verdict = store.check(head, this.#endpoint.clock.now())
    if (verdict === 'stale' || verdict === 'future') this.#reportUntimely(head)
    if (verdict !== 'new' && verdict !== 'newer') return
    const change = store.insert(signedEntry(head, this.#endpoint.networkId, decodeDetailsOf(head, details)))
    if (change !== false) this.#state.commit(change)
  }

  /**
   * Records in the metrics that a peer's clock is too far off, and logs a warning once per peer. `ms` is how far the
   * peer's clock is ahead; it is negative if the clock is behind.
   */
  reportSkew(peer: PeerId, ms: number): void {
    this.#metrics.skewed.add()
    if (!this.#warnOnce(peer)) return
    this.#log.warn(
      'the clock of %s is %d ms %s the clock of this node; check both clocks',
      peer,
      Math.abs(Math.round(ms)),
      ms > 0 ? 'ahead of' : 'behind',
    )
  }

  /**
   * Tries again to make peers use this node's own catalog entry, after another process has signed an entry with this
   * node's key. Peers keep whichever entry has the later date, so this node gives its own entry a later date than the
   * other one.
   */
  reclaim(): void {
    const { clock } = this.#endpoint
    // Give up if the other process's entry is dated too far in the future (`#contested` is its date). To replace it,
    // this node's entry would need an even later date, and peers would refuse that.
    if (isFuture({ updatedAt: this.#contested ?? 0 }, clock.now(), this.#rules)) this.#contested = undefined
    if (this.#contested === undefined || clock.monotonic() - this.#reclaimedAt < RECLAIM_MS) return
    this.#reclaimedAt = clock.monotonic()
    const contested = this.#contested
    this.#state.changeOwn((own, now) => {
      if (own.overtake(contested, now, now + this.#rules.maxTimeDrift)) this.#contested = undefined
      return true
    })
  }

  #check({ head, foreign }: DecodedHead, details: Uint8Array | null): IngressOutcome {
    if (foreign) return this.#refuse('network')
    const { store } = this.#state
    const verdict = store.check(head, this.#endpoint.clock.now())
    switch (verdict) {
      case 'same':
        return this.#hasKnownSignature(head) || verifyHead(head) ? 'same' : this.#invalid('signature')
      case 'older':
        return 'older'
      case 'own':
        return this.#own(head)
      case 'full':
        return this.#refuseAsFull()
      case 'stale':
        // Warn of a wrong clock only if the outdated message is a catalog entry, not a notice that a node has left.
        // Such notices are kept and forwarded for longer, so an old one is normal.
        if (head.details !== undefined) this.#reportUntimely(head)
        return this.#refuse(verdict)
      case 'future':
        this.#reportUntimely(head)
        return this.#refuse(verdict)
      case 'new':
      case 'newer':
        return this.#admit(head, details)
    }
  }

  #admit(head: Head, details: Uint8Array | null): IngressOutcome {
    return verifyHead(head) ? this.#accept(head, details) : this.#invalid('signature')
  }

  #accept(head: Head, bytes: Uint8Array | null): IngressOutcome {
    let details: EncodedDetails | undefined
    const before = this.#state.store.get(head.peerId)?.statement
    const known = before?.details
    if (head.details !== undefined) {
      if (known?.id === head.details) details = known
      else if (bytes === null) return 'unfetched'
      else {
        try {
          details = decodeDetailsOf(head, bytes)
        } catch (error) {
          return this.#invalid('malformed', error)
        }
      }
    }
    const change = this.#state.store.put({ head, details })
    if (change === false) return this.#refuseAsFull()
    // Tell the endpoint the peer's addresses. Skip this for a renewal, in which only the entry's date has changed,
    // because the endpoint already has the addresses.
    //
    // If the peer has restarted (`startedAt` differs), pass the addresses even if they are unchanged. The endpoint may
    // have forgotten them while the peer was down.
    const isRenewal = details === known && head.startedAt === before?.head.startedAt
    if (details !== undefined && !isRenewal && details.addresses.length > 0) this.#endpoint.learn(head.peerId, details.addresses)
    this.#state.commit(change)
    this.onAccepted(head, known?.id !== head.details)
    return 'taken'
  }

  /**
   * Handles a catalog entry or departure notice that a peer has sent about this node itself. The received version is
   * never stored.
   *
   * If the received version is newer than this node's current entry, this node announces an even newer entry to replace
   * it. That happens if the clock was set back, or if another node uses the same key.
   */
  #own(head: Head): IngressOutcome {
    this.#state.startAnnouncing() // the network has a statement of this node, which only a later one can replace
    const own = this.#state.statement().head
    const order = compareStatementVersions(head, own)
    if (order <= 0) return order === 0 ? 'same' : 'older'
    if (isFuture(head, this.#endpoint.clock.now(), this.#rules)) return this.#refuse('future')
    if (!verifyHead(head)) return this.#invalid('signature')
    if (this.#contested === undefined) {
      this.#log.warn(
        'a peer holds a catalog entry (signed self-description) of this node that is %d ms newer than the current one: the clock was set back, or another node uses the same key',
        head.updatedAt - own.updatedAt,
      )
    }
    this.#contested = Math.max(this.#contested ?? 0, head.updatedAt)
    this.reclaim()
    return 'older'
  }

  /**
   * Warns that a peer's entry is dated too far in the future or the past. The warning is logged once per peer, and only
   * if the entry's signature is valid.
   */
  #reportUntimely(head: Head): void {
    if (this.#warned.has(head.peerId) || !verifyHead(head) || !this.#warnOnce(head.peerId)) return
    const ahead = head.updatedAt - this.#endpoint.clock.now()
    this.#log.warn(
      'refused the catalog entry (signed self-description) of %s, dated %d ms %s the clock of this node; check both clocks (allowed: %d ms ahead, %d ms behind)',
      head.peerId,
      Math.abs(Math.round(ahead)),
      ahead > 0 ? 'ahead of' : 'behind',
      this.#rules.maxTimeDrift,
      this.#rules.purgeAfter,
    )
  }

  #refuseAsFull(): IngressOutcome {
    if (!this.#hasWarnedOfFullness)
      this.#log.warn(
        'the catalog is full, so this node ignores further nodes and larger entries. It holds %d nodes or %d MiB; use fewer or smaller tickets, or split the network',
        MAX_CATALOG_PEERS,
        MAX_CATALOG_BYTES / 2 ** 20,
      )
    this.#hasWarnedOfFullness = true
    return this.#refuse('full')
  }

  #warnOnce(peer: PeerId): boolean {
    if (this.#warned.has(peer) || this.#warned.size >= MAX_WARNED) return false
    this.#warned.add(peer)
    return true
  }

  /**
   * Whether a received catalog entry has the same signature as the entry that this node has stored for that peer. If
   * so, the signature need not be verified again.
   *
   * Recognizing the entry alone is not enough to skip the verification. A copy of a known entry could carry a
   * different, invalid signature, and must not be forwarded to other nodes unchecked.
   */
  #hasKnownSignature({ peerId, signature }: Head): boolean {
    const known = this.#state.store.get(peerId)?.statement.head.signature
    return known !== undefined && compareBytes(known, signature) === 0
  }

  #refuse(reason: StatementRefusal): IngressOutcome {
    this.#metrics.refused(reason).add()
    return 'refused'
  }

  #invalid(reason: StatementRefusal, error?: unknown): IngressOutcome {
    this.#metrics.refused(reason).add()
    this.#log.debug('refused an invalid signed entry or departure of a peer: %s', MosaikError.is(error) ? error.message : reason)
    return 'invalid'
  }
}
