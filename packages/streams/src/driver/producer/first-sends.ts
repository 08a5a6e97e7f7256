import type { StreamsContext } from '../context.ts'

/** Longest hold for known consumers, ms. They may have died, or may refuse the producer. */
const HOLD_MS = 1_000
/** Longest hold on a node that is joining its network, ms. Its consumers must first learn of the node, and dial it. */
const JOINING_HOLD_MS = 3_000
/** Time in which a new node finds the others on its machine or its local network, ms. */
const SEARCH_MS = 1_000
/** Interval at which a joining node is looked at, ms. Discovery has no event for the end of its first contact. */
const POLL_MS = 20

interface NewProducer {
  readonly isOnline: boolean
  missingPeers(): readonly string[]
}

/**
 * Holds the sends of a new producer until the consumers of its network have subscribed. Otherwise the first items would
 * reach only the consumer that subscribes first.
 */
export class FirstSends {
  readonly #context: StreamsContext
  readonly #producer: NewProducer
  readonly #hold: (isHeld: boolean) => void
  readonly #isJoining: boolean
  /** Monotonic time at which the hold ends. A joining node sets it once the producer is online, however late that is. */
  #endsAt: number | undefined
  #cancelTimer = (): void => {}
  #isOver = false

  constructor(context: StreamsContext, producer: NewProducer, hold: (isHeld: boolean) => void) {
    const { discovery, clock } = context
    this.#context = context
    this.#producer = producer
    this.#hold = hold
    this.#isJoining = discovery.isMakingContact === true || discovery.catalog.value.size === 0
    if (!this.#isJoining) this.#endsAt = clock.monotonic() + HOLD_MS
    hold(true)
    this.review()
  }

  /** Ends the hold unless a consumer may still be missing. Call it when the subscriptions have changed. */
  review(): void {
    if (this.#isOver || (this.#endsAt === undefined && !this.#producer.isOnline)) return
    if (!this.#mayFindPeers && this.#producer.missingPeers().length === 0) return this.end()
    const { clock } = this.#context
    const left = (this.#endsAt ??= clock.monotonic() + JOINING_HOLD_MS) - clock.monotonic()
    this.#cancelTimer()
    this.#cancelTimer = this.#isJoining && left > POLL_MS ? clock.after(POLL_MS, () => this.review()) : clock.after(left, () => this.end())
  }

  end(): void {
    if (this.#isOver) return
    this.#isOver = true
    this.#cancelTimer()
    this.#hold(false)
  }

  get #mayFindPeers(): boolean {
    if (!this.#isJoining) return false
    const { discovery, clock, createdAt } = this.#context
    const isSearching = discovery.catalog.value.size === 0 && discovery.hasNobodyToDial === false
    return discovery.isMakingContact === true || (isSearching && clock.monotonic() < createdAt + SEARCH_MS)
  }
}
