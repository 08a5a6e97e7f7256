import { once } from 'node:events'
import type { ServerResponse } from 'node:http'
import type { WaitOptions, Watch } from '@mosaik/core'
import { MosaikError } from '@mosaik/node'

export interface PageEvent {
  readonly name: string
  /** The event's payload, as JSON. */
  readonly json: string
}

/**
 * Streams server-sent events to a browser. It reads the next event only when the connection can take it (backpressure).
 * The stream finishes with an `end` event, or with a `problem` event that carries the error. Never rejects.
 */
export async function sendEvents(response: ServerResponse, events: (signal: AbortSignal) => AsyncIterable<PageEvent>): Promise<void> {
  const left = new AbortController()
  response.once('close', () => left.abort())
  const { signal } = left
  response.writeHead(200, { 'content-type': 'text/event-stream' })
  response.flushHeaders()
  const send = async ({ name, json }: PageEvent): Promise<void> => {
    if (!response.write(`event: ${name}\ndata: ${json}\n\n`)) await once(response, 'drain', { signal })
  }
  try {
    for await (const event of events(signal)) await send(event)
    await send({ name: 'end', json: '{}' })
  } catch (error) {
    if (!signal.aborted) await send({ name: 'problem', json: JSON.stringify(problemOf(error)) }).catch(() => {})
  }
  response.end()
}

export function problemOf(error: unknown): { readonly message: string; readonly code: string | undefined } {
  return { message: error instanceof Error ? error.message : String(error), code: MosaikError.is(error) ? error.code : undefined }
}

/**
 * Yields the current value of a watch and then each new value, possibly skipping some. Ends when the watch closes, and
 * rejects if the signal aborts.
 */
export async function* watchValues<T>(watch: Watch<T>, { signal }: WaitOptions): AsyncGenerator<T, void, undefined> {
  for (let seen: T | undefined; ;) {
    if (seen === watch.value) await watch.changed(signal === undefined ? {} : { signal })
    seen = watch.value
    yield seen
  }
}

/** Runs several asynchronous waits at once. Resolves when the first one resolves, and then aborts the others. */
export async function raceWaits(
  signal: AbortSignal | undefined,
  waits: (within: AbortSignal) => readonly Promise<unknown>[],
): Promise<void> {
  const over = new AbortController()
  try {
    await Promise.race(waits(signal === undefined ? over.signal : AbortSignal.any([signal, over.signal])))
  } finally {
    over.abort()
  }
}
