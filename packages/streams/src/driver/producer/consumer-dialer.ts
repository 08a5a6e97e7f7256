import type { PeerId } from '@mosaik/core'
import { withoutContext } from '@mosaik/core/internal'
import type { PeerContext } from '@mosaik/discovery'

/** Share of the endpoint's 64 concurrent dials that all producers of a node may take. Each address of a peer can take one. */
const MAX_SLOTS = 16
/** Shortest time after which a dial yields to a peer that has not been dialled yet, ms. */
const TURN_MS = 250

interface ConsumerDial {
  readonly slots: number
  readonly since: number
  readonly ending: AbortController
}

/** The peers that one producer wants dialled, each with the number of its dials that have yielded. */
export type DialList = Map<PeerId, number>

/**
 * Dials consumer nodes for the producers of one node, because those nodes may be unable to dial it. A dial of a dead or
 * firewalled peer takes seconds to fail, so it yields to the waiting peers, and is repeated once after them.
 */
export class ConsumerDialer {
  readonly #context: PeerContext
  readonly #lists = new Set<DialList>()
  readonly #running = new Map<PeerId, ConsumerDial>()
  /** Twice the duration of the slowest successful dial since the dialer was last idle, ms. */
  #turnMs = TURN_MS
  #cancelTimer = (): void => {}

  constructor(context: PeerContext) {
    this.#context = context
  }

  /** Dials the peers of `list`, and removes each when its dial has ended. The caller may remove peers at any time. */
  dial(list: DialList): void {
    this.#lists.add(list)
    withoutContext(() => this.#advance())
  }

  isDialling(peerId: PeerId): boolean {
    return this.#running.has(peerId)
  }

  close(): void {
    this.#lists.clear()
    this.#cancelTimer()
    for (const { ending } of this.#running.values()) ending.abort()
  }

  #advance(): void {
    const { endpoint, clock } = this.#context
    this.#cancelTimer()
    for (const list of this.#lists) if (list.size === 0) this.#lists.delete(list)
    const waiting = [...this.#lists].flatMap((list) => [...list]).sort(([, a], [, b]) => a - b)
    for (const [peerId, yields] of waiting) {
      if (endpoint.connections.value.has(peerId)) this.#remove(peerId)
      else if (!this.#running.has(peerId) && !this.#start(peerId, yields === 0)) {
        if (yields === 0) this.#cancelTimer = clock.after(TURN_MS / 5, () => this.#advance())
        return
      }
    }
    if (this.#running.size === 0) this.#turnMs = TURN_MS
  }

  /** Returns false if the peer must wait for slots. */
  #start(peerId: PeerId, isFirst: boolean): boolean {
    const addresses = this.#context.entryOf(peerId)?.addresses ?? []
    const slots = Math.min(Math.max(1, addresses.length), MAX_SLOTS)
    while (this.#running.values().reduce((sum, dial) => sum + dial.slots, slots) > MAX_SLOTS)
      if (!isFirst || !this.#yieldOne(slots)) return false
    const dial = { slots, since: this.#context.clock.monotonic(), ending: new AbortController() }
    this.#running.set(peerId, dial)
    void this.#connect(peerId, addresses, dial)
    return true
  }

  /** Ends a dial whose turn is over. The oldest one continues if it leaves `slots` free, since it may show that all dials are slow. */
  #yieldOne(slots: number): boolean {
    const before = this.#context.clock.monotonic() - this.#turnMs
    const [peerId, dial] = [...this.#running].find(([, each], i) => each.since <= before && (i > 0 || each.slots + slots > MAX_SLOTS)) ?? []
    if (peerId === undefined) return false
    this.#running.delete(peerId)
    dial?.ending.abort()
    for (const list of this.#lists) if (list.has(peerId)) list.set(peerId, (list.get(peerId) ?? 0) + 1)
    return true
  }

  async #connect(peerId: PeerId, addresses: readonly string[], { since, ending: { signal } }: ConsumerDial): Promise<void> {
    const { endpoint, clock, logger } = this.#context
    endpoint.learn(peerId, addresses)
    await endpoint.connect(peerId, { signal }).then(
      () => (this.#turnMs = Math.max(this.#turnMs, 2 * (clock.monotonic() - since))),
      (error: unknown) => logger.debug('could not dial the consumer %s: %o', peerId, error),
    )
    if (signal.aborted) return
    this.#running.delete(peerId)
    this.#remove(peerId)
    this.#advance()
  }

  #remove(peerId: PeerId): void {
    for (const list of this.#lists) list.delete(peerId)
  }
}
