import type { Stream, StreamMessageEvent } from '@libp2p/interface'
import type { Duplex, DuplexSink } from './duplex.ts'
import { PipedStream } from './pipe-muxer.ts'

/**
 * Returns a `Duplex` for a libp2p stream whose protocol has been negotiated, bypassing libp2p's buffers where possible.
 * The libp2p stream itself must not be used afterwards.
 */
export function duplexOf(stream: Stream): Duplex {
  return stream instanceof PipedStream ? stream.takePipe() : new Libp2pDuplex(stream)
}

const MAX_BATCH_BYTES = 64 * 1024
/** Number of bytes in a libp2p stream's write buffer at which the writer must wait. */
const HIGH_WATER_BYTES = 256 * 1024

/**
 * Adapts a libp2p stream (yamux, or libp2p's own QUIC) to `Duplex`. libp2p emits the same close event for a clean end
 * and for some failures, so a close counts as clean only if both directions had already ended.
 */
export class Libp2pDuplex implements Duplex {
  readonly #stream: Stream
  #closing: ((error: Error | undefined) => void) | undefined
  #sink: DuplexSink | undefined
  #listening = false
  #paused = true
  #starved = false
  /** Received chunks that have not been delivered yet because the sink has paused. */
  #held: Uint8Array[] = []
  #batch: Uint8Array[] = []
  #batched = 0
  /**
   * State of the stream's sending direction (`#outbound`) and receiving direction (`#inbound`). For `#inbound`, `ended`
   * means that the peer has finished sending, and `delivered` means that the reader (the sink) has been told so.
   */
  #outbound: 'open' | 'ending' | 'finished' = 'open'
  #inbound: 'open' | 'ended' | 'delivered' = 'open'
  #closed: { readonly error: Error | undefined } | undefined

  constructor(stream: Stream) {
    this.#stream = stream
    this.#attempt(() => stream.pause())
    stream.addEventListener('close', (event) => this.#onClose(event.error))
    stream.addEventListener('remoteCloseWrite', () => this.#onFinish())
    stream.addEventListener('drain', this.#onRoom)
    stream.addEventListener('idle', this.#onRoom)
    if (stream.status !== 'open' && stream.status !== 'closing')
      this.#onClose(new Error(`the stream cannot be used, because its status is already '${stream.status}'`))
    else if (stream.remoteWriteStatus === 'closed') this.#inbound = 'ended'
  }

  watch(closing: (error: Error | undefined) => void): void {
    if (this.#closed === undefined) this.#closing = closing
    else closing(this.#closed.error)
  }

  attach(sink: DuplexSink): void {
    this.#sink = sink
    // `send` may have returned false before a sink was attached. Call the new sink's `onDrain` if there is room now,
    // because the writer is still waiting for it.
    this.#onRoom()
    this.resume()
  }

  send(chunk: Uint8Array): boolean {
    if (this.#closed !== undefined || this.#outbound !== 'open') return false
    if (this.#batch.length === 0) queueMicrotask(() => this.#write())
    this.#batch.push(chunk)
    this.#batched += chunk.byteLength
    if (this.#batched >= MAX_BATCH_BYTES) this.#write()
    return !this.#starved
  }

  end(): void {
    if (this.#closed !== undefined || this.#outbound !== 'open') return
    this.#write()
    this.#outbound = 'ending'
    this.#stream.close().then(
      () => {
        this.#outbound = 'finished'
        this.#flush()
      },
      (error: Error) => this.reset(error),
    )
  }

  pause(): void {
    this.#paused = true
    this.#attempt(() => this.#stream.pause())
  }

  resume(): void {
    this.#paused = false
    queueMicrotask(() => {
      this.#deliver()
      if (this.#paused || this.#sink === undefined) return
      this.#listen()
      this.#attempt(() => this.#stream.resume())
      this.#flush()
    })
  }

  reset(error: Error): void {
    if (this.#closed !== undefined) return
    this.#stream.abort(error)
    this.#onClose(error)
  }

  /** Writes the batched chunks in one call, because encryption and the muxer have a cost per call. */
  #write(): void {
    const chunks = this.#batch
    if (chunks.length === 0 || this.#closed !== undefined) return
    const bytes = chunks.length === 1 ? chunks[0]! : Buffer.concat(chunks, this.#batched)
    this.#batch = []
    this.#batched = 0
    this.#attempt(() => this.#stream.send(bytes))
    if (this.#stream.writeBufferLength >= HIGH_WATER_BYTES) this.#starved = true
    else this.#onRoom() // The buffer has room. If `send` returned false while this batch was pending, tell the writer that it may continue.
  }

  /**
   * Calls `onDrain` if this stream's write buffer has room. libp2p's own `drain` event does not prove that it has,
   * because the event goes to all streams of a connection, even those with a full buffer.
   *
   * The check runs in a microtask. libp2p emits the event from its send code, and `onDrain` may send again, which must
   * not re-enter that code.
   */
  readonly #onRoom = (): void => {
    if (!this.#starved || this.#sink === undefined) return
    queueMicrotask(() => {
      if (!this.#starved || this.#sink === undefined || this.#stream.writeBufferLength >= HIGH_WATER_BYTES) return
      this.#starved = false
      this.#sink.onDrain()
    })
  }

  #listen(): void {
    if (this.#listening) return
    this.#listening = true
    this.#stream.addEventListener('message', ({ data }: StreamMessageEvent) => {
      // Keep the chunks separate, because joining them would copy all data again.
      if (data instanceof Uint8Array) this.#held.push(data)
      else this.#held.push(...data)
      this.#deliver()
      if (this.#inbound === 'ended') queueMicrotask(() => this.#flush())
    })
  }

  #deliver(): void {
    let count = 0
    while (count < this.#held.length && !this.#paused && this.#sink !== undefined) this.#sink.onData(this.#held[count++]!)
    this.#held.splice(0, count)
  }

  #onFinish(): void {
    if (this.#inbound === 'open') this.#inbound = 'ended'
    this.#flush()
  }

  #onClose(error: Error | undefined): void {
    if (this.#closed !== undefined) return
    const clean = error === undefined && this.#inbound !== 'open' && this.#outbound !== 'open'
    this.#closed = { error: clean ? undefined : (error ?? new Error('the connection was lost')) }
    if (!clean) this.#held = []
    this.#closing?.(this.#closed.error)
    this.#flush()
  }

  /**
   * Tells the reader that the stream has ended or closed, once all received data has been delivered. A failure is
   * reported immediately.
   */
  #flush(): void {
    const sink = this.#sink
    if (sink === undefined) return
    const failed = this.#closed?.error !== undefined
    if (this.#inbound === 'ended' && !failed && this.#stream.readBufferLength === 0 && this.#held.length === 0) {
      this.#inbound = 'delivered'
      sink.onEnd()
    }
    if (this.#inbound === 'delivered' && this.#outbound === 'finished' && this.#closed === undefined) {
      this.#onClose(undefined)
      return
    }
    if (this.#closed === undefined || !(failed || this.#inbound === 'delivered')) return
    this.#sink = undefined
    sink.onClosed(this.#closed.error)
  }

  /**
   * Runs `call`, an operation on the libp2p stream, and ignores the exception that libp2p throws if the stream is
   * closed. No error is lost, because the stream's `close` event reports why it closed.
   */
  #attempt<T>(call: () => T): T | undefined {
    try {
      return call()
    } catch {
      return undefined
    }
  }
}
