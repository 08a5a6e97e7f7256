import type { Index } from '../types.ts'

/**
 * Initial size of the send window in bytes. It starts small because the link may be slow, and grows with each timely
 * response.
 */
const FIRST_BYTES = 16 * 1024
/** Smallest size of the send window in bytes. So few bytes cause no queue, even on the slowest supported link. */
const MIN_BYTES = 4 * 1024
/**
 * Number of a follower's latencies that an append may take, besides `promptMs`, before the send window shrinks. On a disk,
 * an append waits for the write before its own, and a write that extends the log file takes twice as long.
 */
const LATENCIES = 4

/** Limits on the appends in flight to one follower. */
export interface WindowLimits {
  readonly frames: number
  /** Maximum size of the send window in bytes, reached once the follower has shown that it keeps up. */
  readonly bytes: number
  /** Round-trip time in milliseconds up to which a response counts as timely and lets the send window grow. */
  readonly promptMs: number
}

/**
 * A ring buffer of the appends in flight to one follower, oldest first.
 *
 * It also limits the bytes in flight, so that a slow link does not queue so much data that heartbeats arrive too late.
 * The limit doubles with each timely response. After a later one, it follows the rate at which the follower has
 * acknowledged bytes. That rate allows for the follower's *latency*: the time that an append takes without a queue. A
 * distant follower or a slow disk thus gets a large window, and a narrow link a small one.
 */
class InFlight {
  readonly #window: WindowLimits
  readonly #lasts: number[]
  readonly #sizes: number[]
  readonly #times: number[]
  /** For each append, the bytes that were already in flight when it was sent. */
  readonly #aheads: number[]
  /** For each append, whether the smallest window would have let it pass. Its round trip then measures the latency. */
  readonly #areSamples: boolean[]
  /** Round trip of the last acknowledged append, ms. */
  lastMs = 0
  /** The most that the link adds to a round trip, ms, if that is known. The rest is then the latency of a disk. */
  linkMs: number = Infinity
  #latency = 0
  #start = 0
  #count = 0
  #bytes = 0
  #allowed: number

  constructor(window: WindowLimits) {
    this.#window = window
    this.#allowed = Math.min(FIRST_BYTES, window.bytes)
    this.#lasts = new Array<number>(window.frames).fill(0)
    this.#sizes = new Array<number>(window.frames).fill(0)
    this.#times = new Array<number>(window.frames).fill(0)
    this.#aheads = new Array<number>(window.frames).fill(0)
    this.#areSamples = new Array<boolean>(window.frames).fill(false)
  }

  get count(): number {
    return this.#count
  }

  get isFull(): boolean {
    return this.#count === this.#lasts.length || (this.#count > 0 && this.#bytes >= this.#allowed)
  }

  /**
   * Number of bytes that the send window still allows for the next append. An entry that exceeds it is sent in an
   * append of its own.
   */
  get room(): number {
    return Math.max(0, this.#allowed - this.#bytes)
  }

  add(last: Index, entries: number, bytes: number, now: number): void {
    const at = (this.#start + this.#count) % this.#lasts.length
    this.#lasts[at] = last
    this.#sizes[at] = bytes
    this.#times[at] = now
    this.#aheads[at] = this.#bytes
    this.#areSamples[at] = this.#bytes + (entries === 1 ? 0 : bytes) <= MIN_BYTES
    this.#count++
    this.#bytes += bytes
  }

  /**
   * Handles the follower's acknowledgement of all entries up to `index`. The appends that end at or before that index
   * are no longer in flight, and their round trips adapt the send window.
   */
  acknowledge(index: Index, now: number): void {
    while (this.#count > 0 && (this.#lasts[this.#start] as number) <= index) {
      this.#adapt(this.#start, now)
      this.#bytes -= this.#sizes[this.#start] as number
      this.#start = (this.#start + 1) % this.#lasts.length
      this.#count--
    }
  }

  /** Forgets what the send window has learnt about the link. */
  resetSize(): void {
    this.#allowed = Math.min(FIRST_BYTES, this.#window.bytes)
  }

  clear(): void {
    this.#start = 0
    this.#count = 0
    this.#bytes = 0
  }

  #adapt(at: number, now: number): void {
    const { bytes, promptMs } = this.#window
    const took = now - (this.#times[at] as number)
    this.lastMs = took
    if (took < this.#latency || this.#areSamples[at] === true) this.#latency = took
    if (took <= promptMs) return void (this.#allowed = Math.min(bytes, 2 * this.#allowed))
    const targetMs = promptMs + LATENCIES * Math.max(this.#latency, took - this.linkMs)
    const fitting = (((this.#aheads[at] as number) + (this.#sizes[at] as number)) * targetMs) / took
    this.#allowed = Math.min(bytes, Math.max(fitting, took <= targetMs ? this.#allowed : MIN_BYTES))
  }
}

/**
 * Maximum number of heartbeat intervals before the leader resends an unanswered probe. A probe is a single append that
 * tests where a follower's log matches the leader's. The wait starts at one interval, and doubles with each resend.
 */
const MAX_PROBE_BACKOFF = 32
/** Number of appends that may be in flight to a follower before the leader starts to batch small ones. */
const EAGER_FRAMES = 2

/**
 * How the leader replicates to a follower:
 * - `probe`: it sends one append at a time, to find where the logs match.
 * - `replicate`: it keeps a window of appends in flight.
 * - `snapshot`: it sends no entries until the follower has installed a snapshot.
 */
export type ProgressState = 'probe' | 'replicate' | 'snapshot'

/** The leader's view of one follower's log. `match < next` always holds. */
export class Progress {
  state: ProgressState = 'probe'
  /** Highest index up to which the follower's log is known to match the leader's and to be durable. */
  match: Index = 0
  /** Index of the next entry to send. */
  next: Index
  /** The commit index that was last sent or promised to the follower. */
  commitSent: Index = 0
  /** Index of the last entry that the follower has forwarded, if the leader's sync precedes its promise. See `early-commit.ts`. */
  awaited: Index = 0
  /** Index of the snapshot that was last offered to the follower. */
  snapshotIndex: Index = 0
  /**
   * Index of the first snapshot that the leader has offered to the follower since `state` became `snapshot`. The
   * follower may still be fetching that snapshot, even if a newer one has been offered. It will then need the log
   * entries after this index, so the leader keeps them, up to a limit.
   */
  firstOffered: Index = 0
  /** The follower's match index (`match`) at the time of its last heartbeat response. */
  matchAtHeartbeat: Index = -1
  resumedAt: number = -Infinity
  /**
   * The last time at which the follower was known to be caught up.
   *
   * The follower proves that by acknowledging an append that included all committed entries. The leader then stores the
   * time at which it sent that append, not the time of the acknowledgement.
   */
  currentAt: number = -Infinity
  /** When entries were last sent to the follower (`#sentAt`), and when it last acknowledged new ones (`#matchedAt`). */
  #sentAt = -Infinity
  #matchedAt = -Infinity
  /**
   * The append that the leader watches in order to learn that the follower has caught up. `last` is its last index, and
   * `at` is its send time.
   *
   * It is the oldest unacknowledged append that, when it was sent, reached up to the commit index. When the follower
   * acknowledges it, the follower is known to have been caught up as of `at`. That time is then stored in `currentAt`.
   */
  #current: { readonly last: Index; readonly at: number } | undefined
  readonly #window: WindowLimits
  readonly #inFlight: InFlight
  #probed = false
  #probedAt = 0
  /** Number of heartbeat intervals to wait before an unanswered probe is resent. */
  #probeBackoff = 1

  constructor(next: Index, window: WindowLimits) {
    this.next = next
    this.#window = window
    this.#inFlight = new InFlight(window)
  }

  get inFlight(): number {
    return this.#inFlight.count
  }

  /**
   * Number of bytes that the send window still allows for the next append. An entry larger than this is still sent, but
   * in an append of its own.
   */
  get room(): number {
    return this.#inFlight.room
  }

  /** Whether the leader must wait for a response before it sends more entries. */
  get isPaused(): boolean {
    if (this.state === 'replicate') return this.#inFlight.isFull
    return this.state === 'snapshot' || this.#probed
  }

  /** See {@link InFlight.linkMs}. */
  noteLink(ms: number): void {
    this.#inFlight.linkMs = ms
  }

  /** Round trip of the last append that the follower has acknowledged, ms. */
  get roundTrip(): number {
    return this.#inFlight.lastMs
  }

  /**
   * Whether the leader may delay a small append to this follower, in order to send it together with later entries. It
   * may once `EAGER_FRAMES` appends are waiting for the follower's response, but for no longer than `promptMs`.
   */
  mayGather(now: number): boolean {
    return this.state === 'replicate' && this.#inFlight.count >= EAGER_FRAMES && now - this.#sentAt < this.#window.promptMs
  }

  /**
   * Whether the leader has sent entries to this follower after `time`, and the follower has also acknowledged new
   * entries after `time`. False unless the state is `replicate`.
   */
  hasReplicatedAfter(time: number): boolean {
    return this.state === 'replicate' && this.#sentAt > time && this.#matchedAt > time
  }

  /** Records that an append ending at index `last` has been sent. */
  sent(last: Index, bytes: number, now: number): void {
    if (this.state === 'replicate') {
      if (last < this.next) return
      this.#inFlight.add(last, last + 1 - this.next, bytes, now)
      this.next = last + 1
      this.#sentAt = now
    } else {
      this.#probed = true
      this.#probedAt = now
    }
  }

  /**
   * Call this after sending an append that brings the follower fully up to date, that is, one that reaches the leader's
   * commit index. `last` is the append's last index, and `now` is its send time. Once the follower acknowledges the
   * append, it counts as having been caught up at that send time.
   */
  sentCurrent(last: Index, now: number): void {
    this.#current ??= { last, at: now }
  }

  /** Records that the follower's log matches up to `index`. Returns whether `match` has advanced. */
  matched(index: Index, now: number): boolean {
    this.#inFlight.acknowledge(index, now)
    this.#probeBackoff = 1
    if (this.#current !== undefined && index >= this.#current.last) {
      this.currentAt = this.#current.at
      this.#current = undefined
    }
    this.next = Math.max(this.next, index + 1)
    const isNews = index > this.match
    if (isNews) {
      this.match = index
      this.#matchedAt = now
    }
    if (this.state === 'probe' || (this.state === 'snapshot' && this.match >= this.snapshotIndex)) this.#become('replicate')
    return isNews
  }

  /**
   * Handles the follower's rejection of an append. `previous` is the index just before that append's entries.
   * `candidate` is the last index at which the logs may match. Returns false if the rejection is stale.
   */
  refused(previous: Index, candidate: Index): boolean {
    if (this.state === 'snapshot') return false
    if (this.state === 'replicate' ? previous <= this.match : previous !== this.next - 1) return false
    this.#become('probe')
    this.next = Math.max(Math.min(previous, candidate + 1), this.match + 1)
    return true
  }

  /**
   * Lets the leader resend an unanswered probe, which may have been lost. The delay between these retries doubles each
   * time, up to a limit.
   */
  resume(now: number): void {
    if (!this.#probed || now - this.#probedAt < this.#probeBackoff * this.#window.promptMs) return
    this.#probed = false
    this.#probeBackoff = Math.min(2 * this.#probeBackoff, MAX_PROBE_BACKOFF)
  }

  offered(index: Index): void {
    if (this.state !== 'snapshot') this.firstOffered = index
    this.#become('snapshot')
    this.#inFlight.resetSize() // the follower may have fallen behind because its link has become narrow
    this.snapshotIndex = index
  }

  /** Returns to the `probe` state and forgets all appends in flight. */
  restart(): void {
    this.#become('probe')
  }

  #become(state: ProgressState): void {
    this.state = state
    this.#inFlight.clear()
    this.#probed = false
    this.commitSent = 0
    if (state !== 'replicate') this.next = this.match + 1
  }
}
