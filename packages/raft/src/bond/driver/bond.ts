import { type CloseReason, CloseReasons, type GroupId, type Link, MosaikError, type PeerId } from '@mosaik/core'
import { Reassembler } from '../logic/reassembler.ts'
import { type BondFrame, decodeFrame, bondViolation } from '../wire/frames.ts'
import { GroupCloseReasons, MAX_BULK_BYTES, MAX_PARTIAL } from '../wire/protocol.ts'
import type { BondContext, GroupAdmission } from './context.ts'
import { ChannelOpener, type ChannelOpenerHost, type GroupChannel, GroupChannels } from './group-channels.ts'
import { Heartbeat, type HeartbeatHost } from './heartbeat.ts'
import type { LocalGroup } from './local-group.ts'
import { Transmitter } from './transmitter.ts'

/** A bond that no group uses is kept for so long, ms. */
const LINGER_MS = 3_000

/** Who keeps the bonds with a peer. */
export interface BondHost {
  /** The group that the peer asks for, or why not. */
  admit(groupId: GroupId): LocalGroup | CloseReason
  /** Do the peer's tickets hold for this group? */
  checkTickets(group: LocalGroup): GroupAdmission
  onGroupUp(group: LocalGroup): void
  /** The group was refused or has ended on this bond, which goes on. `upAt`: since when it had been up. */
  onGroupEnded(group: LocalGroup, reason: CloseReason, upAt: number | undefined): void
  /** The bond is over, and all its groups with it. Called once, last. */
  onEnded(bond: PeerBond, reason: CloseReason): void
}

type Of<T extends BondFrame['type']> = Extract<BondFrame, { type: T }>

/** One stream between two peers, for all groups in common. The peer with the lower id opens groups; the other one asks it to. */
export class PeerBond implements HeartbeatHost, ChannelOpenerHost {
  readonly peerId: PeerId
  readonly link: Link
  /** When it was made, by the monotonic clock. */
  readonly since: number
  /** This side opens groups, and sends heartbeats by the clock. */
  readonly isPacer: boolean
  /** When the newest heartbeat that the peer has acknowledged was sent: it was there then or later. By the monotonic clock. */
  lastContactAt: number | undefined
  readonly #context: BondContext
  readonly #host: BondHost
  readonly #channels = new GroupChannels()
  readonly #transmitter: Transmitter
  readonly #reassembler = new Reassembler(MAX_BULK_BYTES, MAX_PARTIAL)
  readonly #heartbeat: Heartbeat
  readonly #opener: ChannelOpener
  #isOver = false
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
  }

  /** Takes messages from now on. */
  begin(): void {
    this.#context.metrics.bonds.add(1)
    this.#reviewLinger()
    this.link.onReady = () => {
      for (const n of this.#transmitter.drained()) this.#channels.at(n)?.group.ready(this.peerId)
    }
    void this.link.closed.then((reason) => this.#end(reason))
    this.link.onMessage((message) => this.#onMessage(message), { borrow: true })
  }

  /** Groups that are up. */
  get up(): GroupChannel[] {
    return this.#channels.up
  }

  get isIdle(): boolean {
    return this.#channels.size === 0
  }

  /** Groups being opened or up. */
  get groups(): LocalGroup[] {
    return this.#channels.all.map(({ group }) => group)
  }

  has(group: LocalGroup): boolean {
    return this.#channels.of(group) !== undefined
  }

  /** Opens a group, or asks the peer to. Answers whether it is being opened; if not, nothing may come of it. */
  request(group: LocalGroup): boolean {
    if (this.#isOver || this.#channels.ofGroup(group.groupId) !== undefined) return this.has(group)
    this.#opener.request(group)
    return this.isPacer
  }

  /** False: it is lost. */
  send(group: LocalGroup, bytes: Uint8Array, bulk: boolean): boolean {
    const channel = this.#channels.of(group)
    return channel?.isUp === true && this.#transmitter.push(channel.n, bytes, bulk)
  }

  /** Ends a group's part in it. `sendControl`: what waits of its control frames is still sent. */
  leave(group: LocalGroup, reason: CloseReason, sendControl = false): void {
    const channel = this.#channels.of(group)
    if (channel !== undefined) this.drop(channel, reason, sendControl)
  }

  /** The group is an observer now, or no longer. */
  announceObserver(group: LocalGroup): void {
    const channel = this.#channels.of(group)
    if (channel === undefined) return
    this.sendFrame({ type: 'standing', n: channel.n, observer: group.observer })
    if (group.observer && channel.peerObserves) this.drop(channel, GroupCloseReasons.BothObserve)
  }

  status(group: LocalGroup): void {
    const channel = this.#channels.of(group)
    if (channel?.isUp === true) this.#heartbeat.status(channel)
  }

  /** The peer's tickets may be others. */
  recheckTickets(group: LocalGroup): void {
    const channel = this.#channels.of(group)
    if (channel !== undefined) this.#checkTickets(channel)
  }

  /** Sends what the bond itself has to say, then the reason. Resolves when it is over, within 2 s. */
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

  #onMessage(message: Uint8Array): void {
    this.#context.metrics.receivedBytes.add(message.length)
    if (this.#isOver) return
    const frame = decodeFrame(message)
    if (frame.type !== 'beat') this.#heartbeat.receivedData(message.length)
    this.#onFrame(frame)
  }

  #onFrame(frame: BondFrame): void {
    // oxlint-disable-next-line typescript/switch-exhaustiveness-check -- #onNumbered has the others, all of them
    switch (frame.type) {
      case 'start':
      case 'welcome':
        throw bondViolation(`a ${frame.type} after the beginning`)
      case 'ask':
      case 'deny':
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
    if (channel === undefined) return // closed here while it was under way
    switch (frame.type) {
      case 'answer':
      case 'prove':
      case 'up':
        return this.#opener.proceed(channel, frame)
      case 'close':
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

  /** Undefined for one that has ended; throws for one that never was. */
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
    logger.debug('bonded with %s in %s', this.peerId, group.title)
    const thrown = group.up({ peerId: this.peerId, since: clock.now() }, new Uint8Array(hello))
    if (!this.#channels.has(channel)) return // the group has left
    if (thrown !== undefined) return this.#fail(channel, thrown)
    this.#host.onGroupUp(group)
  }

  #deliver(channel: GroupChannel, bytes: Uint8Array, kind: 'control' | 'bulk'): void {
    if (!channel.isUp) throw bondViolation(`a ${kind} frame before the handshake`)
    const thrown = channel.group.frame(this.peerId, bytes, kind)
    if (thrown !== undefined) this.#fail(channel, thrown)
  }

  #assemble(channel: GroupChannel, result: Uint8Array | string | undefined): void {
    if (!channel.isUp) throw bondViolation('a bulk frame before the handshake')
    if (typeof result === 'string') throw bondViolation(result)
    if (result === undefined) channel.group.pieceTimes.set(this.peerId, this.#context.clock.monotonic())
    else this.#deliver(channel, result, 'bulk')
  }

  /** The group did not take what came. */
  #fail(channel: GroupChannel, thrown: unknown): void {
    if (!this.#channels.has(channel)) return
    const detail = thrown instanceof Error ? thrown.message : String(thrown)
    if (!MosaikError.is(thrown, 'ERR_PROTOCOL')) return this.drop(channel, GroupCloseReasons.GroupFailed)
    this.#context.logger.warn('%s broke the protocol of %s: %s', this.peerId, channel.group.title, detail)
    this.drop(channel, { ...CloseReasons.ProtocolViolation, detail })
  }

  /** Ends it when the peer's tickets do not hold, and looks again when they expire. */
  #checkTickets(channel: GroupChannel): void {
    channel.cancelExpiry()
    const admission = this.#host.checkTickets(channel.group)
    if (!admission.allowed) return this.drop(channel, admission.reason)
    channel.cancelExpiry = this.#context.atExpiry(admission.until, () => this.#checkTickets(channel))
  }

  /** Ends it, and tells the peer why. */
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
    this.#context.logger.debug('%s ended on the bond with %s: %s %s', group.title, this.peerId, reason.name, reason.detail ?? '')
    if (!channel.isUp) return true
    this.#context.metrics.channels.add(-1)
    group.down(this.peerId, reason)
    return true
  }

  sendFrame(frame: BondFrame): void {
    if (this.#isOver || this.#transmitter.own(frame)) return
    this.link.abort({ ...CloseReasons.TooManyRequests, detail: 'asks for more than it reads' })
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
    this.#cancelLinger?.()
    this.#context.metrics.bonds.add(-1)
    this.#context.metrics.ended(reason.name)
    for (const channel of this.#channels.all) this.#forget(channel, reason)
    this.#host.onEnded(this, reason)
  }
}
