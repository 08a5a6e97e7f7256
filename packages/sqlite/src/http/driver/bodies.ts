/** Reads requests and writes responses within limits of size, time and memory. */
// oxlint-disable-next-line no-restricted-imports -- these are only types; the program owns the server
import type { IncomingMessage, ServerResponse } from 'node:http'
import type { Clock } from '@mosaik/core'
import { IMPORT_ADVICE, ProtocolError } from '../logic/errors.ts'
import type { Room, Share } from '../logic/room.ts'
import { LEADING_BYTES } from '../wire/requests.ts'
import type { Reply } from '../wire/responses.ts'

const MIB = 2 ** 20
const MAX_BODY_BYTES = 16 * MIB
/** The least that must arrive of an unfinished body. A response gets the same time for each MiB. */
const PACE = { bytes: MIB, ms: 10_000 }
/** Time for which the rest of a refused body is discarded, ms. Closing at once could reset the connection before the caller has the response. */
const LINGER_MS = 5_000
/** Time for which a body that is refused by its header may take to show its first bytes, ms. */
const START_MS = 2_000

const tooBig = (): Error => new ProtocolError('SQLITE_TOOBIG', `the body has over 16 MiB; split it. ${IMPORT_ADVICE}`, 413)
const tooSlow = (): Error => new ProtocolError('ERR_TIMEOUT', 'under 1 MiB of the body has arrived in 10 s; send it faster', 408)
const tooMany = (): Error =>
  new ProtocolError('ERR_BUSY', 'this node has 128 MiB of requests and responses under way, so this one has not run; try again', 503)

export class Bodies {
  readonly #clock: Clock
  readonly #room: Room
  readonly #onTooBig: (start: Uint8Array) => Promise<void>

  /** `onTooBig` gets the first bytes of each body that is refused for its size. The refusal waits for it. */
  constructor(clock: Clock, room: Room, onTooBig: (start: Uint8Array) => Promise<void>) {
    this.#clock = clock
    this.#room = room
    this.#onTooBig = onTooBig
  }

  /** The body counts until `work` has ended, which may be after its caller has gone. */
  async withBody(request: IncomingMessage & { body?: unknown }, work: (body: Uint8Array) => Promise<Reply>): Promise<Reply> {
    // Express's json() has read the body already.
    if (request.readableEnded) return await work(Buffer.from(JSON.stringify(request.body) ?? ''))
    const share = this.#room.share()
    try {
      return await work(await this.#read(request, share))
    } finally {
      share.release()
    }
  }

  #read(request: IncomingMessage, share: Share): Promise<Uint8Array> {
    if (Number(request.headers['content-length']) > MAX_BODY_BYTES) return this.#refuseAnnounced(request)
    return new Promise((resolve, reject) => {
      const chunks: Uint8Array[] = []
      let bytes = 0
      let cancel: () => void
      const watch = (before: number): void => {
        cancel = this.#clock.after(PACE.ms, () => (bytes - before < PACE.bytes ? end(tooSlow()) : watch(bytes)))
      }
      const onData = (chunk: Uint8Array): void => {
        chunks.push(chunk)
        bytes += chunk.length
        share.take(chunk.length)
        if (bytes > MAX_BODY_BYTES) {
          resolve(this.#refuse(chunks))
          stop()
        } else if (share.free < 0) end(tooMany())
      }
      const end = (error?: Error): void => {
        if (error === undefined) resolve(Buffer.concat(chunks))
        else reject(error)
        stop()
      }
      const stop = (): void => {
        cancel()
        request.off('data', onData).off('end', end)
        chunks.length = 0
      }
      watch(0)
      request.on('data', onData).on('end', end)
      request.on('error', () => end(new ProtocolError('ERR_CLOSED', 'the connection has ended within the body')))
    })
  }

  /** First bytes that come after the refusal still reach `onTooBig`. */
  #refuseAnnounced(request: IncomingMessage): Promise<never> {
    return new Promise((_, reject) => {
      const chunks: Uint8Array[] = []
      let bytes = 0
      const cancel = this.#clock.after(START_MS, () => reject(tooBig()))
      const onData = (chunk: Uint8Array): void => {
        chunks.push(chunk)
        bytes += chunk.length
        if (bytes < LEADING_BYTES) return
        cancel()
        request.off('data', onData)
        this.#refuse(chunks).catch(reject)
      }
      request.on('data', onData)
    })
  }

  async #refuse(chunks: readonly Uint8Array[]): Promise<never> {
    await this.#onTooBig(Buffer.concat(chunks, LEADING_BYTES))
    throw tooBig()
  }

  send(request: IncomingMessage, response: ServerResponse, { status, body }: Reply, headers: Readonly<Record<string, string>>): void {
    if (response.destroyed) return
    // A socket would keep a text beside its own copy of the bytes.
    const bytes = typeof body === 'string' ? Buffer.from(body) : body
    response.writeHead(status, { ...headers, 'content-length': bytes.length }).end(bytes)
    if (response.writableLength > 0) this.#awaitReader(response, bytes.length)
    if (request.complete) return
    const stopLingering = this.#clock.after(LINGER_MS, () => request.destroy())
    request.on('close', stopLingering).resume()
  }

  #awaitReader(response: ServerResponse, bytes: number): void {
    const share = this.#room.share()
    share.take(bytes)
    const cancel = this.#clock.after(PACE.ms * (1 + Math.floor(bytes / PACE.bytes)), () => response.destroy())
    response.on('close', () => {
      cancel()
      share.release()
    })
  }
}
