import type { Index } from './types.ts'

/** What the first frames to a follower may have: little, since the way to it may be slow, and more with every prompt answer. */
const FIRST_BYTES = 16 * 1024

/** What bounds the frames that are on their way to one follower. */
export interface WindowLimits {
  readonly frames: number
  /** Of all frames on their way, once the follower has shown that it keeps up. */
  readonly bytes: number
  /** An answer within this time, ms, is prompt. */
  readonly promptMs: number
}

/**
 * Frames on their way to one follower, oldest first, in a ring. How many bytes they may have follows what the way carries: it doubles
 * with every prompt answer and halves with every late one, so that a slow link never holds so much that heartbeats come too late.
 */
export class InFlight {
  readonly #window: WindowLimits
  readonly #lasts: number[]
  readonly #sizes: number[]
  readonly #times: number[]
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
  }

  get count(): number {
    return this.#count
  }

  get isFull(): boolean {
    return this.#count === this.#lasts.length || (this.#count > 0 && this.#bytes >= this.#allowed)
  }

  /** What the next frame may have. One entry that has more goes alone. */
  get room(): number {
    return Math.max(0, this.#allowed - this.#bytes)
  }

  add(last: Index, bytes: number, now: number): void {
    const at = (this.#start + this.#count) % this.#lasts.length
    this.#lasts[at] = last
    this.#sizes[at] = bytes
    this.#times[at] = now
    this.#count++
    this.#bytes += bytes
  }

  /** Everything up to `index` has arrived. */
  acknowledge(index: Index, now: number): void {
    while (this.#count > 0 && (this.#lasts[this.#start] as number) <= index) {
      const took = now - (this.#times[this.#start] as number)
      const { bytes, promptMs } = this.#window
      if (took <= promptMs) this.#allowed = Math.min(bytes, 2 * this.#allowed)
      else if (took > 2 * promptMs) this.#allowed = Math.max(1, this.#allowed / 2)
      this.#drop()
    }
  }

  /** The oldest frame may be lost: room for another. */
  forgetOldest(): void {
    if (this.#count > 0) this.#drop()
  }

  clear(): void {
    this.#start = 0
    this.#count = 0
    this.#bytes = 0
  }

  #drop(): void {
    this.#bytes -= this.#sizes[this.#start] as number
    this.#start = (this.#start + 1) % this.#lasts.length
    this.#count--
  }
}

/** A frame that waits for its fate is sent again after a heartbeat interval, then twice that, up to so many times it. */
const MAX_PROBE_BACKOFF = 32
/** Frames on their way to one follower however small they are. */
const EAGER_FRAMES = 2

/**
 * How a follower is fed: `probe` sends one frame and waits for its fate, `replicate` keeps a window of frames in flight,
 * `snapshot` waits until the follower has what the log no longer has.
 */
export type ProgressState = 'probe' | 'replicate' | 'snapshot'

/** What the leader knows of one follower's log. Always `match < next`. */
export class Progress {
  state: ProgressState = 'probe'
  /** Known to be durable there and the same as here. */
  match: Index = 0
  /** The next entry to send. */
  next: Index
  /** Last told about the commit. */
  commitSent: Index = 0
  /** What the snapshot on its way has. */
  snapshotIndex: Index = 0
  /** What the first one had that it was offered since the log has sufficed: it may still be fetching that. */
  firstOffered: Index = 0
  /** What it had when it last answered a heartbeat. */
  matchAtHeartbeat: Index = -1
  resumedAt: number = -Infinity
  /** Send time of the newest acknowledged frame that reached the commit index of that time. */
  currentAt: number = -Infinity
  /** When entries were last sent, and when new ones were last acknowledged. */
  #sentAt = -Infinity
  #matchedAt = -Infinity
  /** The oldest such frame that is in flight. */
  #current: { readonly last: Index; readonly at: number } | undefined
  readonly #window: WindowLimits
  readonly #inFlight: InFlight
  #probed = false
  #probedAt = 0
  /** How many prompt answers a probe is given time for. */
  #probeBackoff = 1

  constructor(next: Index, window: WindowLimits) {
    this.next = next
    this.#window = window
    this.#inFlight = new InFlight(window)
  }

  get inFlight(): number {
    return this.#inFlight.count
  }

  /** Bytes that the next frame may have; one entry that has more goes alone. */
  get room(): number {
    return this.#inFlight.room
  }

  /** Whether nothing may be sent before an answer. */
  get isPaused(): boolean {
    if (this.state === 'replicate') return this.#inFlight.isFull
    return this.state === 'snapshot' || this.#probed
  }

  /** So many frames are on their way that a small one may as well wait for the next answer, and for what comes until then. */
  get mayGather(): boolean {
    return this.state === 'replicate' && this.#inFlight.count >= EAGER_FRAMES
  }

  /** Whether entries have been both sent and acknowledged after `time`. */
  hasReplicatedAfter(time: number): boolean {
    return this.state === 'replicate' && this.#sentAt > time && this.#matchedAt > time
  }

  /** A frame that ends at `last` has been sent. */
  sent(last: Index, bytes: number, now: number): void {
    if (this.state === 'replicate') {
      if (last < this.next) return
      this.#inFlight.add(last, bytes, now)
      this.next = last + 1
      this.#sentAt = now
    } else {
      this.#probed = true
      this.#probedAt = now
    }
  }

  /** The frame just sent, which ends at `last`, has everything that is committed. */
  sentCurrent(last: Index, now: number): void {
    this.#current ??= { last, at: now }
  }

  /** The follower has everything up to `index`. True if that is news. */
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

  /** `previous` did not match; `candidate` may. False if the answer is to a frame of before. */
  refused(previous: Index, candidate: Index): boolean {
    if (this.state === 'snapshot') return false
    if (this.state === 'replicate' ? previous <= this.match : previous !== this.next - 1) return false
    this.#become('probe')
    this.next = Math.max(Math.min(previous, candidate + 1), this.match + 1)
    return true
  }

  /** An answer came that says nothing about entries: what was lost on the way is sent again, a frame at a time, ever less often. */
  resume(now: number): void {
    if (this.state === 'replicate') {
      if (this.isPaused || this.mayGather) this.#inFlight.forgetOldest()
    } else if (this.#probed && now - this.#probedAt >= this.#probeBackoff * this.#window.promptMs) {
      this.#probed = false
      this.#probeBackoff = Math.min(2 * this.#probeBackoff, MAX_PROBE_BACKOFF)
    }
  }

  offered(index: Index): void {
    if (this.state !== 'snapshot') this.firstOffered = index
    this.#become('snapshot')
    this.snapshotIndex = index
  }

  /** The connection is new: what was in flight is lost. */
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
