import { createFifo } from '@mosaik/core/internal'

/**
 * The next item to send on a bond (the link that all groups of two nodes share).
 * - `ready`: a frame of the bond's own protocol, such as a handshake frame. It is already encoded.
 * - `control`, `part` and `bulk`: all or part of a frame of one group. `n` is the number of that group's channel.
 */
export type QueuedFrame =
  | { readonly type: 'ready'; readonly bytes: Uint8Array }
  | { readonly type: 'control' | 'part' | 'bulk'; readonly n: number; readonly payload: Uint8Array }

export interface SendQueueLimits {
  /** Size of the fragments into which large (bulk) frames are split, in bytes. */
  readonly pieceBytes: number
  /** Maximum number of large (bulk) frames that may be partly sent at the same time. Further ones wait in the queue. */
  readonly maxPartial: number
  /**
   * Limit on queued frames of the bond protocol itself, such as handshake frames, in bytes. Beyond this limit, the
   * queue sets its `overrun` flag.
   */
  readonly ownBytes: number
  /**
   * Maximum number of bytes that one group may queue in control (high-priority) frames. `bulkBytes` is the same limit
   * for bulk (low-priority) frames.
   */
  readonly controlBytes: number
  readonly bulkBytes: number
  /**
   * Maximum number of bytes that all groups together may queue. A group that has queued less than `reservedBytes` is
   * exempt from this limit.
   */
  readonly totalBytes: number
  /**
   * Number of bytes that one group may always queue, even if other groups have used up `totalBytes`. The reserve
   * applies separately to the group's control (high-priority) and bulk (low-priority) frames.
   */
  readonly reservedBytes: number
}

/** Each queued frame counts as its length plus this many bytes. This limits the number of empty frames too. */
const FRAME_COST = 32

class ChannelQueue {
  readonly n: number
  readonly control = createFifo<Uint8Array>()
  readonly bulk = createFifo<Uint8Array>()
  controlBytes = 0
  bulkBytes = 0
  /** Bytes of the first queued bulk frame that have already been sent. */
  sent = 0
  /**
   * Number of bytes of large (bulk) frames that this channel has sent in its current turn. Channels take turns in
   * sending such frames.
   */
  turn = 0

  constructor(n: number) {
    this.n = n
  }
}

/**
 * The send queue of a bond: the link that two nodes share for all their common groups. Frames are sent in this order of
 * priority:
 * 1. Frames that manage the link itself.
 * 2. The groups' control frames, round-robin between groups.
 * 3. The groups' large (bulk) frames, also round-robin, one fragment at a time.
 *
 * A frame that would exceed a size limit of the queue is dropped. Each group has some reserved space that other groups
 * cannot use up.
 */
export class SendQueue {
  readonly #limits: SendQueueLimits
  readonly #own = createFifo<Uint8Array>()
  #ownBytes = 0
  readonly #channels = new Map<number, ChannelQueue>()
  /** Channels with queued control frames, in round-robin order. `#bulk` is the same for bulk frames. */
  readonly #control = new Set<ChannelQueue>()
  readonly #bulk = new Set<ChannelQueue>()
  /** Channels whose first bulk frame is partly sent. */
  readonly #partial = new Set<ChannelQueue>()
  /** Channels that have had a frame dropped, and are to be notified when the queue has room again. */
  readonly #refused = new Set<ChannelQueue>()
  #totalBytes = 0

  constructor(limits: SendQueueLimits) {
    this.#limits = limits
  }

  /** Bytes queued for all groups. */
  get bytes(): number {
    return this.#totalBytes
  }

  /**
   * Size in bytes of the queued frames that manage the link itself, such as handshake frames. The frames that groups
   * send over the link are not counted.
   */
  get ownBytes(): number {
    return this.#ownBytes
  }

  get isEmpty(): boolean {
    return this.#totalBytes === 0 && this.#ownBytes === 0
  }

  get overrun(): boolean {
    return this.#ownBytes > this.#limits.ownBytes
  }

  /** Queues an encoded frame of the bond protocol itself, such as a handshake frame. */
  own(bytes: Uint8Array): void {
    this.#own.push(bytes)
    this.#ownBytes += bytes.length + FRAME_COST
  }

  open(n: number): void {
    this.#channels.set(n, new ChannelQueue(n))
  }

  /** Removes a channel with all its queued frames, and returns the control frames among them. */
  close(n: number): readonly Uint8Array[] {
    const channel = this.#channels.get(n)
    if (channel === undefined) return []
    this.#channels.delete(n)
    this.#control.delete(channel)
    this.#bulk.delete(channel)
    this.#partial.delete(channel)
    this.#refused.delete(channel)
    this.#totalBytes -= channel.controlBytes + channel.bulkBytes
    return channel.control.toArray()
  }

  /** Queues a frame of a group. Returns false if the queue has no room for it. */
  push(n: number, bytes: Uint8Array, bulk: boolean): boolean {
    const channel = this.#channels.get(n)
    if (channel === undefined) return false
    const cost = bytes.length + FRAME_COST
    const waiting = (bulk ? channel.bulkBytes : channel.controlBytes) + cost
    if (!this.#hasRoom(waiting, cost, bulk)) {
      this.#refused.add(channel)
      return false
    }
    this.#totalBytes += cost
    if (bulk) {
      channel.bulk.push(bytes)
      channel.bulkBytes = waiting
      this.#bulk.add(channel)
    } else {
      channel.control.push(bytes)
      channel.controlBytes = waiting
      this.#control.add(channel)
    }
    return true
  }

  /** Removes and returns the next item to send, or undefined if the queue is empty. */
  next(): QueuedFrame | undefined {
    if (this.isEmpty) return undefined
    const own = this.#own.shift()
    if (own !== undefined) {
      this.#ownBytes -= own.length + FRAME_COST
      return { type: 'ready', bytes: own }
    }
    for (const channel of this.#control) return this.#nextControl(channel)
    for (const channel of this.#bulk) {
      const isLong = (channel.bulk.first as Uint8Array).length > this.#limits.pieceBytes
      if (isLong && !this.#partial.has(channel) && this.#partial.size >= this.#limits.maxPartial) continue
      return this.#nextBulk(channel)
    }
    return undefined
  }

  /**
   * Returns the numbers of the channels that can send again: their queue had to drop a frame, and now has room. A
   * channel is not returned again until another of its frames is dropped.
   */
  takeReady(): number[] {
    const ready: number[] = []
    for (const channel of this.#refused) {
      if (!this.#isHalfEmpty(channel)) continue
      this.#refused.delete(channel)
      ready.push(channel.n)
    }
    return ready
  }

  #hasRoom(waiting: number, cost: number, bulk: boolean): boolean {
    const { reservedBytes, controlBytes, bulkBytes, totalBytes } = this.#limits
    if (waiting <= reservedBytes) return true
    return waiting <= (bulk ? bulkBytes : controlBytes) && this.#totalBytes + cost <= totalBytes
  }

  #isHalfEmpty({ controlBytes, bulkBytes }: ChannelQueue): boolean {
    const { controlBytes: control, bulkBytes: bulk, totalBytes, reservedBytes } = this.#limits
    if (controlBytes > control / 2 || bulkBytes > bulk / 2) return false
    return this.#totalBytes <= totalBytes / 2 || controlBytes + bulkBytes <= reservedBytes / 2
  }

  #nextControl(channel: ChannelQueue): QueuedFrame {
    const payload = channel.control.shift() as Uint8Array
    this.#control.delete(channel)
    if (channel.control.length > 0) this.#control.add(channel)
    channel.controlBytes -= payload.length + FRAME_COST
    this.#totalBytes -= payload.length + FRAME_COST
    return { type: 'control', n: channel.n, payload }
  }

  #nextBulk(channel: ChannelQueue): QueuedFrame {
    const frame = channel.bulk.first as Uint8Array
    const { pieceBytes } = this.#limits
    const payload = frame.subarray(channel.sent, channel.sent + pieceBytes)
    const isLast = channel.sent + payload.length === frame.length
    const paid = payload.length + (isLast ? FRAME_COST : 0)
    channel.bulkBytes -= paid
    this.#totalBytes -= paid
    if (isLast) {
      channel.bulk.shift()
      channel.sent = 0
      this.#partial.delete(channel)
    } else {
      channel.sent += payload.length
      this.#partial.add(channel)
    }
    this.#endTurn(channel, payload.length)
    return { type: isLast ? 'bulk' : 'part', n: channel.n, payload }
  }

  /**
   * Records that a channel has sent `sent` more bytes of large (bulk) frames, and ends the channel's turn if it is used
   * up.
   *
   * Channels take turns in sending bulk frames. A turn ends once the channel has sent `pieceBytes` in it, whether as
   * one fragment of a frame or as several whole frames. The channel then moves to the back of the line.
   */
  #endTurn(channel: ChannelQueue, sent: number): void {
    channel.turn += sent
    if (channel.bulk.length > 0 && channel.turn < this.#limits.pieceBytes) return
    channel.turn = 0
    this.#bulk.delete(channel)
    if (channel.bulk.length > 0) this.#bulk.add(channel)
  }
}
