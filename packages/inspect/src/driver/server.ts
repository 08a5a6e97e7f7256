import { CloseReasons, createLink, validateTickets } from '@mosaik/core'
import type { ByteStream, CloseReason, Link, PeerId, TicketValidator } from '@mosaik/core'
import { type Allowance, createAllowance, createTicketCache } from '@mosaik/core/internal'
import type { Discovery } from '@mosaik/discovery'
import { encodeReport } from '../wire/report.ts'
import { MAX_INSPECT_REQUEST_BYTES, MAX_REQUESTS, NotAllowed, INSPECT_PROTOCOL } from '../wire/protocol.ts'
import type { NodeReporter } from './reporter.ts'

/** Maximum number of links served at the same time, in total and per peer. */
const MAX_LINKS = 64
const MAX_LINKS_PER_PEER = 4
/** Rate limit for each peer: a burst of 64 reports, then four per second. */
const PER_PEER = { burst: 64, everyMs: 250 }
/** Maximum number of peers whose rate limit state is stored. */
const MAX_PEERS = 1024
/**
 * Maximum lifetime of a link on which a peer requests a report, in ms. A peer may spend up to 10 s measuring this
 * node's traffic rates, so the link must stay open longer than that.
 */
const LINK_MS = 20_000
/** Time for which a report is cached, in ms, so that many concurrent readers cost no more than one. */
const CACHE_MS = 100
/**
 * Factor that limits the encoding of reports to a tenth of the CPU time. A report that took `t` ms to encode stays in
 * the cache for an extra `t` × this factor. For example, 10 ms of encoding are followed by at least 90 ms in which no
 * report is encoded.
 */
const CACHE_COST_FACTOR = 9

/** Serves this node's reports to other nodes. */
export class ReportServer {
  readonly #discovery: Discovery
  readonly #reporter: NodeReporter
  readonly #validators: readonly TicketValidator[]
  readonly #tickets = createTicketCache()
  readonly #links = new Set<Link>()
  readonly #allowances = new Map<PeerId, Allowance>()
  #latest: Promise<Uint8Array> | undefined
  #forget: () => void = () => {}
  #isClosed = false

  constructor(discovery: Discovery, reporter: NodeReporter, validators: readonly TicketValidator[]) {
    this.#discovery = discovery
    this.#reporter = reporter
    this.#validators = validators
    discovery.endpoint.handle(INSPECT_PROTOCOL, (stream) => this.#accept(stream))
  }

  close(): void {
    this.#isClosed = true
    this.#forget()
    this.#discovery.endpoint.unhandle(INSPECT_PROTOCOL)
    for (const link of this.#links) link.abort(CloseReasons.GracefulShutdown)
  }

  #accept(stream: ByteStream): void {
    const { clock, logger } = this.#discovery.endpoint
    const link = createLink(stream, { clock, maxMessageBytes: MAX_INSPECT_REQUEST_BYTES })
    const ofPeer = [...this.#links].filter(({ peerId }) => peerId === stream.peerId).length
    if (this.#links.size >= MAX_LINKS || ofPeer >= MAX_LINKS_PER_PEER) return link.abort(CloseReasons.TooManyRequests)
    this.#links.add(link)
    const cancel = clock.after(LINK_MS, () => link.abort(CloseReasons.Timeout))
    void link.closed.then(() => {
      cancel()
      this.#links.delete(link)
    })
    this.#serve(link).catch((error: unknown) => {
      if (link.ended !== undefined) return // The link has already ended, and both sides know the reason.
      logger.error('could not serve an inspection report to %s: %o', link.peerId, error)
      link.abort(CloseReasons.Cancelled)
    })
  }

  async #serve(link: Link): Promise<void> {
    for (let served = 0; served < MAX_REQUESTS; served++) {
      await link.receive() // Wait for the request but ignore its content, which is reserved for later versions.
      const refusal = this.#takeAllowance(link.peerId) ? await this.#refusal(link.peerId) : CloseReasons.TooManyRequests
      if (refusal !== undefined) return void link.close(refusal)
      link.send(await this.#report())
    }
    await link.closed
  }

  #report(): Promise<Uint8Array> {
    this.#latest ??= this.#write().catch((error: unknown) => {
      this.#latest = undefined
      throw error
    })
    return this.#latest
  }

  async #write(): Promise<Uint8Array> {
    const { clock } = this.#discovery.endpoint
    const report = await this.#reporter.report()
    const began = clock.monotonic()
    const bytes = encodeReport(report)
    if (!this.#isClosed)
      this.#forget = clock.after(CACHE_MS + CACHE_COST_FACTOR * (clock.monotonic() - began), () => (this.#latest = undefined))
    return bytes
  }

  #takeAllowance(peer: PeerId): boolean {
    const now = this.#discovery.endpoint.clock.monotonic()
    const allowance = this.#allowances.get(peer) ?? createAllowance(PER_PEER.burst, PER_PEER.everyMs)
    this.#allowances.delete(peer)
    this.#allowances.set(peer, allowance)
    for (const [oldest, each] of this.#allowances) {
      const isRefilled = each.nextAt() + PER_PEER.burst * PER_PEER.everyMs <= now
      if (oldest === peer || (!isRefilled && this.#allowances.size <= MAX_PEERS)) break
      this.#allowances.delete(oldest)
    }
    if (allowance.nextAt() > now) return false
    allowance.spend(now)
    return true
  }

  /** Returns the reason for refusing a peer, or undefined if it holds the required tickets. */
  async #refusal(peer: PeerId): Promise<CloseReason | undefined> {
    if (this.#validators.length === 0) return undefined
    const { catalog, endpoint } = this.#discovery
    // The peer may have joined too recently to be in the catalog.
    if (!catalog.value.has(peer)) await this.#discovery.syncWith(peer).catch(() => {})
    const entry = catalog.value.get(peer)
    const holder = { peerId: peer, networkId: endpoint.networkId, now: endpoint.clock.now(), logger: endpoint.logger }
    try {
      validateTickets(this.#validators, entry?.tickets ?? [], holder, this.#tickets)
      return undefined
    } catch (error) {
      return { ...NotAllowed, detail: error instanceof Error ? error.message : String(error) }
    }
  }
}
