/** The limits of the QUIC transport. docs/reference/limits.md and docs/protocol/control.md list them. */
export interface QuicLimits {
  /**
   * Idle timeout of a connection, ms.
   *
   * Detecting a killed peer takes up to one keep-alive interval longer than this. The reason is that the first
   * unanswered keep-alive restarts the idle timer, and this node may send it up to one interval after the peer has
   * died.
   */
  readonly idleMs: number
  /** Longest time that a closing listener spends notifying its peers, ms. */
  readonly shutdownMs: number
  /**
   * Interval at which the dialer of an idle connection sends a keep-alive, ms. The acknowledgement shows that the
   * acceptor is alive.
   */
  readonly keepAliveMs: number
  /**
   * Silence after which the acceptor sends a keep-alive itself, ms. It is slightly longer than `keepAliveMs`, so that
   * normally only the dialer sends them.
   */
  readonly acceptorKeepAliveMs: number
  /**
   * Maximum number of open streams per connection and direction. Beyond it, opening a stream waits. Quinn returns the credit of closed
   * streams only once that exceeds an eighth of this number, so seven eighths must cover the 1 024 of the other transports.
   */
  readonly streams: number
  /** Receive windows per stream and per connection, bytes. */
  readonly streamBytes: number
  readonly connectionBytes: number
  /**
   * Number of new handshakes that a listener is ready to start at any time. The native QUIC binding needs one pending
   * accept call per handshake. The listener therefore keeps this many spare calls pending, in addition to one for each
   * handshake in progress.
   */
  readonly handshakes: number
  /**
   * Maximum number of half-open handshakes per listener. Beyond it, a new handshake waits until an old one ends, which
   * takes at most `idleMs`.
   */
  readonly maxHandshakes: number
}

export const DEFAULT_QUIC_LIMITS: QuicLimits = Object.freeze({
  idleMs: 2400,
  shutdownMs: 500,
  keepAliveMs: 1300,
  acceptorKeepAliveMs: 1500,
  streams: 1280,
  streamBytes: 2 * 1024 * 1024,
  connectionBytes: 16 * 1024 * 1024,
  handshakes: 16,
  maxHandshakes: 1024,
})

/**
 * Maximum number of pending calls to the native QUIC binding's `inboundStream` method, per connection. Each call
 * accepts one stream. A connection therefore accepts at most this many streams in one event-loop iteration.
 */
export const MAX_ACCEPTS = 32

/**
 * Minimum and maximum size of one read from the native binding, bytes. A pending read allocates its full size, so idle
 * streams use the minimum.
 */
export const MIN_READ_BYTES = 2048
export const MAX_READ_BYTES: number = 128 * 1024
/**
 * Maximum size of one write to the native binding, bytes. It is also the size of the send queue at which the writer
 * must wait.
 */
export const MAX_NATIVE_WRITE_BYTES: number = 256 * 1024
/**
 * Size up to which queued chunks are concatenated into one write, bytes. Beyond it, copying costs more than another
 * native write.
 */
export const MAX_JOINED_BYTES: number = 64 * 1024

/**
 * Returns the size of the next read, after a read of `size` returned `got` bytes. The size grows quickly and shrinks
 * slowly.
 */
export function nextReadSize(size: number, got: number): number {
  if (got >= size) return Math.min(size * 4, MAX_READ_BYTES)
  if (got < size >> 3) return Math.max(size >> 1, MIN_READ_BYTES)
  return size
}
