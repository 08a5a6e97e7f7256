import type { PeerId } from '@mosaik/core'
import type { PeerEntry } from '@mosaik/discovery'
import type { StreamsContext } from '../context.ts'
import type { DialList } from './consumer-dialer.ts'
import { isWatcher } from './watchers.ts'

/** Time for which a running producer lets a new consumer dial first, ms. */
const HEAD_START_MS = 250
/** Time after the first sends in which a consumer that was never dialled can still connect without a warning, ms. */
const REPORT_MS = 5_000
const MAX_NAMED = 3

interface SearchingProducer {
  readonly name: string
  readonly stats: { readonly datums: number }
  missingPeers(): readonly PeerId[]
  /** Whether a peer consumes the stream and may subscribe, but has not. */
  misses(entry: PeerEntry): boolean
}

/** Decides which consumers a producer dials: each one once, when it is first missed. Reports those that the first items have not reached. */
export class ConsumerSearch {
  readonly #context: StreamsContext
  readonly #producer: SearchingProducer
  readonly #list: DialList = new Map()
  /** The missing peers that have had their chance of a dial, each with its `startedAt`. */
  readonly #listed = new Map<PeerId, number>()
  /** The peers that were missing when the first sends stopped waiting, and have not subscribed since. */
  #skipped = new Set<PeerId>()
  #isNew = true
  #isClosed = false
  #cancelDial: (() => void) | undefined
  #cancelReport = (): void => {}

  constructor(context: StreamsContext, producer: SearchingProducer) {
    this.#context = context
    this.#producer = producer
  }

  start(): void {
    for (const entry of this.#context.discovery.catalog.value) this.onEntry(entry.peerId, entry)
  }

  onEntry(peerId: PeerId, entry: PeerEntry | undefined): void {
    const { endpoint, clock, consumerDialer } = this.#context
    if (this.#isClosed || peerId === endpoint.id || (entry !== undefined && endpoint.connections.value.has(peerId))) return
    if (entry === undefined || !this.#producer.misses(entry)) return this.forget(peerId)
    if (this.#listed.get(peerId) === entry.startedAt) return
    this.#listed.set(peerId, entry.startedAt)
    this.#list.set(peerId, 0)
    this.#cancelDial ??= clock.after(this.#isNew ? 0 : HEAD_START_MS, () => {
      this.#cancelDial = undefined
      consumerDialer.dial(this.#list)
    })
  }

  /** A missing peer that connects is behind no firewall, even if it then does not subscribe. */
  onConnected(peerId: PeerId): void {
    if (this.#listed.has(peerId)) this.#context.excusedPeers.add(peerId)
  }

  /** Notes that a peer is not missing. It is dialled again when it is missed again. */
  forget(peerId: PeerId): void {
    for (const peers of [this.#listed, this.#list, this.#skipped]) peers.delete(peerId)
  }

  /** Ends the dials that have not begun, because the first sends wait no longer. */
  onFirstSends(): void {
    if (!this.#isNew) return
    const { clock, consumerDialer } = this.#context
    const undialled = [...this.#list.keys()].filter((peerId) => !consumerDialer.isDialling(peerId))
    this.#isNew = false
    this.#skipped = new Set(this.#listed.keys())
    this.#list.clear()
    if (undialled.length > 0) this.#cancelReport = clock.after(REPORT_MS, () => this.#report(undialled))
  }

  close(): void {
    this.#isClosed = true
    this.#cancelDial?.()
    this.#cancelReport()
    this.#list.clear()
    this.#report([...this.#skipped])
  }

  #isWatcher(peerId: PeerId): boolean {
    const entry = this.#context.entryOf(peerId)
    return entry !== undefined && isWatcher(this.#context, entry)
  }

  #report(peers: readonly PeerId[]): void {
    if (peers.length === 0 || this.#producer.stats.datums === 0) return
    const { endpoint, logger, excusedPeers } = this.#context
    const missing = new Set(this.#producer.missingPeers()).difference(excusedPeers)
    const apart = peers.filter(
      (peerId) =>
        missing.has(peerId) && !endpoint.connections.value.has(peerId) && !this.#isWatcher(peerId) && this.#skipped.delete(peerId),
    )
    if (apart.length === 0) return
    for (const peerId of apart) excusedPeers.add(peerId)
    logger.warn(
      'the producer of %s has sent its items without %d of its consumers, to which it has no connection (%s); if they are running, open the port of this node or theirs, or set `relay` on both',
      this.#producer.name,
      apart.length,
      [...apart.slice(0, MAX_NAMED), ...(apart.length > MAX_NAMED ? ['…'] : [])].join(', '),
    )
  }
}
