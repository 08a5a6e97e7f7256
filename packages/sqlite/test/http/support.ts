/** Sends the protocol's JSON to a handler without a socket, so that it also runs in the simulated world. */
import { PassThrough, Writable } from 'node:stream'
import type { sqlHandler } from '../../src/http/index.ts'

export type Handler = ReturnType<typeof sqlHandler>
// oxlint-disable-next-line no-explicit-any -- JSON of any shape
type Json = any

export const token = 'a-token-of-the-tests'

interface Exchange {
  readonly request: PassThrough
  readonly response: Writable
  readonly done: Promise<{ status: number; headers: Record<string, string>; text: string }>
}

/** Begins a request, whose body the caller writes. */
export function begin(handler: Handler, url = '/v3/pipeline', headers: object = {}, method = 'POST'): Exchange {
  const request = Object.assign(new PassThrough(), { method, url, headers: { authorization: `Bearer ${token}`, ...headers } })
  const { promise, resolve } = Promise.withResolvers<Awaited<Exchange['done']>>()
  let head = { status: 0, headers: {} }
  let text = ''
  const response: Writable = new Writable({
    write(chunk, _, next) {
      text += String(chunk)
      next()
    },
  })
  const writeHead = (status: number, given: object) => {
    head = { status, headers: given }
    return response
  }
  response.on('close', () => resolve({ ...head, text }))
  handler(request as never, Object.assign(response, { writeHead }) as never)
  return { request, response, done: promise }
}

export async function post(handler: Handler, body: Json, url?: string): Promise<Json> {
  const { request, done } = begin(handler, url)
  request.end(typeof body === 'string' || body instanceof Uint8Array ? body : JSON.stringify(body))
  const { status, text } = await done
  const lines = text
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line))
  return { status, ...lines[0], entries: lines.slice(1) }
}

export const execute = (sql: string, more: object = {}): Json => ({ type: 'execute', stmt: { sql, ...more } })
export const ok = (step: number): Json => ({ type: 'ok', step })
/** A batch whose steps each need the one before. */
export const chain = (...texts: string[]): Json[] => texts.map((sql, i) => ({ stmt: { sql }, condition: i === 0 ? null : ok(i - 1) }))
export const batch = (steps: Json[]): Json => ({ type: 'batch', batch: { steps } })

/** Shortens a result to its error's code, the values of its first column, or the outcomes of its steps. */
export function brief({ error, response }: Json): Json {
  if (error !== undefined) return error.code
  const { result, is_autocommit: isAutocommit } = response
  if (response.type === 'execute' && result.cols.length > 0) return result.rows.map(([first]: Json) => first.value)
  if (response.type === 'batch') return result.step_results.map((one: Json, i: number) => result.step_errors[i]?.code ?? (one && 'ok'))
  return isAutocommit ?? (response.type === 'describe' ? result : 'ok')
}

/** A client's side of a stream. Its requests go to the handlers in turn. */
export function streamOn(...handlers: Handler[]) {
  let turn = 0
  const stream = {
    baton: null as string | null,
    async send(...requests: Json[]): Promise<Json[]> {
      const body = { baton: stream.baton, requests: requests.map((one) => (typeof one === 'string' ? execute(one) : one)) }
      const reply = await post(handlers[turn++ % handlers.length] as Handler, body)
      if (reply.status !== 200) return [reply.status, reply.code]
      stream.baton = reply.baton
      return reply.results.map(brief)
    },
  }
  return stream
}
