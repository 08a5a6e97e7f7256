import { type CloseReason, CloseReasons, type GroupId, type PeerId } from '@mosaik/core'
import { Handshake, type HandshakeResult } from '../logic/handshake.ts'
import { type BondFrame, bondViolation } from '../wire/frames.ts'
import { GroupCloseReasons, NONCE_BYTES } from '../wire/protocol.ts'
import type { BondContext } from './context.ts'
import type { LocalGroup } from './local-group.ts'

/**
 * The part of a bond (the link that all groups of two nodes share) that carries the frames of one group. The number `n`
 * identifies the channel on that bond. If a group's channel closes and is opened again, it gets a new number.
 */
export class GroupChannel {
  readonly n: number
  readonly group: LocalGroup
  readonly handshake: Handshake
  /** True if the peer is an observer in this group. */
  peerObserves: boolean
  /** Time at which the handshake completed, by the monotonic clock. */
  upAt: number | undefined
  cancelTimeout: () => void = () => {}
  cancelExpiry: () => void = () => {}

  constructor(n: number, group: LocalGroup, handshake: Handshake, peerObserves: boolean) {
    this.n = n
    this.group = group
    this.handshake = handshake
    this.peerObserves = peerObserves
  }

  get isUp(): boolean {
    return this.upAt !== undefined
  }

  stop(): void {
    this.cancelTimeout()
    this.cancelExpiry()
  }
}

/** The channels of one bond, including those still in their handshake, indexed by channel number and by group id. */
export class GroupChannels {
  /**
   * Highest channel number used so far on this bond (the link to one peer). Each group on the bond has its own channel.
   */
  newest = 0
  readonly #byNumber = new Map<number, GroupChannel>()
  readonly #byGroup = new Map<GroupId, GroupChannel>()

  get size(): number {
    return this.#byNumber.size
  }
  get all(): GroupChannel[] {
    return [...this.#byNumber.values()]
  }
  get up(): GroupChannel[] {
    return this.all.filter(({ isUp }) => isUp)
  }

  /** Returns the channel with this number, or undefined if it has ended. Throws if it was never opened. */
  at(n: number): GroupChannel | undefined {
    if (n === 0 || n > this.newest) throw bondViolation(`received a frame for channel ${n}, which was never opened`)
    return this.#byNumber.get(n)
  }

  /** Returns the current channel for this group id. */
  ofGroup(groupId: GroupId): GroupChannel | undefined {
    return this.#byGroup.get(groupId)
  }

  of(group: LocalGroup): GroupChannel | undefined {
    const channel = this.#byGroup.get(group.groupId)
    return channel?.group === group ? channel : undefined
  }

  /** Returns true unless the channel has ended. */
  has(channel: GroupChannel): boolean {
    return this.#byNumber.get(channel.n) === channel
  }

  add(channel: GroupChannel): void {
    this.#byNumber.set(channel.n, channel)
    this.#byGroup.set(channel.group.groupId, channel)
  }

  remove({ n, group }: GroupChannel): void {
    this.#byNumber.delete(n)
    this.#byGroup.delete(group.groupId)
  }
}

/** The parts of a bond that `ChannelOpener` uses. */
export interface ChannelOpenerHost {
  readonly peerId: PeerId
  /**
   * True if this node is the side of the bond that opens the groups' channels. Only one of the two nodes may do that;
   * the other has to ask it to open a channel.
   */
  readonly isPacer: boolean
  /** Returns the local group that the peer asks for, or the reason for refusing the peer. */
  admit(groupId: GroupId): LocalGroup | CloseReason
  sendFrame(frame: BondFrame): void
  onBegun(channel: GroupChannel): void
  /**
   * Called when both sides have proved that they know the group's key. `hello` is the message that the peer's group
   * attached to the handshake.
   */
  onUp(channel: GroupChannel, hello: Uint8Array): void
  drop(channel: GroupChannel, reason: CloseReason): void
}

type Of<T extends BondFrame['type']> = Extract<BondFrame, { type: T }>

/**
 * Opens the channels of one bond. A bond is the link between two nodes, and each group that they share has its own
 * channel on it. This class enforces which side may open channels. It also runs each channel's handshake, in which both
 * sides prove that they know the group's key.
 */
export class ChannelOpener {
  readonly #context: BondContext
  readonly #channels: GroupChannels
  readonly #host: ChannelOpenerHost
  #hasWarned = false

  constructor(context: BondContext, channels: GroupChannels, host: ChannelOpenerHost) {
    this.#context = context
    this.#channels = channels
    this.#host = host
  }

  /**
   * Starts opening a channel for the group. Only the node with the lower peer id (`isPacer`) may open channels. If that
   * is the peer, this node asks the peer to open it.
   */
  request(group: LocalGroup): void {
    if (this.#host.isPacer) this.#open(group)
    else this.#host.sendFrame({ type: 'ask', groupId: group.groupId })
  }

  /** Handles a frame that requests, denies or opens a channel. Throws `ERR_PROTOCOL`. */
  received(frame: Of<'ask' | 'deny' | 'open'>): void {
    if (frame.type === 'ask') this.#onAsk(frame)
    else if (frame.type === 'deny') this.#onDeny(frame)
    else this.#onOpen(frame)
  }

  /** Handles the next frame of a channel's handshake. Throws `ERR_PROTOCOL`. */
  proceed(channel: GroupChannel, frame: Of<'answer' | 'prove' | 'up'>): void {
    if (frame.type === 'answer') this.#onAnswer(channel, frame)
    else if (frame.type === 'prove') this.#onProve(channel, frame)
    else this.#take(channel, channel.handshake.confirmed(), () => this.#host.onUp(channel, frame.hello))
  }

  #open(group: LocalGroup): void {
    const nonce = this.#context.prng.bytes(NONCE_BYTES)
    const channel = this.#begin(++this.#channels.newest, group, nonce, false)
    this.#host.sendFrame({ type: 'open', n: channel.n, groupId: group.groupId, nonce, observer: group.observer })
    this.#host.onBegun(channel)
  }

  #begin(n: number, group: LocalGroup, nonce: Uint8Array, peerObserves: boolean): GroupChannel {
    const { clock, endpoint, handshakeMs } = this.#context
    const role = this.#host.isPacer ? 'opener' : 'responder'
    const { secret, groupId } = group
    const who = { networkId: endpoint.networkId, me: endpoint.id, peer: this.#host.peerId }
    const channel = new GroupChannel(n, group, new Handshake({ role, secret, groupId, nonce, ...who }), peerObserves)
    const late = { ...CloseReasons.Timeout, detail: `the handshake of a group took more than ${handshakeMs} ms` }
    channel.cancelTimeout = clock.after(handshakeMs, () => this.#host.drop(channel, late))
    this.#channels.add(channel)
    return channel
  }

  #onAsk({ groupId }: Of<'ask'>): void {
    if (!this.#host.isPacer)
      throw bondViolation('received an ask frame from the peer with the lower id; only the peer with the higher id may ask for a channel')
    if (this.#channels.ofGroup(groupId) !== undefined) return
    const group = this.#host.admit(groupId)
    if ('code' in group) this.#host.sendFrame({ type: 'deny', groupId, reason: group })
    else this.#open(group)
  }

  #onDeny({ groupId, reason }: Of<'deny'>): void {
    if (this.#host.isPacer)
      throw bondViolation('received a deny frame from the peer with the higher id; only the peer with the lower id may deny a channel')
    // The peer has refused this node's request to open a channel for a group. Only count and log the refusal. There is
    // no need to retry here, because a timer repeats the request after a backoff anyway.
    this.#context.metrics.groupEnded(reason.name)
    this.#context.logger.debug(
      'peer %s refused to open a channel for group %s: %s %s',
      this.#host.peerId,
      groupId,
      reason.name,
      reason.detail ?? '',
    )
  }

  #onOpen({ n, groupId, nonce: theirs, observer }: Of<'open'>): void {
    if (this.#host.isPacer)
      throw bondViolation('received an open frame from the peer with the higher id; only the peer with the lower id may open a channel')
    if (n <= this.#channels.newest) throw bondViolation(`channel numbers must increase, but ${n} follows ${this.#channels.newest}`)
    if (this.#channels.ofGroup(groupId) !== undefined)
      throw bondViolation('the peer opened a second channel for a group that is already open on this bond')
    this.#channels.newest = n
    const group = this.#host.admit(groupId)
    if ('code' in group) return this.#host.sendFrame({ type: 'close', n, reason: group })
    const nonce = this.#context.prng.bytes(NONCE_BYTES)
    const channel = this.#begin(n, group, nonce, observer)
    if (observer && group.observer) return this.#host.drop(channel, GroupCloseReasons.BothObserve)
    this.#host.sendFrame({ type: 'answer', n, nonce, proof: channel.handshake.answer(theirs), observer: group.observer })
    this.#host.onBegun(channel)
  }

  #onAnswer(channel: GroupChannel, { nonce, proof, observer }: Of<'answer'>): void {
    channel.peerObserves = observer
    this.#take(channel, channel.handshake.answered(nonce, proof), () => {
      const hello = this.#hello(channel)
      if (hello !== undefined) this.#host.sendFrame({ type: 'prove', n: channel.n, proof: channel.handshake.prove(), hello })
    })
  }

  #onProve(channel: GroupChannel, { proof, hello: theirs }: Of<'prove'>): void {
    this.#take(channel, channel.handshake.proved(proof), () => {
      const hello = this.#hello(channel)
      if (hello === undefined) return
      this.#host.sendFrame({ type: 'up', n: channel.n, hello })
      this.#host.onUp(channel, theirs)
    })
  }

  /**
   * Returns the local group's hello message for the handshake. Returns undefined if the channel has been closed, for
   * example because the group's `hello` callback failed.
   */
  #hello(channel: GroupChannel): Uint8Array | undefined {
    const hello = channel.group.hello()
    if (hello === undefined) this.#host.drop(channel, GroupCloseReasons.GroupFailed)
    return this.#channels.has(channel) ? hello : undefined
  }

  #take(channel: GroupChannel, result: HandshakeResult, next: () => void): void {
    if (result === 'out of turn') throw bondViolation(`received an unexpected handshake frame in phase ${channel.handshake.phase}`)
    if (result === 'ok') return next()
    const { logger, metrics } = this.#context
    metrics.invalidProofs.add()
    this.#context.auditRefusal('key', this.#host.peerId, channel.group)
    logger[this.#hasWarned ? 'debug' : 'warn']('%s does not know the key of %s', this.#host.peerId, channel.group.title)
    this.#hasWarned = true
    this.#host.drop(channel, GroupCloseReasons.InvalidProof)
  }
}
