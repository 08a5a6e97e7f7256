import { compareBytes, type Endpoint, type Logger, MosaikError, type PeerId } from '@mosaik/core'
import { type AdmissionRules, isFuture } from '../../logic/catalog/admission.ts'
import { compareStatementVersions, type EncodedDetails, type Head } from '../../logic/catalog/statement.ts'
import { decodeDetailsOf, type DecodedHead, decodeHead, verifyHead, type WireHead } from '../../wire/statement.ts'
import type { DiscoveryMetrics, StatementRefusal } from '../metrics.ts'
import type { CatalogState } from './catalog-state.ts'

/** Two nodes that use one key would otherwise overtake each other without end. */
const RECLAIM_MS = 1000
const MAX_WARNED = 1024

/**
 * What became of a statement: it was taken; it was known; it is overtaken; it is genuine and newer, but its details are
 * missing; it does not hold here (another network, dated too far off, no room); it is nothing that an honest peer sends.
 */
export type IngressOutcome = 'taken' | 'same' | 'older' | 'unfetched' | 'refused' | 'invalid'

export interface IngressResult {
  readonly outcome: IngressOutcome
  /** Undefined when it could not be read. Verified when the outcome is taken or unfetched. */
  readonly head: Head | undefined
}

/** The one gateway for statements: gossip, sync and `feed` all come in here. Nothing unsigned or untimely gets past it. */
export class StatementIngress {
  /** Called with every head that was taken, and whether it is more than a renewal. */
  onAccepted: (head: Head, isNews: boolean) => void = () => {}
  readonly #endpoint: Endpoint
  readonly #state: CatalogState
  readonly #rules: AdmissionRules
  readonly #metrics: DiscoveryMetrics
  readonly #log: Logger
  /** Peers whose untimely entries have been reported. */
  readonly #warned = new Set<PeerId>()
  #reclaimedAt = Number.NEGATIVE_INFINITY
  /** The latest date at which another run of this key was seen, while it is later than the own one. */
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

  /** The clock of `peer` is `ms` ahead of the one here, more than is allowed. Reported once. */
  reportSkew(peer: PeerId, ms: number): void {
    this.#metrics.skewed.add()
    if (!this.#warnOnce(peer)) return
    this.#log.warn('the clock of %s is %d ms %s the clock here; check both', peer, Math.abs(Math.round(ms)), ms > 0 ? 'ahead of' : 'behind')
  }

  /** Renews the attempt to overtake another run of this node's key. */
  reclaim(): void {
    const { clock } = this.#endpoint
    if (isFuture({ updatedAt: this.#contested ?? 0 }, clock.now(), this.#rules)) this.#contested = undefined // no admissible date overtakes it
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
        return this.#refuse('full')
      case 'stale':
        // Departures are kept, and passed on, for longer than entries: an old one shows no wrong clock.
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
    if (change === false) return this.#refuse('full')
    // A renewal has the addresses that the endpoint knows already. After a restart of the peer the endpoint may have forgotten them.
    const isRenewal = details === known && head.startedAt === before?.head.startedAt
    if (details !== undefined && !isRenewal && details.addresses.length > 0) this.#endpoint.learn(head.peerId, details.addresses)
    this.#state.commit(change)
    this.onAccepted(head, known?.id !== head.details)
    return 'taken'
  }

  /** What others show of this node is never taken; but when it is later than what this node says now, this node must speak up. */
  #own(head: Head): IngressOutcome {
    const own = this.#state.statement().head
    const order = compareStatementVersions(head, own)
    if (order <= 0) return order === 0 ? 'same' : 'older'
    if (isFuture(head, this.#endpoint.clock.now(), this.#rules)) return this.#refuse('future')
    if (!verifyHead(head)) return this.#invalid('signature')
    if (this.#contested === undefined) {
      this.#log.warn(
        'a peer has an entry of this node that is %d ms newer than its own: the clock was set back, or another node uses the same key',
        head.updatedAt - own.updatedAt,
      )
    }
    this.#contested = Math.max(this.#contested ?? 0, head.updatedAt)
    this.reclaim()
    return 'older'
  }

  /** Once per peer, and only for what that peer has really signed. */
  #reportUntimely(head: Head): void {
    if (this.#warned.has(head.peerId) || !verifyHead(head) || !this.#warnOnce(head.peerId)) return
    const ahead = head.updatedAt - this.#endpoint.clock.now()
    this.#log.warn(
      'refused the entry of %s, dated %d ms %s the clock here; check both clocks (allowed: %d ms ahead, %d ms behind)',
      head.peerId,
      Math.abs(Math.round(ahead)),
      ahead > 0 ? 'ahead of' : 'behind',
      this.#rules.maxTimeDrift,
      this.#rules.purgeAfter,
    )
  }

  #warnOnce(peer: PeerId): boolean {
    if (this.#warned.has(peer) || this.#warned.size >= MAX_WARNED) return false
    this.#warned.add(peer)
    return true
  }

  /** A known head under another signature must not be passed on as if it had been checked. */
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
    this.#log.debug('refused a statement: %s', MosaikError.is(error) ? error.message : reason)
    return 'invalid'
  }
}
