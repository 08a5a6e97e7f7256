import { MosaikError, webFaces } from '@mosaik/core'
import type { ByteSink, ByteStream, Counter, PeerId } from '@mosaik/core'
import type { Duplex } from './duplex.ts'

export interface ByteStreamInit {
  readonly peerId: PeerId
  readonly protocol: string
  readonly direction: 'inbound' | 'outbound'
  readonly duplex: Duplex
  readonly ingress: Counter
  readonly egress: Counter
  /** Called after the reader has been notified that the peer has finished sending. */
  readonly onEnd: () => void
  /** Called with any exception that the reader throws. */
  readonly onBug: (error: unknown) => void
}

/** A `ByteStream` that also exposes the state of its reader, which the endpoint needs for tracking open streams. */
export interface OpenStream extends ByteStream {
  /** True once a reader is attached. */
  readonly attached: boolean
  /** True once the reader has been notified that the peer has finished sending. */
  readonly ended: boolean
}

export function createByteStream(init: ByteStreamInit): OpenStream {
  return new DuplexByteStream(init)
}

class DuplexByteStream implements OpenStream {
  readonly peerId: PeerId
  readonly protocol: string
  readonly direction: 'inbound' | 'outbound'
  readonly #init: ByteStreamInit
  readonly #webStreams: { readonly readable: ReadableStream<Uint8Array>; readonly writable: WritableStream<Uint8Array> }
  #sending = true
  attached = false
  ended = false

  constructor(init: ByteStreamInit) {
    this.#init = init
    this.peerId = init.peerId
    this.protocol = init.protocol
    this.direction = init.direction
    this.#webStreams = webFaces(this)
  }

  get readable(): ReadableStream<Uint8Array> {
    return this.#webStreams.readable
  }

  get writable(): WritableStream<Uint8Array> {
    return this.#webStreams.writable
  }

  attach(sink: ByteSink): void {
    if (this.attached) throw new MosaikError('ERR_ALREADY_EXISTS', `the stream for ${this.protocol} has a reader already`)
    this.attached = true
    const { duplex, ingress, onEnd } = this.#init
    duplex.attach({
      onData: (chunk) => {
        ingress.add(chunk.byteLength)
        this.#callSink(() => sink.onData(chunk))
      },
      onDrain: () => this.#callSink(() => sink.onDrain()),
      onEnd: () => {
        this.ended = true
        this.#callSink(() => sink.onEnd())
        onEnd()
      },
      onClosed: (error) => this.#callSink(() => sink.onClose(error)),
    })
    duplex.resume()
  }

  /** Calls a method of the reader. If it throws, which it must not, only this stream is aborted. */
  #callSink(call: () => void): void {
    try {
      call()
    } catch (error) {
      this.#init.onBug(error)
      this.abort(error)
    }
  }

  send(chunk: Uint8Array, done?: () => void): boolean {
    if (this.#sending) this.#init.egress.add(chunk.byteLength)
    return this.#init.duplex.send(done === undefined ? new Uint8Array(chunk) : chunk, done)
  }

  flush(): void {
    this.#init.duplex.flush?.()
  }

  end(): void {
    this.#sending = false
    this.#init.duplex.end()
  }

  pause(): void {
    this.#init.duplex.pause()
  }

  resume(): void {
    this.#init.duplex.resume()
  }

  abort(reason?: unknown): void {
    this.#sending = false
    const detail = reason === undefined ? '' : `: ${String(reason)}`
    this.#init.duplex.reset(reason instanceof Error ? reason : new MosaikError('ERR_CLOSED', `the stream was aborted${detail}`))
  }
}
