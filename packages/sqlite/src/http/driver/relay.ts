/** Passes a request to the node that holds its stream, because a balancer sends the requests of one stream to any node. */
import { isPeerId, MosaikError, type PeerId, sleep } from '@mosaik/core'
import { withoutContext } from '@mosaik/core/internal'
import { defineStreamingFunction, type Functions, type StreamingCaller } from '@mosaik/functions'
import { ProtocolError } from '../logic/errors.ts'
import { batonText, readBaton, type StreamPlace } from '../wire/batons.ts'
import { type BodyKind, parseBody, requestsIn } from '../wire/requests.ts'
import type { Reply } from '../wire/responses.ts'
import { withoutRows } from '../wire/without-rows.ts'
import type { StreamCall, StreamTable } from './stream-table.ts'

/** Time for which a node may be missing among the handlers, ms. One that has just started is not yet listed, and one that stops still replies. */
const GRACE_MS = 1_000
/** Longest time for which a 413 waits until the stream's node has rolled back, ms. */
const REFUSAL_MS = 5_000
/** A result of a function has at most 16 MiB, and a response may have more. */
const PIECE_BYTES = 2 ** 20
const CLOSE_BODY = Buffer.from('{"requests":[{"type":"close"}]}')
/** No caller's body that is passed on has this baton. */
const REFUSAL_BODY = Buffer.from('{"baton":"too-large","requests":[{"type":"close"}]}')
/** The codes of a call that has not run. */
const NOT_RUN: readonly unknown[] = ['ERR_OFFLINE', 'ERR_BUSY', 'ERR_NOT_ALLOWED']

type Passed = readonly [baton: string, kind: BodyKind, body: Uint8Array]

export class StreamRelay {
  readonly #table: StreamTable
  readonly #caller: StreamingCaller<Passed, Uint8Array>

  constructor(table: StreamTable, functions: Functions, group: string) {
    const { calls, ending } = table.siblings
    const name = calls.group.isReader === true ? 'mosaik.sql.http.read' : 'mosaik.sql.http'
    const definition = defineStreamingFunction<Passed, Uint8Array>(`${name}/${group}`)
    const handler = functions.serve(definition, (passed, { signal }) => serve(table, passed, signal))
    const caller = functions.caller(definition)
    this.#table = table
    this.#caller = caller
    ending.signal.addEventListener('abort', () => Promise.all([handler.close(), caller.close()]))
    // A node withdraws its functions as soon as it begins to stop.
    const stop = (): void => table.stop()
    this.#untilListed(calls.endpoint.id, true)
      .then(() => this.#untilListed(calls.endpoint.id, false))
      .then(stop, stop)
  }

  /** Returns undefined if the request has not run, because its stream is lost. */
  async pass(place: StreamPlace, { kind, signal, share }: StreamCall, body: Uint8Array): Promise<Reply | undefined> {
    const whole = await this.#call(place, kind, body, signal)
    if (whole === undefined) return undefined
    const fitting = whole.length > share.free ? Buffer.from(withoutRows(kind, whole.toString())) : whole
    share.take(fitting.length)
    return { status: 200, body: fitting }
  }

  async #call(place: StreamPlace, kind: BodyKind, body: Uint8Array, signal?: AbortSignal): Promise<Buffer | undefined> {
    const { peer } = place
    if (!isPeerId(peer)) return undefined
    const ending = new AbortController()
    const within = signal === undefined ? ending.signal : AbortSignal.any([signal, ending.signal])
    let isSent = false
    try {
      isSent = this.#caller.handlers.value.some(({ peerId }) => peerId === peer) || (await this.#appears(peer, within))
      if (!isSent) return undefined
      this.#untilGone(peer, within).then(
        () => ending.abort(new Error('the node has left')),
        () => {}, // the call has ended
      )
      const passed: Passed = [batonText({ state: place, areKeysOff: false }), kind, body]
      const pieces = await Array.fromAsync(this.#caller.call(passed, { peer, signal: within }))
      return pieces.length === 0 ? undefined : Buffer.concat(pieces)
    } catch (error) {
      if (!isSent || NOT_RUN.includes((error as MosaikError).code)) return undefined
      if (MosaikError.is(error, 'ERR_TOO_LARGE'))
        throw new ProtocolError('SQLITE_TOOBIG', 'the body and its baton exceed 16 MiB; split it', 413)
      const message = `the node ${peer} was lost with the stream (${(error as Error).message}); read whether the request has run`
      throw new ProtocolError('ERR_UNKNOWN', message, 502)
    } finally {
      ending.abort(null)
    }
  }

  /** Rolls back a stream of another node. That node does so whether the baton is valid or used. */
  abandon(place: StreamPlace): void {
    void this.#close(place, CLOSE_BODY)
  }

  /** Rolls back the stream of a request that is refused for its size, and waits for that, because a COMMIT could overtake the call. */
  refuse(place: StreamPlace): Promise<void> {
    return new Promise((resolve) => {
      const cancel = this.#table.siblings.calls.endpoint.clock.after(REFUSAL_MS, resolve)
      void this.#close(place, REFUSAL_BODY).then(cancel).then(resolve)
    })
  }

  async #close(place: StreamPlace, body: Uint8Array): Promise<void> {
    const { logger } = this.#table.siblings.calls.endpoint
    await withoutContext(() => this.#call(place, 'pipeline', body)).catch((error: Error) => logger.debug('%s', error.message))
  }

  #untilListed(peer: string, isListed: boolean, signal?: AbortSignal): Promise<unknown> {
    return this.#caller.handlers.until((all) => all.some(({ peerId }) => peerId === peer) === isListed, signal && { signal })
  }

  async #appears(peer: PeerId, signal: AbortSignal): Promise<boolean> {
    const { clock } = this.#table.siblings.calls.endpoint
    return await Promise.race([
      this.#untilListed(peer, true, signal).then(() => true),
      sleep(clock, GRACE_MS, { signal }).then(() => false),
    ])
  }

  /** A call with `peer` would wait for that peer until its deadline. */
  async #untilGone(peer: PeerId, signal: AbortSignal): Promise<void> {
    do await this.#untilListed(peer, false, signal)
    while (await this.#appears(peer, signal))
  }
}

/** Any node of the network can call this. So it runs nothing without the baton of a stream, which only a holder of the token gets. */
async function* serve(table: StreamTable, [baton, kind, body]: Passed, signal: AbortSignal): AsyncGenerator<Uint8Array> {
  const { state } = readBaton(baton)
  if (typeof state === 'string') return
  if (REFUSAL_BODY.equals(body)) return table.refuse(state)
  const share = table.room.share()
  try {
    const reply = await table.continue(state, () => ({ kind, requests: requestsIn(parseBody(body), kind), signal, share }))
    const bytes = Buffer.from(reply?.body ?? '')
    for (let at = 0; at < bytes.length; at += PIECE_BYTES) yield bytes.subarray(at, at + PIECE_BYTES)
  } finally {
    share.release()
  }
}
