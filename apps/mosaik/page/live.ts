import { useEffect, useState } from 'preact/hooks'
import type { WriteAnswer } from '../src/ui/types.ts'

/**
 * The state of the connection to `mosaik ui`.
 *
 * - `lost`: the server does not respond, and the page keeps retrying.
 * - `locked`: the server requires a token.
 * - `refused`: the server reported an error, which is in `message`.
 *
 * The state is `live` only once a value for the current path has arrived.
 */
export type ConnectionState = 'waiting' | 'live' | 'lost' | 'locked' | 'refused'

export interface Live<T> {
  /**
   * The latest value. It is kept while the connection is lost, and after a change of path until a new value arrives.
   */
  readonly value: T | undefined
  readonly contact: ConnectionState
  readonly message: string | undefined
  /** Whether the event stream has ended. */
  readonly isOver: boolean
}

interface LiveOptions<T, Event> {
  /** Combines the previous value with a new event. */
  readonly merge?: (before: T | undefined, event: Event) => T
  /** Whether the stream is meant to end. Any other stream is requested again after its end or an error. */
  readonly isFinite?: boolean
}

const NOTHING = { value: undefined, contact: 'waiting', message: undefined, isOver: false } as const
const AGAIN_MS = 2_000
/** Time for which a request waits for its answer, ms. The server gives up on a write sooner, unless it hangs. */
const ANSWER_MS = 60_000
const RECONNECT = 'mosaik-reconnect'

/** Opens all event streams again. A browser does not notice that a connection has died silently, as in a broken tunnel. */
export function reconnect(): void {
  document.dispatchEvent(new CustomEvent(RECONNECT))
}

/**
 * Subscribes to the server-sent events with this name. A hidden window disconnects, because browsers allow only six
 * connections per server.
 */
export function useLive<T, Event = T>(path: string | undefined, name: string, options: LiveOptions<T, Event> = {}): Live<T> {
  const { merge, isFinite = false } = options
  const [live, setLive] = useState<Live<T> & { readonly path?: string }>(NOTHING)
  useEffect(() => {
    if (path === undefined) return undefined
    let source: EventSource | undefined
    let timer: ReturnType<typeof setTimeout> | undefined
    let isOver = false
    const update = (change: Partial<Live<T>>): void =>
      setLive((before) => ({ ...(before.path === path ? before : NOTHING), value: before.value, ...change, path }))
    const end = (change: Partial<Live<T>>): void => {
      stop()
      isOver = isFinite
      update({ ...change, isOver })
      if (!isOver) timer = setTimeout(begin, AGAIN_MS)
    }
    const begin = (): void => {
      let latest: T | undefined
      const own = new EventSource(path)
      source = own
      own.addEventListener(name, ({ data }: MessageEvent<string>) => {
        const event = JSON.parse(data) as Event
        latest = merge === undefined ? (event as unknown as T) : merge(latest, event)
        update({ ...NOTHING, value: latest, contact: 'live' })
      })
      own.addEventListener('end', () => end({}))
      own.addEventListener('problem', ({ data }: MessageEvent<string>) =>
        end({ contact: 'refused', message: (JSON.parse(data) as Error).message }),
      )
      own.addEventListener('error', () => void lose(own))
    }
    // The browser reconnects by itself, unless the server refused the request.
    const lose = async (own: EventSource): Promise<void> => {
      const isRefused = own.readyState === EventSource.CLOSED
      const status = isRefused ? await statusOf() : 0
      if (isOver || own !== source) return
      const isLocked = status === 401 // stays locked until the user enters a token
      update({ contact: isLocked ? 'locked' : 'lost' })
      if (isRefused && !isLocked) timer = setTimeout(begin, AGAIN_MS)
    }
    const stop = (): void => {
      source?.close()
      source = undefined
      clearTimeout(timer)
    }
    const restart = (): void => {
      stop()
      if (!document.hidden && !isOver) begin()
    }
    restart()
    const left = new AbortController()
    for (const event of ['visibilitychange', RECONNECT]) document.addEventListener(event, restart, { signal: left.signal })
    return () => {
      isOver = true
      left.abort()
      stop()
    }
  }, [path])
  // The old value stays until a new one arrives, so that the layout does not jump while the user types.
  return live.path === path ? live : { ...NOTHING, value: live.value }
}

/**
 * Returns the HTTP status of a probe request, or 0 if it fails. An `EventSource` does not expose why it was refused.
 */
async function statusOf(): Promise<number> {
  try {
    return (await fetch('api/trend')).status
  } catch {
    return 0
  }
}

/** Fetches JSON from `path`, and again whenever `stamp` changes. */
export function useFetch<T>(path: string, stamp: number): T | undefined {
  const [answer, setAnswer] = useState<{ readonly path: string; readonly value: T }>()
  useEffect(() => {
    const left = new AbortController()
    void fetch(path, { signal: left.signal })
      .then(async (response) => {
        if (response.ok) setAnswer({ path, value: (await response.json()) as T })
      })
      .catch(() => {})
    return () => left.abort()
  }, [path, stamp])
  return answer?.path === path ? answer.value : undefined
}

/** A request that has failed. `code` is the server's error code, or `NO_ANSWER`. */
export class RequestError extends Error {
  readonly code: string | undefined

  constructor(message: string, code: string | undefined) {
    super(message)
    this.code = code
  }
}

export const NO_ANSWER = 'no answer'

/** Posts JSON. Rejects with a `RequestError`. */
export async function post(path: string, body: unknown): Promise<WriteAnswer> {
  const request = { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) }
  const answer = await fetch(path, { ...request, signal: AbortSignal.timeout(ANSWER_MS) })
    .then(async (response) => ({
      ...((await response.json()) as WriteAnswer & Partial<Pick<RequestError, 'message' | 'code'>>),
      isOk: response.ok,
    }))
    .catch(() => ({ message: 'mosaik ui does not answer', code: NO_ANSWER, isOk: false as const }))
  if (!answer.isOk) throw new RequestError(answer.message ?? 'the request was refused', answer.code)
  return answer
}

/** Returns `text` once it has not changed for `ms` milliseconds. */
export function useDebounced(text: string, ms = 200): string {
  const [settled, settle] = useState(text)
  useEffect(() => {
    const timer = setTimeout(() => settle(text), ms)
    return () => clearTimeout(timer)
  }, [text])
  return settled
}
