import type { Clock, Prng } from '@mosaik/core'
import { Silence } from '../logic/failure-detector.ts'
import type { HeartbeatTiming } from '../types.ts'
import { type Beat, type Status, violation } from '../wire/frames.ts'
import { MAX_STATUSES } from '../wire/protocol.ts'
import type { BondContext } from './context.ts'
import type { Session } from './group-channels.ts'

/** The bond, as its heart needs it. */
export interface HeartHost {
  /** The side that sends heartbeats by the clock; the other one answers each. */
  readonly isPacer: boolean
  /** Groups that are up. */
  readonly up: Session[]
  /** Undefined for one that has ended; throws for one that never was. */
  sessionOf(n: number): Session | undefined
  onStatus(session: Session, status: Uint8Array): void
  /** The peer has answered nothing for too long, for this group. */
  onSilence(session: Session, ms: number): void
  /** There is a heartbeat to send. */
  onDue(): void
}

/** The heartbeats of one bond: what goes with them, and what their absence means. */
export class Heart {
  readonly #context: BondContext
  readonly #host: HeartHost
  readonly #pulse: Pulse
  /** Groups that have a status to tell. */
  readonly #news = new Set<Session>()
  #isDue = false

  constructor(context: BondContext, host: HeartHost) {
    this.#context = context
    this.#host = host
    this.#pulse = new Pulse(context.clock, context.prng, () => this.#onTick())
  }

  /** A group is up; a handshake is as good as a heartbeat. */
  join(session: Session): void {
    this.#pulse.silence.heard(this.#context.clock.monotonic())
    if (session.party.status !== undefined) this.#news.add(session)
    this.retime()
    // At once, and so is the answer: what each may send the other depends on their statuses.
    if (this.#host.isPacer) this.#due()
  }

  leave(session: Session): void {
    this.#news.delete(session)
    this.retime()
  }

  status(session: Session): void {
    this.#news.add(session)
  }

  retime(): void {
    this.#pulse.retime(this.#host.up.map(({ party }) => party.timing))
  }

  stop(): void {
    this.#pulse.stop()
  }

  /** A heartbeat of the peer. Answers when the one was sent that it is the first to acknowledge. Throws `ERR_PROTOCOL`. */
  received(beat: Beat): number | undefined {
    const sentAt = this.#pulse.silence.received(beat)
    if (sentAt === 'impossible') throw violation('a heartbeat out of order')
    for (const { n, status } of beat.statuses) {
      const session = this.#host.sessionOf(n)
      if (session === undefined) continue
      if (!session.isUp) throw violation('a status before the handshake')
      this.#host.onStatus(session, status)
    }
    if (!this.#host.isPacer) this.#due()
    return sentAt
  }

  /** The link has taken a frame other than a heartbeat. */
  sentData(bytes: number): void {
    if (this.#pulse.silence.sentData(bytes)) this.#isDue = true
  }

  /** A frame other than a heartbeat has arrived. */
  receivedData(bytes: number): void {
    this.#pulse.silence.receivedData(bytes)
  }

  /**
   * What is due, saying what is so now. At most one waits. Statuses are kept for a later one while frames of the bond itself wait:
   * the one that tells the peer that the group is up may be among them, and a status before it ends the bond.
   */
  next(isCaughtUp: boolean): Beat | undefined {
    if (!this.#isDue) return undefined
    this.#isDue = false
    const statuses: Status[] = []
    for (const session of this.#news) {
      if (!isCaughtUp || statuses.length === MAX_STATUSES) break
      this.#news.delete(session)
      statuses.push({ n: session.n, status: session.party.status ?? new Uint8Array(0) })
    }
    this.#context.meters.heartbeats.add()
    return { type: 'beat', ...this.#pulse.silence.next(this.#context.clock.monotonic()), statuses }
  }

  #onTick(): void {
    const { ms } = this.#pulse.silence
    for (const session of this.#host.up) if (ms >= session.party.deadlineMs) this.#host.onSilence(session, ms)
    if (this.#host.isPacer) this.#due()
  }

  #due(): void {
    this.#isDue = true
    this.#host.onDue()
  }
}

/** The heartbeat of one bond, at the pace of the most demanding of its groups; none while no group is up. */
class Pulse {
  readonly silence: Silence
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
    this.silence = new Silence(clock.monotonic())
  }

  /** The groups that are up have changed. */
  retime(timings: Iterable<HeartbeatTiming>): void {
    let fastest: HeartbeatTiming | undefined
    for (const timing of timings) if (fastest === undefined || timing.interval < fastest.interval) fastest = timing
    if (fastest === undefined) return this.stop()
    const before = this.#timing
    this.#timing = fastest
    if (before !== undefined && before.interval <= fastest.interval) return
    this.silence.heard(this.#clock.monotonic())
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
      this.silence.tick(this.#clock.monotonic(), this.#expected)
      if (this.#timing !== undefined) this.#schedule(this.#timing)
      this.#onTick()
    })
  }
}
