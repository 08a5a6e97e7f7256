import type { Clock, Prng } from '@mosaik/core'
import { BondFailureDetector } from '../logic/failure-detector.ts'
import type { HeartbeatTiming } from '../types.ts'
import { type Beat, type BeatStatus, bondViolation } from '../wire/frames.ts'
import { MAX_STATUSES } from '../wire/protocol.ts'
import type { BondContext } from './context.ts'
import type { GroupChannel } from './group-channels.ts'

/** The bond, as its heart needs it. */
export interface HeartbeatHost {
  /** The side that sends heartbeats by the clock; the other one answers each. */
  readonly isPacer: boolean
  /** Groups that are up. */
  readonly up: GroupChannel[]
  /** Undefined for one that has ended; throws for one that never was. */
  channelAt(n: number): GroupChannel | undefined
  onStatus(channel: GroupChannel, status: Uint8Array): void
  /** The peer has answered nothing for too long, for this group. */
  onSilence(channel: GroupChannel, ms: number): void
  /** There is a heartbeat to send. */
  onDue(): void
}

/** The heartbeats of one bond: what goes with them, and what their absence means. */
export class Heartbeat {
  readonly #context: BondContext
  readonly #host: HeartbeatHost
  readonly #timer: HeartbeatTimer
  /** Groups that have a status to tell. */
  readonly #pendingStatuses = new Set<GroupChannel>()
  #isDue = false

  constructor(context: BondContext, host: HeartbeatHost) {
    this.#context = context
    this.#host = host
    this.#timer = new HeartbeatTimer(context.clock, context.prng, () => this.#onTick())
  }

  /** A group is up; a handshake is as good as a heartbeat. */
  join(channel: GroupChannel): void {
    this.#timer.detector.restart(this.#context.clock.monotonic())
    if (channel.group.status !== undefined) this.#pendingStatuses.add(channel)
    this.retime()
    // At once, and so is the answer: what each may send the other depends on their statuses.
    if (this.#host.isPacer) this.#due()
  }

  leave(channel: GroupChannel): void {
    this.#pendingStatuses.delete(channel)
    this.retime()
  }

  status(channel: GroupChannel): void {
    this.#pendingStatuses.add(channel)
  }

  retime(): void {
    this.#timer.retime(this.#host.up.map(({ group }) => group.timing))
  }

  stop(): void {
    this.#timer.stop()
  }

  /** A heartbeat of the peer. Answers when the one was sent that it is the first to acknowledge. Throws `ERR_PROTOCOL`. */
  received(beat: Beat): number | undefined {
    const sentAt = this.#timer.detector.received(beat)
    if (sentAt === 'impossible') throw bondViolation('a heartbeat out of order')
    for (const { n, status } of beat.statuses) {
      const channel = this.#host.channelAt(n)
      if (channel === undefined) continue
      if (!channel.isUp) throw bondViolation('a status before the handshake')
      this.#host.onStatus(channel, status)
    }
    if (!this.#host.isPacer) this.#due()
    return sentAt
  }

  /** The link has taken a frame other than a heartbeat. */
  sentData(bytes: number): void {
    if (this.#timer.detector.sentData(bytes)) this.#isDue = true
  }

  /** A frame other than a heartbeat has arrived. */
  receivedData(bytes: number): void {
    this.#timer.detector.receivedData(bytes)
  }

  /**
   * What is due, saying what is so now. At most one waits. Statuses are kept for a later one while frames of the bond itself wait:
   * the one that tells the peer that the group is up may be among them, and a status before it ends the bond.
   */
  next(isCaughtUp: boolean): Beat | undefined {
    if (!this.#isDue) return undefined
    this.#isDue = false
    const statuses: BeatStatus[] = []
    for (const channel of this.#pendingStatuses) {
      if (!isCaughtUp || statuses.length === MAX_STATUSES) break
      this.#pendingStatuses.delete(channel)
      statuses.push({ n: channel.n, status: channel.group.status ?? new Uint8Array(0) })
    }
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

/** The heartbeat of one bond, at the pace of the most demanding of its groups; none while no group is up. */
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

  /** The groups that are up have changed. */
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
