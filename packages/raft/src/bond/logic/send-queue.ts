import { createFifo } from '@mosaik/core'

/** A piece of a group's frame, or something of the bond itself that is encoded already. */
export type QueuedFrame =
  | { readonly type: 'ready'; readonly bytes: Uint8Array }
  | { readonly type: 'control' | 'part' | 'bulk'; readonly n: number; readonly payload: Uint8Array }

export interface SendQueueLimits {
  /** Bytes of a bulk frame that travel at a time. */
  readonly pieceBytes: number
  /** Bulk frames of more than one piece under way at a time. */
  readonly maxPartial: number
  /** What may wait of the bond itself, bytes. More: `overrun`. */
  readonly ownBytes: number
  /** What may wait of one group, bytes. */
  readonly controlBytes: number
  readonly bulkBytes: number
  /** What may wait of all groups together beyond `reservedBytes` for each, bytes. */
  readonly totalBytes: number
  /** What of one group may wait however much of others does, bytes, for control and bulk each. */
  readonly reservedBytes: number
}

/** What a frame costs besides its bytes: it bounds how many empty ones can wait. */
const FRAME_COST = 32

class ChannelQueue {
  readonly n: number
  readonly control = createFifo<Uint8Array>()
  readonly bulk = createFifo<Uint8Array>()
  controlBytes = 0
  bulkBytes = 0
  /** How much of the first bulk frame is on its way. */
  sent = 0
  /** Bulk bytes that it has sent since its turn began. */
  turn = 0

  constructor(n: number) {
    this.n = n
  }
}

/**
 * What waits to be sent on a bond. The bond's own frames go first, then control frames of all groups in turn, then bulk
 * frames in turn, piece by piece. What exceeds a limit is refused and kept nowhere; no group takes what is reserved for others.
 */
export class SendQueue {
  readonly #limits: SendQueueLimits
  readonly #own = createFifo<Uint8Array>()
  #ownBytes = 0
  readonly #channels = new Map<number, ChannelQueue>()
  /** Lanes with something to send, those whose turn it is first. */
  readonly #control = new Set<ChannelQueue>()
  readonly #bulk = new Set<ChannelQueue>()
  /** Lanes whose first bulk frame is under way. */
  readonly #partial = new Set<ChannelQueue>()
  /** Lanes of which something was refused; they are told when there is room again. */
  readonly #refused = new Set<ChannelQueue>()
  #totalBytes = 0

  constructor(limits: SendQueueLimits) {
    this.#limits = limits
  }

  /** Everything of groups that waits, bytes. */
  get bytes(): number {
    return this.#totalBytes
  }

  /** What waits of the bond itself, bytes. */
  get ownBytes(): number {
    return this.#ownBytes
  }

  get isEmpty(): boolean {
    return this.#totalBytes === 0 && this.#ownBytes === 0
  }

  get overrun(): boolean {
    return this.#ownBytes > this.#limits.ownBytes
  }

  /** Queues a frame of the bond itself, encoded. */
  own(bytes: Uint8Array): void {
    this.#own.push(bytes)
    this.#ownBytes += bytes.length + FRAME_COST
  }

  open(n: number): void {
    this.#channels.set(n, new ChannelQueue(n))
  }

  /** Drops what waits. Answers the control frames among it. */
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

  /** Queues a frame of a group. False: there is no room for it. */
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

  /** What to send next; undefined when nothing waits. */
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

  /** Groups of which something was refused and for which there is room again; each is answered once. */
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

  /** A turn is one piece, or as many whole frames. */
  #endTurn(channel: ChannelQueue, sent: number): void {
    channel.turn += sent
    if (channel.bulk.length > 0 && channel.turn < this.#limits.pieceBytes) return
    channel.turn = 0
    this.#bulk.delete(channel)
    if (channel.bulk.length > 0) this.#bulk.add(channel)
  }
}
