import type { Stream } from '@libp2p/interface'
import { webFaces } from 'mosaik/core'
import type { ByteSink, ByteStream, ByteStreamCalls, PeerId } from 'mosaik/core'

/** Presents a stream of libp2p as a `ByteStream`. */
export function byteStream(stream: Stream, peerId: PeerId, protocol: string): ByteStream {
  let sink: ByteSink | undefined
  let remote: 'open' | 'ended' | 'reported' = stream.status === 'open' && stream.remoteWriteStatus === 'closed' ? 'ended' : 'open'
  let hasEnded = false
  let isPaused = false
  let failure: Error | undefined

  // libp2p reports an end before the bytes that it still buffers, and a lost connection as a clean close.
  function reportEnd(): void {
    if (sink === undefined || (stream.readBufferLength > 0 && failure === undefined)) return
    if (remote === 'ended' && stream.readBufferLength === 0 && stream.status !== 'aborted') {
      remote = 'reported'
      sink.onEnd()
    }
    if (stream.status === 'open') return
    sink.onClose(failure ?? (hasEnded && remote === 'reported' ? undefined : new Error(`the connection to ${peerId} was lost`)))
    sink = undefined
  }
  stream.addEventListener('remoteCloseWrite', () => (remote = 'ended'))
  stream.addEventListener('close', ({ error }) => (failure = error))
  for (const type of ['end', 'close'] as const) stream.addEventListener(type, () => queueMicrotask(reportEnd))
  stream.addEventListener('drain', () => queueMicrotask(() => stream.writableNeedsDrain || sink?.onDrain()))

  const abort = (cause?: unknown): void => stream.abort(new Error('the stream was aborted', { cause }))

  /** libp2p throws if the connection is closing, whereas a `ByteStream` reports that through `onClose`. */
  function guarded<T>(call: () => T): T | undefined {
    try {
      return call()
    } catch (error) {
      abort(error)
      return undefined
    }
  }

  function setPaused(value: boolean): void {
    isPaused = value
    if (stream.readStatus !== 'closed') guarded(() => (isPaused || sink === undefined ? stream.pause() : stream.resume()))
  }
  setPaused(false)

  const calls: ByteStreamCalls = {
    attach: (reader) =>
      queueMicrotask(() => {
        sink = reader
        stream.addEventListener('message', ({ data }) => sink?.onData(data.subarray()))
        setPaused(isPaused)
        reportEnd()
      }),
    send: (chunk) => stream.writeStatus === 'writable' && guarded(() => stream.send(new Uint8Array(chunk))) === true,
    end() {
      hasEnded = true
      stream.close().catch(abort)
    },
    pause: () => setPaused(true),
    resume: () => setPaused(false),
    abort,
  }
  return Object.assign(webFaces(calls), calls, { peerId, protocol, direction: stream.direction })
}
