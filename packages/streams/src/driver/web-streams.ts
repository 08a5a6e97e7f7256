import { MosaikError } from '@mosaik/core'
import type { Producer, Received } from '../types.ts'

export interface SendingStream {
  readonly stream: WritableStream<unknown>
  /** Puts the stream into the error state, after the producer was closed. */
  readonly fail: () => void
}

/**
 * Wraps a producer in a `WritableStream`. Each write is a `send`, so the consumers set the pace. `onBroken` is called
 * when the stream fails or is aborted.
 */
export function sendingStream(
  producer: Pick<Producer<unknown>, 'send'>,
  close: (signal: AbortSignal) => Promise<void>,
  onBroken: () => void,
): SendingStream {
  let controller!: WritableStreamDefaultController
  let finished = false
  const stream = new WritableStream<unknown>(
    {
      start: (given) => {
        controller = given
      },
      write: async (datum) => {
        try {
          await producer.send(datum, { signal: controller.signal })
        } catch (error) {
          onBroken()
          throw error
        }
      },
      close: () => {
        finished = true
        return close(controller.signal)
      },
      abort: () => {
        finished = true
        onBroken()
      },
    },
    { highWaterMark: 1 },
  )
  const fail = (): void => {
    if (!finished) controller.error(new MosaikError('ERR_CLOSED', 'the producer was closed; nothing more can be written'))
  }
  return { stream, fail }
}

/** The part of a consumer that `receivingStream` reads from. */
export interface DatumSource {
  tryReceive(): Received<unknown>
  /** Resolves when an item may be available to `tryReceive`. Rejects with `ERR_CLOSED`, or with the signal's reason. */
  ready(signal: AbortSignal): Promise<void>
}

export interface ReceivingStream {
  readonly stream: ReadableStream<unknown>
  /** Ends the `ReadableStream`. Call it after the consumer has been closed. */
  readonly end: () => void
}

/**
 * Wraps a consumer in a `ReadableStream` that takes a datum only when its reader asks for one. `onCancelled` is called
 * when the stream is cancelled.
 */
export function receivingStream(source: DatumSource, onCancelled: () => void): ReceivingStream {
  const cancelled = new AbortController()
  let controller!: ReadableStreamDefaultController<unknown>
  let finished = false
  const end = (): void => {
    if (!finished) controller.close()
    finished = true
  }
  const stream = new ReadableStream<unknown>(
    {
      start: (given) => {
        controller = given
      },
      pull: async () => {
        for (;;) {
          // Ignore a rejection. It means that the consumer was closed or the stream was cancelled, and the loop checks
          // for both.
          await source.ready(cancelled.signal).catch(() => {})
          if (cancelled.signal.aborted) return
          const received = source.tryReceive()
          if (received.ok) return controller.enqueue(received.datum)
          if (received.reason === 'closed') return end()
        }
      },
      cancel: () => {
        finished = true
        cancelled.abort()
        onCancelled()
      },
    },
    { highWaterMark: 0 },
  )
  return { stream, end }
}
