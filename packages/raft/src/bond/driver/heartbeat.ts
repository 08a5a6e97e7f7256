import type { Clock, Prng } from '@mosaik/core'
import { BondFailureDetector } from '../logic/failure-detector.ts'
import type { HeartbeatTiming } from '../types.ts'
import { type Beat, type BeatStatus, bondViolation } from '../wire/frames.ts'
import { MAX_STATUSES } from '../wire/protocol.ts'
import type { BondContext } from './context.ts'
import type { GroupChannel } from './group-channels.ts'

const ROUND_TRIP_WINDOW_MS = 10_000

/** The parts of a bond that `Heartbeat` uses. */
export interface HeartbeatHost {
  /** True if this node sends heartbeats on a timer. Otherwise it responds to each heartbeat of the peer. */
  readonly isPacer: boolean
  /** Channels whose handshake has completed. */
  readonly up: GroupChannel[]
  /** Returns the channel with this number, or undefined if it has ended. Throws if it was never opened. */
  channelAt(n: number): GroupChannel | undefined
  onStatus(channel: GroupChannel, status: Uint8Array): void
  /**
   * Called when the peer has been silent for longer than this channel's group allows. `ms` is the length of the
   * silence.
   */
  onSilence(channel: GroupChannel, ms: number): void
  /** Called when a heartbeat is ready to be sent. */
  onDue(): void
}

/** Sends and receives the heartbeats of one bond, with the statuses of its groups, and reports timeouts. */
export class Heartbeat {
  readonly #context: BondContext
  readonly #host: HeartbeatHost
  readonly #timer: HeartbeatTimer
  /** Channels with a new status message from their group. The message waits for a heartbeat to carry it to the peer. */
  readonly #pendingStatuses = new Set<GroupChannel>()
  #isDue = false
  /** Whether a new channel waits for its first status. The peer holds the group's frames until that arrives. */
  #hasNewChannel = false
  /** The shortest round trips of the current window and of the one before. */
  #trips = { since: -Infinity, shortest: Infinity, before: Infinity }
  /** The times within which the last two acknowledgements came, ms. */
  #responses = { last: 0, before: 0 }

  constructor(context: BondContext, host: HeartbeatHost) {
    this.#context = context
    this.#host = host
    this.#timer = new HeartbeatTimer(context.clock, context.prng, () => this.#onTick())
  }

  /** Adds a channel that has come up. Its handshake shows that the peer is alive, just as a heartbeat would. */
  join(channel: GroupChannel): void {
    this.#timer.detector.restart(this.#context.clock.monotonic())
    if (channel.group.status !== undefined) this.#pendingStatuses.add(channel)
    this.retime()
    this.#hasNewChannel = this.#pendingStatuses.size > 0
    if (this.#host.isPacer) this.#isDue = true
    this.#host.onDue()
  }

  leave(channel: GroupChannel): void {
    this.#pendingStatuses.delete(channel)
    this.retime()
  }

  status(channel: GroupChannel, isUrgent: boolean): void {
    this.#pendingStatuses.add(channel)
    if (isUrgent) this.#due()
  }

  retime(): void {
    this.#timer.retime(this.#host.up.map(({ group }) => group.timing))
  }

  stop(): void {
    this.#timer.stop()
  }

  /**
   * Handles a heartbeat from the peer, which also acknowledges this node's heartbeats. Returns the time at which this
   * node sent the newest heartbeat that is now acknowledged, or undefined if nothing new is acknowledged. Throws
   * `ERR_PROTOCOL` for an invalid heartbeat.
   */
  received(beat: Beat): number | undefined {
    const sentAt = this.#timer.detector.received(beat)
    if (sentAt === 'impossible')
      throw bondViolation('received a heartbeat out of order, or one that acknowledges a heartbeat that was never sent')
    for (const { n, status } of beat.statuses) {
      const channel = this.#host.channelAt(n)
      if (channel === undefined) continue
      if (!channel.isUp) throw bondViolation('received a heartbeat with the status of a group whose handshake is not complete')
      this.#host.onStatus(channel, status)
    }
    if (sentAt !== undefined) this.#responses = { last: this.#context.clock.monotonic() - sentAt, before: this.#responses.last }
    if (!this.#host.isPacer) this.#due()
    else if (sentAt !== undefined) this.#noteRoundTrip(sentAt)
    return sentAt
  }

  /** The shortest recent round trip, in ms. The shortest leaves out queues and stalls. Only the pacer gets prompt responses. */
  get roundTrip(): number | undefined {
    const ms = Math.min(this.#trips.shortest, this.#trips.before)
    return ms === Infinity ? undefined : ms
  }

  /** The time that a heartbeat currently waits for its acknowledgement, ms. The shorter of two leaves out a single stall. */
  get responseTime(): number {
    return Math.min(this.#responses.last, this.#responses.before)
  }

  #noteRoundTrip(sentAt: number): void {
    const now = this.#context.clock.monotonic()
    if (now - this.#trips.since >= ROUND_TRIP_WINDOW_MS) this.#trips = { since: now, shortest: Infinity, before: this.#trips.shortest }
    this.#trips.shortest = Math.min(this.#trips.shortest, now - sentAt)
  }

  /** Counts a sent frame other than a heartbeat. */
  sentData(bytes: number): void {
    if (this.#timer.detector.sentData(bytes)) this.#isDue = true
  }

  /** Counts a received frame other than a heartbeat. */
  receivedData(bytes: number): void {
    this.#timer.detector.receivedData(bytes)
  }

  /**
   * Builds the next heartbeat from the current state, or returns undefined if none is due. Heartbeats never pile up: at
   * most one is due at a time.
   *
   * The heartbeat also carries the pending status messages of groups, but only if `isCaughtUp` is true. That means that
   * no frames that manage the link itself, such as handshake frames, are still queued. Otherwise the statuses wait for
   * a later heartbeat.
   *
   * The reason is that a heartbeat overtakes queued frames. A group's status could then arrive before that group's
   * handshake has finished, and the peer would close the link.
   */
  next(isCaughtUp: boolean): Beat | undefined {
    if (!this.#isDue && !(this.#hasNewChannel && isCaughtUp)) return undefined
    this.#isDue = false
    const statuses: BeatStatus[] = []
    for (const channel of this.#pendingStatuses) {
      if (!isCaughtUp || statuses.length === MAX_STATUSES) break
      this.#pendingStatuses.delete(channel)
      statuses.push({ n: channel.n, status: channel.group.status ?? new Uint8Array(0) })
    }
    this.#hasNewChannel &&= this.#pendingStatuses.size > 0
    this.#context.metrics.heartbeats.add()
    return { type: 'beat', ...this.#timer.detector.next(this.#context.clock.monotonic()), statuses }
  }

  #onTick(): void {
    const { ms } = this.#timer.detector
    for (const channel of this.#host.up) if (ms >= channel.group.deadlineMs) this.#host.onSilence(channel, ms)
    if (this.#host.isPacer) this.#due()
  }

  #due(): void {
    this.#isDue = true
    this.#host.onDue()
  }
}

/** The timer of one bond. It runs at the shortest interval among the bond's groups, and stops without a group. */
class HeartbeatTimer {
  readonly detector: BondFailureDetector
  readonly #clock: Clock
  readonly #prng: Prng
  readonly #onTick: () => void
  #timing: HeartbeatTiming | undefined
  #expected = 0
  #cancel: () => void = () => {}

  constructor(clock: Clock, prng: Prng, onTick: () => void) {
    this.#clock = clock
    this.#prng = prng
    this.#onTick = onTick
    this.detector = new BondFailureDetector(clock.monotonic())
  }

  /** Called when the bond's groups have changed. */
  retime(timings: Iterable<HeartbeatTiming>): void {
    let fastest: HeartbeatTiming | undefined
    for (const timing of timings) if (fastest === undefined || timing.interval < fastest.interval) fastest = timing
    if (fastest === undefined) return this.stop()
    const before = this.#timing
    this.#timing = fastest
    if (before !== undefined && before.interval <= fastest.interval) return
    this.detector.restart(this.#clock.monotonic())
    this.#schedule(fastest)
  }

  stop(): void {
    this.#timing = undefined
    this.#cancel()
  }

  #schedule({ interval, jitter }: HeartbeatTiming): void {
    this.#cancel()
    this.#expected = interval - jitter * this.#prng.float()
    this.#cancel = this.#clock.after(this.#expected, () => {
      this.detector.tick(this.#clock.monotonic(), this.#expected)
      if (this.#timing !== undefined) this.#schedule(this.#timing)
      this.#onTick()
    })
  }
}
