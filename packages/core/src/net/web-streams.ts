import { isBytes } from '../check/bytes.ts'
import { MosaikError } from '../check/error.ts'
import type { ByteStream } from './endpoint.ts'

/** The methods of a {@link ByteStream} that `webFaces` needs. */
export type ByteStreamCalls = Pick<ByteStream, 'attach' | 'send' | 'end' | 'pause' | 'resume' | 'abort'>

/**
 * A pair of Web streams for reading from and writing to a byte stream. The first access to either property makes this
 * pair the byte stream's only reader, by calling the byte stream's `attach` method.
 */
export interface WebFaces {
  readonly readable: ReadableStream<Uint8Array>
  readonly writable: WritableStream<Uint8Array>
}

/**
 * Builds the Web streams `readable` and `writable` for an implementation of {@link ByteStream}. Both are created and
 * attached on first access.
 *
 * The byte stream is paused while nothing reads, and `write` waits during backpressure. `cancel` and `abort` reset the
 * byte stream. A reset puts both Web streams into the error state.
 */
export function webFaces(stream: ByteStreamCalls): WebFaces {
  let streams: WebFaces | undefined
  const make = (): WebFaces => (streams ??= attachStreams(stream))
  return {
    get readable() {
      return make().readable
    },
    get writable() {
      return make().writable
    },
  }
}

function attachStreams(stream: ByteStreamCalls): WebFaces {
  let reader: ReadableStreamDefaultController<Uint8Array> | undefined
  let writer: WritableStreamDefaultController | undefined
  let drained = Promise.withResolvers<void>()

  const readable = new ReadableStream<Uint8Array>(
    {
      start: (controller) => void (reader = controller),
      pull: () => stream.resume(),
      cancel: (reason) => {
        reader = undefined
        stream.abort(reason)
      },
    },
    { highWaterMark: 0 },
  )
  const writable = new WritableStream<Uint8Array>(
    {
      start: (controller) => void (writer = controller),
      write: (chunk) => {
        if (!isBytes(chunk)) throw new MosaikError('ERR_INVALID_OPTION', 'a byte stream accepts only Uint8Array chunks')
        const { promise } = drained // Take the promise for the next drain first, because `send` may report a drain synchronously.
        return stream.send(chunk) ? undefined : promise
      },
      close: () => {
        writer = undefined
        stream.end()
      },
      abort: (reason) => {
        writer = undefined
        stream.abort(reason)
      },
    },
    { highWaterMark: 1 },
  )
  const drain = (): void => {
    drained.resolve()
    drained = Promise.withResolvers<void>()
  }

  stream.attach({
    onData: (chunk) => {
      if (reader === undefined) return
      reader.enqueue(chunk)
      if ((reader.desiredSize ?? 0) <= 0) stream.pause()
    },
    onDrain: drain,
    onEnd: () => {
      reader?.close()
      reader = undefined
    },
    onClose: (error) => {
      if (error === undefined) reader?.close()
      else reader?.error(error)
      reader = undefined
      writer?.error(error ?? new MosaikError('ERR_CLOSED', 'the stream has ended'))
      writer = undefined
      drain()
    },
  })
  stream.pause() // the first read from `readable` resumes the stream
  return { readable, writable }
}
