/** Receives the events of a duplex. No method may throw. */
export interface DuplexSink {
  onData(chunk: Uint8Array): void
  onDrain(): void
  /** Called when the peer has finished sending. */
  onEnd(): void
  /** Called once, as the last event. `error` is undefined only if both directions finished cleanly. */
  onClosed(error: Error | undefined): void
}

/**
 * A bidirectional byte stream: either a stream of Mosaik's QUIC or TLS transport, or an adapter around a libp2p stream.
 */
export interface Duplex {
  /**
   * Registers the callback `closing`, which runs once when the stream has closed or failed. It runs before the stream's
   * reader (the sink) is notified.
   */
  watch(closing: (error: Error | undefined) => void): void
  /** Delivers events to `sink` from now on. Buffered data is delivered first, in a later microtask. */
  attach(sink: DuplexSink): void
  /**
   * Queues a chunk. Returns false if the writer should wait for `onDrain`. The chunk is ignored if sending has ended or
   * the stream has closed. Some transports call `done` once the chunk's memory can be reused; others never call it.
   */
  send(chunk: Uint8Array, done?: () => void): boolean
  /** Writes the queued bytes immediately. Without this call, they are written after the currently running task. */
  flush?(): void
  end(): void
  pause(): void
  resume(): void
  /** Aborts both directions at once. The peer sees a reset. */
  reset(error: Error): void
}

/**
 * One stream of Mosaik's QUIC or TLS transport. libp2p uses it to negotiate the protocol, and Mosaik then takes it
 * over.
 */
export interface Pipe extends Duplex {
  /** Id that is unique among the open streams of a connection. */
  readonly id: string
  /**
   * Detaches the current reader (the sink). `unread` holds the bytes that it received but did not consume; the next
   * reader receives them first.
   */
  detach(unread: Uint8Array): void
  /** Asks the peer to stop sending, and discards any data that still arrives. */
  stopReading(): void
}

/** The error with which a stream fails when the peer has reset it or asked this node to stop sending. */
export class PipeResetError extends Error {
  override readonly name = 'PipeResetError'
  constructor(reason = '') {
    super(`the peer reset the stream${reason === '' ? '' : `: ${reason}`}`)
  }
}
