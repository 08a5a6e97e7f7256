import { deadline } from '../async/wait.ts'
import { MosaikError } from '../check/error.ts'
import { check } from '../check/options.ts'
import type { Http, HttpOptions } from '../io/http.ts'
import { systemClock } from './clock.ts'

const MAX_BYTES = 2 ** 20
const TIMEOUT = '10s'

/** The real HTTP client, based on `fetch`. It follows redirects only with `followRedirects`. */
export const systemHttp: Http = {
  get: async (url, options = {}) => {
    const maxBytes = check.integer('maxBytes', options.maxBytes, { min: 0, default: MAX_BYTES })
    const timeout = check.duration('timeout', options.timeout, { default: TIMEOUT })
    const redirect = check.boolean('followRedirects', options.followRedirects, { default: false }) ? 'follow' : 'manual'
    const late = (): Error => new MosaikError('ERR_UNREACHABLE', `${url} did not answer within ${timeout} ms`)
    return deadline(systemClock, timeout, (signal) => fetchBounded(url, maxBytes, { redirect, signal }), late, waitOf(options))
  },
}

function waitOf({ signal }: HttpOptions): { signal?: AbortSignal } {
  return signal === undefined ? {} : { signal }
}

async function fetchBounded(
  url: string,
  maxBytes: number,
  request: { redirect: 'follow' | 'manual'; signal: AbortSignal },
): ReturnType<Http['get']> {
  let response: Response
  try {
    response = await fetch(url, request)
  } catch (cause) {
    request.signal.throwIfAborted()
    const { message, cause: reason } = cause as Error
    throw new MosaikError('ERR_UNREACHABLE', `${url} cannot be reached: ${reason instanceof Error ? reason.message : message}`, { cause })
  }
  const { status, headers } = response
  if (status >= 300 && status < 400) {
    await response.body?.cancel()
    throw new MosaikError('ERR_UNREACHABLE', `${url} redirects to ${headers.get('location')}; use that URL if it is correct`)
  }
  return { status, body: await bodyOf(response, url, maxBytes), header: (name) => headers.get(name) ?? undefined }
}

/** Reads the response body, and throws once it exceeds `maxBytes`, regardless of the announced length. */
async function bodyOf(response: Response, url: string, maxBytes: number): Promise<Uint8Array> {
  const chunks: Uint8Array[] = []
  let size = 0
  for await (const chunk of response.body ?? []) {
    size += chunk.length
    if (size > maxBytes) throw new MosaikError('ERR_UNREACHABLE', `${url} returned more than ${maxBytes} bytes`)
    chunks.push(chunk)
  }
  return Uint8Array.from(Buffer.concat(chunks, size))
}
