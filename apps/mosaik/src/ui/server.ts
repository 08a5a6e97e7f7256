import { randomBytes } from 'node:crypto'
import { createServer, type Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import { createWatch, type Watch } from '@mosaik/core'
import { systemHostName } from '@mosaik/core/internal'
import { MosaikError } from '@mosaik/node'
import { type ApiHandlers, handlerOf } from './routes.ts'

export interface UiOptions {
  readonly host: string
  /** Port to listen on; 0 picks a free one. */
  readonly port: number
  readonly canWrite: boolean
  /** Loads the script that runs in the browser. */
  readonly script: () => Promise<string>
  readonly handlers: ApiHandlers
}

export interface UiServer extends AsyncDisposable {
  /** URL of the page, with the token. */
  readonly url: string
  readonly port: number
  /** Whether other machines can reach the page. */
  readonly isExposed: boolean
  /** Number of event streams that browsers have open. */
  readonly viewers: Watch<number>
}

const MAX_CONNECTIONS = 256
const LOOPBACK = /^(?:localhost|127(?:\.\d{1,3}){3}|::1)$/
const ANYWHERE: ReadonlySet<string> = new Set(['0.0.0.0', '::'])

/**
 * Serves the page. It requires a token, which changes with each start, because other users can reach a port on loopback too, and
 * the end of a tunnel. Rejects with `ERR_INVALID_OPTION` if the server cannot listen.
 */
export async function serveUi({ host, port, canWrite, script, handlers }: UiOptions): Promise<UiServer> {
  const viewers = createWatch(0)
  const server = createServer({ requestTimeout: 10_000, headersTimeout: 10_000 })
  server.maxConnections = MAX_CONNECTIONS
  const bound = await listen(server, host, port)
  const isExposed = !LOOPBACK.test(host)
  const token = randomBytes(24).toBase64({ alphabet: 'base64url' })
  const name = ANYWHERE.has(host) ? systemHostName() : host
  const handle = handlerOf({ rules: { token, cookie: `mosaik-${bound}`, canWrite }, script, handlers, viewers })
  server.on('request', (request, response) => void handle(request, response))
  return {
    url: `http://${name.includes(':') ? `[${name}]` : name}:${bound}/#token=${token}`,
    port: bound,
    isExposed,
    viewers,
    [Symbol.asyncDispose]: () =>
      new Promise((resolve) => {
        server.close(() => resolve())
        server.closeAllConnections()
      }),
  }
}

/** Starts listening, and resolves with the bound port. */
async function listen(server: Server, host: string, port: number): Promise<number> {
  try {
    await new Promise<void>((resolve, reject) => server.once('error', reject).listen(port, host, resolve))
  } catch (cause) {
    const { code, message } = cause as NodeJS.ErrnoException
    const why = code === 'EADDRINUSE' ? 'another program listens there; pass another --port, or 0 for a free one' : message
    throw new MosaikError('ERR_INVALID_OPTION', `the page cannot be served at ${host}, port ${port}: ${why}`, { cause })
  }
  return (server.address() as AddressInfo).port
}
