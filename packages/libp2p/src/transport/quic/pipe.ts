import { raceSignal } from 'race-signal'
import { type DuplexSink, type Pipe, PipeResetError } from '../../stream/duplex.ts'
import type { PipeSource } from '../../stream/pipe-muxer.ts'
import { MAX_ACCEPTS, MAX_JOINED_BYTES, MAX_NATIVE_WRITE_BYTES, MIN_READ_BYTES, nextReadSize } from './limits.ts'
import type { NativeConnection, NativeStream } from './native.ts'

const ignore = (): void => undefined

/**
 * Wraps one native QUIC stream, bypassing libp2p. At most one read and one write are pending. While the stream is
 * paused or has no reader, it buffers one chunk, and QUIC's flow control holds back the rest at the peer.
 */
class QuicPipe implements Pipe {
  readonly id: string
  readonly #native: NativeStream
  readonly #closing: ((error: Error | undefined) => void)[] = []
  #sink: DuplexSink | undefined
  #readSize = MIN_READ_BYTES
  #reading = false
  #paused = false
  #held: Uint8Array[] = []
  #inbound: 'open' | 'ended' | 'delivered' | 'stopped' = 'open'
  readonly #queue: Uint8Array[] = []
  /** The `done` callback of each queued chunk, called when the chunk's memory can be reused. */
  readonly #dones: ((() => void) | undefined)[] = []
  /** The `done` callback of the chunk that is being written. */
  #writingDone: (() => void) | undefined
  #queued = 0
  #writing = false
  #starved = false
  #outbound: 'open' | 'ending' | 'finished' = 'open'
  #closed = false
  #error: Error | undefined

  constructor(native: NativeStream) {
    this.id = String(native.id())
    this.#native = native
    this.#read()
  }

  watch(closing: (error: Error | undefined) => void): void {
    if (this.#closed) closing(this.#error)
    else this.#closing.push(closing)
  }

  /** Attaches a sink, replacing any previous one. */
  attach(sink: DuplexSink): void {
    this.#sink = sink
    queueMicrotask(() => {
      if (this.#sink === sink) this.#flush()
    })
  }

  detach(unread: Uint8Array): void {
    this.#sink = undefined
    this.#paused = true
    if (unread.byteLength > 0) this.#held.unshift(unread)
    if (this.#inbound === 'delivered') this.#inbound = 'ended'
  }

  pause(): void {
    this.#paused = true
  }

  resume(): void {
    if (!this.#paused) return
    this.#paused = false
    queueMicrotask(() => this.#flush())
  }

  /**
   * Queues a chunk. Returns false if the writer should wait for `onDrain`. The chunk is ignored if sending has ended or
   * the stream has closed.
   */
  send(chunk: Uint8Array, done?: () => void): boolean {
    if (this.#closed || this.#outbound !== 'open') return false
    if (chunk.byteLength > 0) {
      this.#queue.push(chunk)
      this.#dones.push(done)
      this.#queued += chunk.byteLength
      if (!this.#writing) this.#write()
    }
    if (this.#queued < MAX_NATIVE_WRITE_BYTES) return true
    this.#starved = true
    return false
  }

  /** Ends the sending direction after the queued data. */
  end(): void {
    if (this.#closed || this.#outbound !== 'open') return
    this.#outbound = 'ending'
    if (!this.#writing) this.#finish()
  }

  stopReading(): void {
    if (this.#closed || this.#inbound !== 'open') return
    this.#held.length = 0
    this.#inbound = 'stopped'
    this.#native.stopRead().catch(ignore)
    this.#settle()
  }

  reset(error: Error): void {
    if (this.#closed) return
    this.#native.resetWrite().catch(ignore)
    this.#native.stopRead().catch(ignore)
    this.#close(error)
  }

  #read(): void {
    if (this.#reading || this.#closed || this.#inbound !== 'open' || this.#held.length > 0) return
    this.#reading = true
    this.#native.read(this.#readSize).then(this.#arrived, this.#readFailed)
  }

  readonly #arrived = (chunk: Uint8Array | null): void => {
    this.#reading = false
    if (this.#closed || this.#inbound !== 'open') return
    if (chunk === null) {
      this.#inbound = 'ended'
      this.#flush()
      return
    }
    const size = this.#readSize
    this.#readSize = nextReadSize(size, chunk.byteLength)
    // The chunk is a view of a buffer of the full read size. A small chunk is copied, so that it does not keep that
    // buffer alive.
    const kept = chunk.byteLength < size >> 2 ? new Uint8Array(chunk) : chunk
    if (this.#sink === undefined || this.#paused || this.#held.length > 0) {
      this.#held.push(kept)
      return
    }
    this.#sink.onData(kept)
    this.#read()
  }

  readonly #readFailed = (error: Error): void => {
    this.#reading = false
    if (this.#closed || this.#inbound !== 'open') return
    if (!/reset by peer/.test(error.message)) {
      this.#close(error)
      return
    }
    this.#native.resetWrite().catch(ignore)
    this.#close(new PipeResetError())
  }

  /** Delivers pending events to the reader in order: buffered data, the end of the stream, and the close. */
  #flush(): void {
    const sink = this.#sink
    if (sink === undefined) return
    if (this.#closed) {
      this.#notifyClosed()
      return
    }
    while (this.#held.length > 0 && !this.#paused && this.#sink === sink) sink.onData(this.#held.shift()!)
    if (this.#sink !== sink) return
    if (this.#inbound === 'ended' && this.#held.length === 0) {
      this.#inbound = 'delivered'
      sink.onEnd()
      this.#settle()
    }
    this.#read()
  }

  #write(): void {
    const chunk = this.#take()
    this.#writing = true
    this.#native.write(chunk).then(this.#wrote, this.#writeFailed)
  }

  /**
   * Removes the bytes for the next native write from the queue: one chunk, part of a large one, or several small ones
   * concatenated.
   */
  #take(): Uint8Array {
    const first = this.#queue[0]!
    if (first.byteLength > MAX_NATIVE_WRITE_BYTES) {
      this.#queue[0] = first.subarray(MAX_NATIVE_WRITE_BYTES)
      this.#queued -= MAX_NATIVE_WRITE_BYTES
      return first.subarray(0, MAX_NATIVE_WRITE_BYTES)
    }
    let count = 1
    let bytes = first.byteLength
    while (count < this.#queue.length && bytes + this.#queue[count]!.byteLength <= MAX_JOINED_BYTES)
      bytes += this.#queue[count++]!.byteLength
    this.#queued -= bytes
    if (count === 1) {
      this.#writingDone = this.#dones.shift()
      return this.#queue.shift()!
    }
    const joined = Buffer.concat(this.#queue.splice(0, count), bytes)
    for (const done of this.#dones.splice(0, count)) done?.()
    return joined
  }

  readonly #wrote = (): void => {
    this.#writing = false
    this.#writingDone?.()
    this.#writingDone = undefined
    if (this.#closed) return
    if (this.#queue.length > 0) this.#write()
    else if (this.#outbound === 'ending') this.#finish()
    if (this.#starved && this.#queued < MAX_NATIVE_WRITE_BYTES) {
      this.#starved = false
      this.#sink?.onDrain()
    }
  }

  readonly #writeFailed = (error: Error): void => {
    this.#writing = false
    if (this.#closed) return
    if (!/stopped by peer/.test(error.message)) {
      this.#close(error)
      return
    }
    this.#native.resetWrite().catch(ignore)
    this.#native.stopRead().catch(ignore)
    this.#close(new PipeResetError())
  }

  #finish(): void {
    this.#native.finishWrite().then(
      () => {
        this.#outbound = 'finished'
        this.#settle()
      },
      (error: Error) => this.#writeFailed(error),
    )
  }

  #settle(): void {
    if (this.#outbound === 'finished' && (this.#inbound === 'delivered' || this.#inbound === 'stopped')) this.#close(undefined)
  }

  #close(error: Error | undefined): void {
    if (this.#closed) return
    this.#closed = true
    this.#error = error
    this.#held.length = 0
    this.#queue.length = 0
    this.#dones.length = 0
    this.#queued = 0
    for (const closing of this.#closing) closing(error)
    this.#notifyClosed()
  }

  #notifyClosed(): void {
    const sink = this.#sink
    if (!this.#closed || sink === undefined) return
    this.#sink = undefined
    sink.onClosed(this.#error)
  }
}

/** Returns an object that opens and accepts the streams of a QUIC connection. */
export function quicStreams(native: NativeConnection): PipeSource {
  return {
    open: async (signal) => {
      const opening = native.outboundStream()
      try {
        return new QuicPipe(await raceSignal(opening, signal))
      } catch (error) {
        opening.then(discard, ignore)
        throw error
      }
    },
    accept: (onPipe) => acceptAll(native, onPipe),
  }
}

/**
 * Accepts the streams that the peer opens, and passes each one to `onPipe`.
 *
 * Each call of `native.inboundStream()` accepts one stream. If the calls were made one after another, only one stream
 * would be accepted per event-loop iteration, and a busy node would need seconds for a burst of streams. So this
 * function keeps several calls pending. Their number starts at one, and grows with the number of open streams.
 */
function acceptAll(native: NativeConnection, onPipe: (pipe: Pipe) => void): void {
  let open = 0
  let waiting = 0
  const arrived = (stream: NativeStream): void => {
    const pipe = new QuicPipe(stream)
    waiting -= 1
    open += 1
    pipe.watch(() => (open -= 1))
    onPipe(pipe)
    wait()
  }
  const wait = (): void => {
    const wanted = Math.min(1 + (open >> 1), MAX_ACCEPTS)
    // Ignore a rejection of `inboundStream()`. It means that the connection has closed, and `closed()` already reports
    // that.
    for (; waiting < wanted; waiting++) native.inboundStream().then(arrived, ignore)
  }
  wait()
}

function discard(native: NativeStream): void {
  native.resetWrite().catch(ignore)
  native.stopRead().catch(ignore)
}
