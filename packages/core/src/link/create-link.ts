import { withoutContext } from '../async/context.ts'
import type { WaitOptions } from '../async/watch.ts'
import { MosaikError } from '../check/error.ts'
import { check } from '../check/options.ts'
import type { PeerId } from '../id/types.ts'
import type { Metrics } from '../metrics/metrics.ts'
import type { ByteStream } from '../net/endpoint.ts'
import type { Clock } from '../time/clock.ts'
import { type CloseReason, CloseReasons } from './close-reason.ts'
import { LinkFrameReader } from './frame-reader.ts'
import { boundedReason, INITIAL_CREDIT_BYTES, MAX_CREDIT_BYTES, MESSAGE_COST_BYTES } from './frame.ts'
import { LinkInbox } from './inbox.ts'
import { type Link, type LinkOptions, MAX_MESSAGE_BYTES } from './link.ts'
import { LinkOutbox } from './outbox.ts'

type MessageHandler = Parameters<Link['onMessage']>[0]

const DEFAULT_MESSAGE_BYTES = 1024 * 1024
const DEFAULT_WINDOW_BYTES = 1024 * 1024
const DEFAULT_HIGH_WATER_BYTES = 256 * 1024
const DEFAULT_FIRST_MESSAGE_MS = 10_000
const DEFAULT_CLOSE_MS = 2_000
const LONGEST_WAIT_MS = 24 * 60 * 60 * 1000
/**
 * Time that a stream stays open after its link has ended. The delay lets the close frame arrive and the peer close its
 * side.
 */
const LINGER_MS = 1_000

/**
 * Creates a link on top of `stream`, and attaches to the stream immediately. Throws `ERR_INVALID_OPTION` for an invalid
 * option.
 */
export function createLink(stream: ByteStream, options: LinkOptions): Link {
  return new StreamLink(stream, options)
}

class StreamLink implements Link {
  readonly peerId: PeerId
  readonly protocol: string
  readonly closed: Promise<CloseReason>
  onReady: (() => void) | undefined
  isEndedByPeer = false
  readonly #stream: ByteStream
  readonly #clock: Clock
  readonly #metrics: Metrics | undefined
  readonly #outbox: LinkOutbox
  readonly #reader: LinkFrameReader
  readonly #inbox: LinkInbox
  readonly #windowBytes: number
  readonly #repliesAtOnce: boolean
  readonly #readBytes: number
  /** Number of bytes read since the link last paused the stream because of `readBytes`. */
  #readSincePause = 0
  /**
   * Size of the flow-control window that this side has granted to the peer, in bytes. The peer may send at most this
   * much beyond what this side has consumed.
   *
   * The window starts at `INITIAL_CREDIT_BYTES`. It grows to `windowBytes` when this side sends its first credit frame
   * (a frame that allows the peer to send more).
   */
  #grantedWindow = INITIAL_CREDIT_BYTES
  /**
   * Number of bytes that this side has consumed, but not yet reported to the peer. They are reported in a credit frame,
   * which allows the peer to send that many bytes more.
   */
  #taken = 0
  #handler: MessageHandler | undefined
  /** The reason passed to `close` on this side. */
  #closing: CloseReason | undefined
  #ended: CloseReason | undefined
  #settle!: (reason: CloseReason) => void
  #cancelFirst: (() => void) | undefined
  #cancelTimer: (() => void) | undefined

  constructor(stream: ByteStream, options: LinkOptions) {
    const maxMessageBytes = check.integer('maxMessageBytes', options.maxMessageBytes, {
      min: 0,
      max: MAX_MESSAGE_BYTES,
      default: DEFAULT_MESSAGE_BYTES,
    })
    this.#windowBytes = check.integer('windowBytes', options.windowBytes, {
      min: INITIAL_CREDIT_BYTES,
      max: MAX_CREDIT_BYTES,
      default: DEFAULT_WINDOW_BYTES,
    })
    const highWaterBytes = check.integer('highWaterBytes', options.highWaterBytes, { min: 1, default: DEFAULT_HIGH_WATER_BYTES })
    const flushBytes = check.integer('flushBytes', options.flushBytes, { min: 1, default: Number.MAX_SAFE_INTEGER })
    const firstMs = check.duration('firstMessageMs', options.firstMessageMs, { max: LONGEST_WAIT_MS, default: DEFAULT_FIRST_MESSAGE_MS })
    this.#repliesAtOnce = check.boolean('replyAtOnce', options.replyAtOnce, { default: false })
    this.#readBytes = check.integer('readBytes', options.readBytes, { min: 1, default: Number.MAX_SAFE_INTEGER })
    this.peerId = stream.peerId
    this.protocol = stream.protocol
    this.#stream = stream
    this.#clock = options.clock
    this.#metrics = options.metrics
    this.closed = new Promise((resolve) => {
      this.#settle = resolve
    })
    this.#outbox = new LinkOutbox(stream, options.clock, { highWaterBytes, flushBytes }, () => this.#guard(() => this.onReady?.()))
    this.#inbox = new LinkInbox((message) => {
      this.#taken += message.length + MESSAGE_COST_BYTES
    })
    this.#reader = new LinkFrameReader(
      {
        onMessage: (payload, mayKeep) => this.#onMessage(payload, mayKeep),
        onCredit: (bytes) => {
          if (!this.#outbox.grant(bytes)) this.#violation('the granted flow-control credit exceeds the maximum of 64 MiB')
        },
        onClose: (reason) => this.#onCloseFrame(reason),
      },
      maxMessageBytes,
    )
    if (firstMs > 0) this.#cancelFirst = this.#clock.after(firstMs, () => this.#onFirstMessageTimeout(firstMs))
    stream.attach({
      onData: (chunk) => withoutContext(() => this.#onData(chunk)),
      onDrain: () => {
        if (this.#ended === undefined) this.#outbox.drained()
      },
      onEnd: () => this.#onEnd(),
      onClose: (error) => this.#onStreamClose(error),
    })
  }

  get ended(): CloseReason | undefined {
    return this.#ended
  }

  get queuedBytes(): number {
    return this.#outbox.queuedBytes
  }

  send(message: Uint8Array): boolean {
    if (message.length > MAX_MESSAGE_BYTES) {
      throw new MosaikError('ERR_TOO_LARGE', `the message has ${message.length} bytes; a link carries at most ${MAX_MESSAGE_BYTES}`)
    }
    if (this.#closing !== undefined || this.#ended !== undefined) return false
    return this.#outbox.send(message)
  }

  receive({ signal }: WaitOptions = {}): Promise<Uint8Array> {
    if (this.#handler !== undefined) {
      return Promise.reject(
        new MosaikError('ERR_INVALID_OPTION', 'receive() cannot be used after onMessage(), whose handler gets every message'),
      )
    }
    const message = this.#inbox.take(signal)
    this.#returnCredit()
    return message
  }

  onMessage(handler: MessageHandler, { borrow = false }: { readonly borrow?: boolean } = {}): void {
    if (this.#inbox.awaited) throw new MosaikError('ERR_INVALID_OPTION', 'onMessage() cannot be used while a receive() is pending')
    this.#handler = handler
    this.#reader.lends = borrow
    for (;;) {
      const message = this.#inbox.tryTake()
      if (message === undefined) break
      this.#guard(() => handler(message, false))
    }
    this.#returnCredit()
  }

  async close(reason: CloseReason, timeoutMs: number = DEFAULT_CLOSE_MS): Promise<void> {
    if (this.#ended === undefined && this.#closing === undefined) {
      // UnexpectedClose is never sent: the peer infers it from a stream that ends without a close frame.
      if (reason.code === CloseReasons.UnexpectedClose.code) this.abort(reason)
      else this.#beginClose(boundedReason(reason), timeoutMs)
    }
    await this.closed
  }

  abort(reason: CloseReason): void {
    if (this.#ended !== undefined) return
    const bounded = this.#closing ?? boundedReason(reason)
    this.#inbox.clear()
    this.#end(bounded)
    if (bounded.code === CloseReasons.UnexpectedClose.code) return this.#stream.abort(endedError(bounded))
    this.#linger() // keep the stream open for a moment, because an immediate reset could overtake the close frame
    this.#outbox.finishNow(bounded)
  }

  #beginClose(reason: CloseReason, timeoutMs: number): void {
    this.#closing = reason
    this.#cancelFirst?.()
    this.#cancelTimer = this.#clock.after(timeoutMs, () => {
      this.#end(reason)
      this.#stream.abort(endedError(reason))
    })
    this.#inbox.clear()
    this.#returnCredit()
    this.#outbox.finish(reason)
  }

  #onData(chunk: Uint8Array): void {
    if (this.#ended !== undefined) return
    this.#readSincePause += chunk.length
    if (this.#readSincePause >= this.#readBytes) this.#pauseForTurn()
    try {
      const violation = this.#reader.push(chunk)
      if (violation !== undefined) this.#violation(violation)
      else this.#returnCredit()
    } catch (error) {
      this.#onThrow(error) // the handler passed to `onMessage` threw this error
    }
  }

  #pauseForTurn(): void {
    this.#readSincePause = 0
    this.#stream.pause()
    this.#clock.turn(() => this.#stream.resume())
  }

  #onMessage(payload: Uint8Array, mayKeep: boolean): void {
    if (this.#cancelFirst !== undefined) {
      this.#cancelFirst()
      this.#cancelFirst = undefined
    }
    if (this.#repliesAtOnce) this.#outbox.received()
    if (this.#handler === undefined && this.#closing === undefined) return this.#inbox.push(payload)
    this.#taken += payload.length + MESSAGE_COST_BYTES
    // While closing, messages are dropped. Their flow-control credit is still returned, so that the peer can flush its
    // queue and close too.
    if (this.#closing === undefined) this.#handler?.(payload, mayKeep)
  }

  /**
   * Allows the peer to send more bytes (returns flow-control credit), once this side has consumed a quarter of the
   * window. A link starts with a small initial window. The first grant therefore includes extra credit, which widens
   * the window to `windowBytes`.
   */
  #returnCredit(): void {
    if (this.#taken < this.#grantedWindow / 4 || this.#ended !== undefined || this.#outbox.finished) return
    const bytes = this.#taken + this.#windowBytes - this.#grantedWindow
    this.#grantedWindow = this.#windowBytes
    this.#taken = 0
    this.#reader.grant(bytes)
    this.#outbox.credit(bytes)
  }

  #onCloseFrame(reason: CloseReason): void {
    // If the two close frames crossed in transit, both sides must still report the same reason. The reason from the
    // side that opened the stream wins.
    this.isEndedByPeer = true
    const crossed = this.#outbox.finished
    this.#end(crossed && this.#stream.direction === 'outbound' && this.#closing !== undefined ? this.#closing : reason)
    this.#linger()
    if (!crossed) this.#stream.end()
  }

  #onEnd(): void {
    if (this.#ended !== undefined) return
    if (this.#closing !== undefined && this.#outbox.finished) {
      this.isEndedByPeer = true
      return this.#end(this.#closing)
    }
    this.#end(unexpected('the stream ended without a close frame'))
    this.#stream.abort()
  }

  #onStreamClose(error: Error | undefined): void {
    if (this.#ended === undefined) {
      const sent = this.#outbox.finished ? this.#closing : undefined
      this.#end(sent ?? unexpected(error === undefined ? 'the stream ended without a close frame' : `the stream broke: ${error.message}`))
    }
    this.#cancelTimer?.()
  }

  #onFirstMessageTimeout(ms: number): void {
    this.abort({ ...CloseReasons.Timeout, detail: `the link's first message did not arrive within ${ms} ms` })
  }

  #violation(detail: string): void {
    this.#metrics?.counter('mosaik.links.violations', { protocol: this.protocol }).add()
    this.abort({ ...CloseReasons.ProtocolViolation, detail })
  }

  #guard(run: () => void): void {
    try {
      run()
    } catch (error) {
      this.#onThrow(error)
    }
  }

  #onThrow(error: unknown): void {
    this.abort({ ...CloseReasons.ProtocolViolation, detail: error instanceof Error ? error.message : String(error) })
  }

  /**
   * Marks the link as ended. Call this before ending or aborting the underlying stream. The stream may call back into
   * the link synchronously, and the link must already be marked as ended by then.
   */
  #end(reason: CloseReason): void {
    this.#ended = reason
    this.#cancelFirst?.()
    this.#cancelTimer?.()
    this.#cancelTimer = undefined
    this.#reader.stop()
    this.#outbox.drop()
    this.#inbox.end(endedError(reason))
    this.#settle(reason)
  }

  /** Aborts the stream after `LINGER_MS`, so that the peer cannot keep it open after the link has ended. */
  #linger(): void {
    this.#cancelTimer = this.#clock.after(LINGER_MS, () => this.#stream.abort())
  }
}

function unexpected(detail: string): CloseReason {
  return boundedReason({ ...CloseReasons.UnexpectedClose, detail })
}

function endedError(reason: CloseReason): MosaikError {
  const detail = reason.detail === undefined ? '' : `: ${reason.detail}`
  return new MosaikError('ERR_CLOSED', `the link has ended: ${reason.name} (${reason.code})${detail}`, { value: reason })
}
