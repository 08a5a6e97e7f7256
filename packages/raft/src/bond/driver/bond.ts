import { type CloseReason, CloseReasons, type GroupId, type Link, MosaikError, type PeerId } from '@mosaik/core'
import { logOnly } from '@mosaik/core/internal'
import { Reassembler } from '../logic/reassembler.ts'
import { type BondFrame, decodeFrame, bondViolation } from '../wire/frames.ts'
import { GroupCloseReasons, MAX_BULK_BYTES, MAX_PARTIAL } from '../wire/protocol.ts'
import type { BondContext, GroupAdmission } from './context.ts'
import { ChannelOpener, type ChannelOpenerHost, type GroupChannel, GroupChannels } from './group-channels.ts'
import { Heartbeat, type HeartbeatHost } from './heartbeat.ts'
import { HostWatch } from './host-watch.ts'
import type { LocalGroup } from './local-group.ts'
import { Transmitter } from './transmitter.ts'

/** Time for which a bond stays open while no group uses it, in ms. */
const LINGER_MS = 3_000

/** The owner of a bond. It decides which groups the peer may use on the bond, and is notified of the bond's events. */
export interface BondHost {
  /** Returns the local group that the peer asks for, or the reason for refusing the peer. */
  admit(groupId: GroupId): LocalGroup | CloseReason
  /** Checks the peer's tickets against the validators of this group. */
  checkTickets(group: LocalGroup): GroupAdmission
  onGroupUp(group: LocalGroup): void
  /** Called when the peer denies or closes a group's channel. */
  onDeclined(groupId: GroupId, reason: CloseReason): void
  /**
   * Called when one group's channel was refused or has closed. The bond (the link to the peer, which all groups share)
   * stays open. `upAt` is the monotonic time at which the channel's handshake completed, or undefined if it never did.
   */
  onGroupEnded(group: LocalGroup, reason: CloseReason, upAt: number | undefined): void
  /** Called once, after all other callbacks, when the bond has ended together with all its groups. */
  onEnded(bond: PeerBond, reason: CloseReason): void
}

type Of<T extends BondFrame['type']> = Extract<BondFrame, { type: T }>

/**
 * One stream between two peers, shared by all groups that they have in common. Each group has a channel on it. The peer
 * with the lower id opens the channels; the other peer asks it to open them.
 */
export class PeerBond implements HeartbeatHost, ChannelOpenerHost {
  readonly peerId: PeerId
  readonly link: Link
  /** Time at which the bond was created, by the monotonic clock. */
  readonly since: number
  /**
   * True if this node has the lower of the two peer ids. That side opens the channels and sends heartbeats on a timer.
   */
  readonly isPacer: boolean
  /**
   * Send time of the newest heartbeat that the peer has acknowledged, by the monotonic clock. The peer was alive at
   * that time or later.
   */
  lastContactAt: number | undefined
  readonly #context: BondContext
  readonly #host: BondHost
  readonly #channels = new GroupChannels()
  readonly #transmitter: Transmitter
  readonly #reassembler = new Reassembler(MAX_BULK_BYTES, MAX_PARTIAL)
  readonly #heartbeat: Heartbeat
  readonly #hostWatch: HostWatch
  readonly #opener: ChannelOpener
  #isOver = false
  #isHostSilent = false
  #cancelLinger: (() => void) | undefined

  constructor(context: BondContext, link: Link, host: BondHost) {
    this.#context = context
    this.#host = host
    this.link = link
    this.peerId = link.peerId
    this.since = context.clock.monotonic()
    this.isPacer = context.endpoint.id < link.peerId
    this.#heartbeat = new Heartbeat(context, this)
    this.#transmitter = new Transmitter(link, context.metrics, this.#heartbeat)
    this.#opener = new ChannelOpener(context, this.#channels, this)
    this.#hostWatch = new HostWatch({
      endpoint: context.endpoint,
      peerId: this.peerId,
      interval: () => this.#watchedInterval(),
      onSilent: () => this.#onHostSilent(),
    })
  }

  /** Starts to handle incoming messages. */
  begin(): void {
    this.#context.metrics.bonds.add(1)
    this.#reviewLinger()
    this.link.onReady = () => {
      for (const n of this.#transmitter.drained()) this.#channels.at(n)?.group.ready(this.peerId)
    }
    void this.link.closed.then((reason) => this.#end(reason))
    this.link.onMessage((message) => this.#onMessage(message), { borrow: true })
  }

  /** Channels whose handshake has completed. */
  get up(): GroupChannel[] {
    return this.#channels.up
  }

  get isIdle(): boolean {
    return this.#channels.size === 0
  }

  /** Groups with a channel on this bond, including channels that are still being opened. */
  get groups(): LocalGroup[] {
    return this.#channels.all.map(({ group }) => group)
  }

  has(group: LocalGroup): boolean {
    return this.#channels.of(group) !== undefined
  }

  /**
   * Opens a channel for the group, or asks the peer to open one. Returns true if the group now has a channel. Otherwise
   * the caller must retry later, because the peer may never open one.
   */
  request(group: LocalGroup): boolean {
    if (this.#isOver || this.#channels.ofGroup(group.groupId) !== undefined) return this.has(group)
    this.#opener.request(group)
    return this.isPacer
  }

  /** Sends a frame of a group. Returns false if the frame was dropped. */
  send(group: LocalGroup, bytes: Uint8Array, bulk: boolean): boolean {
    const channel = this.#channels.of(group)
    return channel?.isUp === true && this.#transmitter.push(channel.n, bytes, bulk)
  }

  /**
   * Closes the group's channel. If `sendControl` is true, the group's queued control (high-priority) frames are still
   * sent.
   */
  leave(group: LocalGroup, reason: CloseReason, sendControl = false): void {
    const channel = this.#channels.of(group)
    if (channel !== undefined) this.drop(channel, reason, sendControl)
  }

  /** Notifies the peer that this node has become an observer in the group, or has stopped being one. */
  announceObserver(group: LocalGroup): void {
    const channel = this.#channels.of(group)
    if (channel === undefined) return
    this.sendFrame({ type: 'standing', n: channel.n, observer: group.observer })
    if (group.observer && channel.peerObserves) this.drop(channel, GroupCloseReasons.BothObserve)
  }

  status(group: LocalGroup, isUrgent: boolean): void {
    const channel = this.#channels.of(group)
    if (channel?.isUp === true) this.#heartbeat.status(channel, isUrgent)
  }

  /** Checks the peer's tickets again, because they may have changed. */
  recheckTickets(group: LocalGroup): void {
    const channel = this.#channels.of(group)
    if (channel !== undefined) this.#checkTickets(channel)
  }

  /**
   * Sends the queued frames of the bond protocol itself (not the groups' messages), then closes the link with `reason`.
   * Resolves within 2 s, once the link is closed.
   */
  async close(reason: CloseReason): Promise<void> {
    this.#transmitter.finish()
    const closed = this.link.close(reason)
    this.#end(reason)
    await closed
  }

  onStatus(channel: GroupChannel, status: Uint8Array): void {
    const thrown = channel.group.statusOf(this.peerId, new Uint8Array(status))
    if (thrown !== undefined) this.#fail(channel, thrown)
  }

  onSilence(channel: GroupChannel, ms: number): void {
    const reason = { ...CloseReasons.Timeout, detail: `no heartbeat was answered for ${Math.round(ms)} ms` }
    this.drop(channel, reason)
    if (this.up.length === 0) this.link.abort(reason)
  }

  onDue(): void {
    this.#transmitter.pump()
  }

  admit(groupId: GroupId): LocalGroup | CloseReason {
    return this.#host.admit(groupId)
  }

  onBegun(channel: GroupChannel): void {
    this.#reviewLinger()
    this.#checkTickets(channel)
  }

  get roundTrip(): number | undefined {
    return this.#heartbeat.roundTrip
  }

  get responseTime(): number {
    return this.#heartbeat.responseTime
  }

  /** Returns the shortest heartbeat interval that a group expects which watches the peer's host. */
  #watchedInterval(): number | undefined {
    let shortest = Infinity
    for (const { group } of this.up) {
      const interval = group.deadlineMs / group.timing.maxMissed
      if (interval < shortest && group.watchesHost(this.peerId)) shortest = interval
    }
    return shortest === Infinity ? undefined : shortest
  }

  #onHostSilent(): void {
    this.#context.logger.info('the host of the leader %s does not respond, so this node asks for an election', this.peerId)
    this.#isHostSilent = true
    for (const { group } of this.up) group.hostSilent(this.peerId)
  }

  #onHostHeard(): void {
    this.#isHostSilent = false
    for (const { group } of this.up) group.hostHeard(this.peerId)
  }

  #onMessage(message: Uint8Array): void {
    this.#context.metrics.receivedBytes.add(message.length)
    if (this.#isOver) return
    if (this.#isHostSilent) this.#onHostHeard()
    this.#hostWatch.heard()
    const frame = decodeFrame(message)
    if (frame.type !== 'beat') this.#heartbeat.receivedData(message.length)
    this.#onFrame(frame)
  }

  #onFrame(frame: BondFrame): void {
    // oxlint-disable-next-line typescript/switch-exhaustiveness-check -- #onNumbered handles all remaining types
    switch (frame.type) {
      case 'start':
      case 'welcome':
        throw bondViolation(`received a ${frame.type} frame on an established bond; it is valid only as the first frame`)
      case 'deny':
        this.#opener.received(frame)
        return this.#host.onDeclined(frame.groupId, frame.reason)
      case 'ask':
      case 'open':
        return this.#opener.received(frame)
      case 'beat':
        this.lastContactAt = this.#heartbeat.received(frame) ?? this.lastContactAt
        return
      default:
        return this.#onNumbered(frame)
    }
  }

  #onNumbered(frame: Exclude<BondFrame, Of<'start' | 'welcome' | 'ask' | 'deny' | 'open' | 'beat'>>): void {
    const channel = this.channelAt(frame.n)
    if (channel === undefined) return // This node closed the channel while the frame was in flight.
    switch (frame.type) {
      case 'answer':
      case 'prove':
      case 'up':
        return this.#opener.proceed(channel, frame)
      case 'close':
        this.#host.onDeclined(channel.group.groupId, frame.reason)
        return this.#endChannel(channel, frame.reason)
      case 'standing':
        channel.peerObserves = frame.observer
        if (frame.observer && channel.group.observer) this.drop(channel, GroupCloseReasons.BothObserve)
        return
      case 'control':
        return this.#deliver(channel, frame.payload, 'control')
      case 'part':
        return this.#assemble(channel, this.#reassembler.part(frame.n, frame.payload))
      case 'bulk':
        return this.#assemble(channel, this.#reassembler.finish(frame.n, frame.payload))
      default:
        frame satisfies never
    }
  }

  /** Returns the channel with this number, or undefined if it has ended. Throws if it was never opened. */
  channelAt(n: number): GroupChannel | undefined {
    return this.#channels.at(n)
  }

  onUp(channel: GroupChannel, hello: Uint8Array): void {
    const { clock, metrics, logger } = this.#context
    const { group, n } = channel
    channel.cancelTimeout()
    channel.upAt = clock.monotonic()
    this.#transmitter.open(n)
    metrics.channels.add(1)
    this.#heartbeat.join(channel)
    logger.debug('the link (bond) with %s is ready for %s', this.peerId, group.title)
    const thrown = group.up({ peerId: this.peerId, since: clock.now() }, new Uint8Array(hello))
    // The group's `onUp` callback may have made this node leave the group, which closes the channel.
    if (!this.#channels.has(channel)) return
    if (thrown !== undefined) return this.#fail(channel, thrown)
    this.#host.onGroupUp(group)
  }

  #deliver(channel: GroupChannel, bytes: Uint8Array, kind: 'control' | 'bulk'): void {
    if (!channel.isUp) throw bondViolation(`received a ${kind} frame before the handshake was complete`)
    const thrown = channel.group.frame(this.peerId, bytes, kind)
    if (thrown !== undefined) this.#fail(channel, thrown)
  }

  #assemble(channel: GroupChannel, result: Uint8Array | string | undefined): void {
    if (!channel.isUp) throw bondViolation('received a bulk frame before the handshake was complete')
    if (typeof result === 'string') throw bondViolation(result)
    if (result === undefined) channel.group.pieceTimes.set(this.peerId, this.#context.clock.monotonic())
    else this.#deliver(channel, result, 'bulk')
  }

  /** Closes a channel because a callback of its group has thrown. */
  #fail(channel: GroupChannel, thrown: unknown): void {
    if (!this.#channels.has(channel)) return
    const detail = thrown instanceof Error ? thrown.message : String(thrown)
    if (!MosaikError.is(thrown, 'ERR_PROTOCOL')) return this.drop(channel, GroupCloseReasons.GroupFailed)
    this.#context.logger.warn('%s violated the protocol of %s: %s', this.peerId, channel.group.title, logOnly(detail))
    this.drop(channel, { ...CloseReasons.ProtocolViolation, detail })
  }

  /**
   * Closes the channel if the peer's tickets are invalid. Otherwise schedules another check for the time at which they
   * expire.
   */
  #checkTickets(channel: GroupChannel): void {
    channel.cancelExpiry()
    const admission = this.#host.checkTickets(channel.group)
    if (!admission.allowed) return this.drop(channel, admission.reason)
    channel.cancelExpiry = this.#context.atExpiry(admission.until, () => this.#checkTickets(channel))
  }

  /** Closes a channel and sends the reason to the peer. */
  drop(channel: GroupChannel, reason: CloseReason, sendControl = false): void {
    if (!this.#channels.has(channel)) return
    this.#transmitter.close(channel.n, sendControl)
    this.sendFrame({ type: 'close', n: channel.n, reason })
    this.#endChannel(channel, reason)
  }

  #endChannel(channel: GroupChannel, reason: CloseReason): void {
    if (!this.#forget(channel, reason)) return
    this.#host.onGroupEnded(channel.group, reason, channel.upAt)
    this.#reviewLinger()
  }

  #forget(channel: GroupChannel, reason: CloseReason): boolean {
    const { n, group } = channel
    if (!this.#channels.has(channel)) return false
    channel.stop()
    this.#channels.remove(channel)
    this.#reassembler.forget(n)
    this.#transmitter.close(n, false)
    if (!this.#isOver) this.#heartbeat.leave(channel)
    this.#context.metrics.groupEnded(reason.name)
    this.#context.logger.debug(
      '%s no longer uses the link (bond) with %s: %s %s',
      group.title,
      this.peerId,
      reason.name,
      reason.detail ?? '',
    )
    if (!channel.isUp) return true
    this.#context.metrics.channels.add(-1)
    group.down(this.peerId, reason)
    return true
  }

  sendFrame(frame: BondFrame): void {
    if (this.#isOver || this.#transmitter.own(frame)) return
    this.link.abort({ ...CloseReasons.TooManyRequests, detail: 'the peer sends requests faster than it reads the responses' })
  }

  #reviewLinger(): void {
    this.#cancelLinger?.()
    this.#cancelLinger = undefined
    if (this.#isOver || this.#channels.size > 0) return
    this.#cancelLinger = this.#context.clock.after(LINGER_MS, () => void this.close(GroupCloseReasons.NothingInCommon))
  }

  #end(reason: CloseReason): void {
    if (this.#isOver) return
    this.#isOver = true
    this.#heartbeat.stop()
    this.#hostWatch.stop()
    this.#cancelLinger?.()
    this.#context.metrics.bonds.add(-1)
    this.#context.metrics.ended(reason.name)
    for (const channel of this.#channels.all) this.#forget(channel, reason)
    this.#host.onEnded(this, reason)
  }
}
