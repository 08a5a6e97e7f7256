/** Reads requests and writes responses within limits of size, time and memory. */
// oxlint-disable-next-line no-restricted-imports -- these are only types; the program owns the server
import type { IncomingMessage, ServerResponse } from 'node:http'
import type { Clock } from '@mosaik/core'
import { ProtocolError } from '../logic/errors.ts'
import type { Reply } from '../wire/responses.ts'

const MIB = 2 ** 20
const MAX_BODY_BYTES = 16 * MIB
/** Most bytes of the requests and responses that one handler has under way. */
const MAX_TOTAL_BYTES = 128 * MIB
/** The least that must arrive of an unfinished body. A response gets the same time for each MiB. */
const PACE = { bytes: MIB, ms: 10_000 }
/** Time for which the rest of a refused body is discarded, ms. Closing at once could reset the connection before the caller has the response. */
const LINGER_MS = 5_000

const tooBig = (): Error => new ProtocolError('SQLITE_TOOBIG', 'the body has over 16 MiB; split it', 413)
const tooSlow = (): Error => new ProtocolError('ERR_TIMEOUT', 'under 1 MiB of the body has arrived in 10 s; send it faster', 408)
const tooMany = (): Error =>
  new ProtocolError('ERR_BUSY', 'this node has 128 MiB of requests and responses under way, so this one has not run; try again', 503)

export class Bodies {
  readonly #clock: Clock
  #total = 0

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** The body counts until `work` has ended, which may be after its caller has gone. */
  async withBody(request: IncomingMessage & { body?: unknown }, work: (body: Uint8Array) => Promise<Reply>): Promise<Reply> {
    // Express's json() has read the body already.
    if (request.readableEnded) return await work(Buffer.from(JSON.stringify(request.body) ?? ''))
    const counted = { bytes: 0 }
    try {
      return await work(await this.#read(request, counted))
    } finally {
      this.#total -= counted.bytes
    }
  }

  #read(request: IncomingMessage, counted: { bytes: number }): Promise<Uint8Array> {
    if (Number(request.headers['content-length']) > MAX_BODY_BYTES) throw tooBig()
    return new Promise((resolve, reject) => {
      const chunks: Uint8Array[] = []
      let cancel: () => void
      const watch = (before: number): void => {
        cancel = this.#clock.after(PACE.ms, () => (counted.bytes - before < PACE.bytes ? end(tooSlow()) : watch(counted.bytes)))
      }
      const onData = (chunk: Uint8Array): void => {
        chunks.push(chunk)
        counted.bytes += chunk.length
        this.#total += chunk.length
        if (counted.bytes > MAX_BODY_BYTES) end(tooBig())
        else if (this.#total > MAX_TOTAL_BYTES) end(tooMany())
      }
      const end = (error?: Error): void => {
        cancel()
        request.off('data', onData).off('end', end)
        if (error === undefined) resolve(Buffer.concat(chunks))
        else reject(error)
        chunks.length = 0
      }
      watch(0)
      request.on('data', onData).on('end', end)
      request.on('error', () => end(new ProtocolError('ERR_CLOSED', 'the connection has ended within the body')))
    })
  }

  send(request: IncomingMessage, response: ServerResponse, { status, body }: Reply, headers: Readonly<Record<string, string>>): void {
    if (response.destroyed) return
    const bytes = Buffer.byteLength(body)
    response.writeHead(status, { ...headers, 'content-length': bytes }).end(body)
    if (response.writableLength > 0) this.#awaitReader(response, bytes)
    if (request.complete) return
    const stopLingering = this.#clock.after(LINGER_MS, () => request.destroy())
    request.on('close', stopLingering).resume()
  }

  #awaitReader(response: ServerResponse, bytes: number): void {
    this.#total += bytes
    const cancel = this.#clock.after(PACE.ms * (1 + Math.floor(bytes / PACE.bytes)), () => response.destroy())
    response.on('close', () => {
      cancel()
      this.#total -= bytes
    })
  }
}
