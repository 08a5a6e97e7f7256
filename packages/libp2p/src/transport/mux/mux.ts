import { createFifo, type Fifo } from '@mosaik/core/internal'
import { raceSignal } from 'race-signal'
import type { Pipe } from '../../stream/duplex.ts'
import type { PipeSource } from '../../stream/pipe-muxer.ts'
import { MuxFrameReader, MuxFrameType, type MuxFrameHandler } from './frames.ts'
import { MuxPipe, type PipeHost } from './pipe.ts'
import { MuxSender, type MuxWriter, type SendSource } from './sender.ts'

/**
 * Maximum number of open streams that each side may initiate on a connection. Beyond it, `open` waits, and an inbound
 * stream is reset.
 */
export const MAX_MUX_STREAMS = 1024
const MAX_NUMBER = 2 ** 32 - 1
/** Total bytes by which the receive windows of a connection's streams may grow beyond their initial size. */
const MAX_LENT_BYTES = 16 * 1024 * 1024

export interface MuxInit extends MuxWriter {
  readonly isDialer: boolean
  readonly now: () => number
  /** Called when the peer violates the protocol or stops reading. The connection must then be closed. */
  readonly onFailure: (error: Error) => void
}

/** Multiplexes streams over one reliable connection. Frames and rules: docs/protocol/tls.md. */
export class Mux implements PipeSource, PipeHost, MuxFrameHandler {
  readonly now: () => number
  arrivedBytes = 0
  readonly #reader: MuxFrameReader = new MuxFrameReader(this)
  readonly #sender: MuxSender
  readonly #onFailure: (error: Error) => void
  readonly #pipes = new Map<number, MuxPipe>()
  readonly #waiting: Fifo<() => void> = createFifo()
  /**
   * `#next` is the id of the next stream that this side opens. `#latest` is the highest stream id that the peer has
   * used. The dialer of the connection uses odd ids, and the other side even ones.
   */
  #next: number
  #latest: number
  #own = 0
  #lent = 0
  #onPipe: ((pipe: Pipe) => void) | undefined
  #early: Pipe[] = []
  #ended: Error | undefined

  constructor(init: MuxInit) {
    this.now = init.now
    this.#onFailure = init.onFailure
    this.#sender = new MuxSender(init, init.now, (error) => this.#fail(error))
    this.#next = init.isDialer ? 1 : 2
    this.#latest = init.isDialer ? 0 : -1
  }

  async open(signal?: AbortSignal): Promise<Pipe> {
    while (this.#own >= MAX_MUX_STREAMS && this.#ended === undefined) {
      const { promise, resolve } = Promise.withResolvers<void>()
      this.#waiting.push(resolve)
      await raceSignal(promise, signal).catch((error: Error) => {
        // This caller has aborted, but its entry is still in `#waiting`. When a stream becomes free, that entry is
        // woken although nobody waits on it. Pass the wake-up on to the next caller, so that the free stream does not
        // go unused.
        void promise.then(() => this.#waiting.shift()?.())
        throw error
      })
    }
    if (this.#next > MAX_NUMBER) this.#fail(new Error('the connection has run out of stream ids'))
    if (this.#ended !== undefined) throw this.#ended
    const pipe = new MuxPipe(this, this.#next, false)
    this.#pipes.set(this.#next, pipe)
    this.#next += 2
    this.#own++
    return pipe
  }

  accept(onPipe: (pipe: Pipe) => void): void {
    this.#onPipe = onPipe
    for (const pipe of this.#early.splice(0)) onPipe(pipe)
  }

  /** Pings the peer: sends a `Mark` frame, to which the peer replies with an `Echo` frame. */
  mark(): void {
    this.#sender.mark()
  }

  /** Processes bytes that the connection has received. */
  push(chunk: Uint8Array): void {
    if (this.#ended !== undefined) return
    try {
      this.#reader.push(chunk)
    } catch (error) {
      this.#fail(error as Error)
    }
  }

  /** Closes all streams with `error`. Called when the connection has ended. */
  end(error: Error): void {
    if (this.#ended !== undefined) return
    this.#ended = error
    this.#sender.stop()
    for (const pipe of [...this.#pipes.values()]) pipe.close(error)
    while (this.#waiting.length > 0) this.#waiting.shift()?.()
  }

  onData(stream: number, piece: Uint8Array): void {
    this.arrivedBytes += piece.length
    const pipe = this.#pipes.get(stream) ?? this.#opened(stream)
    pipe?.onData(piece)
  }

  onFrame(type: number, stream: number, payload: Uint8Array): void {
    // Reply to a ping. The payload is copied, because a view would keep the whole received chunk in memory.
    if (type === MuxFrameType.Mark) return this.control(MuxFrameType.Echo, 0, new Uint8Array(payload))
    if (type === MuxFrameType.Echo) return this.#sender.echoed()
    if (type > MuxFrameType.Echo) return // Skip unknown frame types, which later protocol versions may add.
    const pipe = this.#pipes.get(stream)
    if (pipe !== undefined) return pipe.onFrame(type, payload)
    if (!this.#isPast(stream)) throw new Error(`received a multiplexer frame of type ${type} for stream ${stream}, which is not open`)
  }

  control(type: MuxFrameType, stream: number, payload: Uint8Array): void {
    this.#sender.control(type, stream, payload)
  }

  ready(source: SendSource): void {
    this.#sender.ready(source)
  }

  flush(): void {
    this.#sender.flush()
  }

  lend(bytes: number): number {
    const given = Math.min(bytes, MAX_LENT_BYTES - this.#lent)
    this.#lent += given
    return given
  }

  over(stream: number): void {
    if (!this.#pipes.delete(stream) || this.#isPeers(stream)) return
    this.#own--
    this.#waiting.shift()?.()
  }

  /**
   * Creates the stream that the peer opens with its first data frame. Returns undefined for late data of a stream that
   * this side has closed.
   */
  #opened(stream: number): MuxPipe | undefined {
    if (this.#isPast(stream) || this.#ended !== undefined) return undefined
    if (!this.#isPeers(stream)) throw new Error(`received data for stream ${stream}, which this side has not opened`)
    this.#latest = stream
    const pipe = new MuxPipe(this, stream, true)
    this.#pipes.set(stream, pipe)
    if (this.#pipes.size - this.#own > MAX_MUX_STREAMS) {
      pipe.reset(new Error(`the connection has reached its limit of ${MAX_MUX_STREAMS} open streams`))
      return undefined
    }
    if (this.#onPipe === undefined) this.#early.push(pipe)
    else this.#onPipe(pipe)
    return pipe
  }

  #isPeers(stream: number): boolean {
    return stream % 2 !== this.#next % 2
  }

  #isPast(stream: number): boolean {
    return this.#isPeers(stream) ? stream <= this.#latest : stream < this.#next
  }

  #fail(error: Error): void {
    if (this.#ended !== undefined) return
    this.end(error)
    this.#onFailure(error)
  }
}
