import { useEffect, useState } from 'preact/hooks'

/**
 * The state of the connection to `mosaik ui`.
 *
 * - `lost`: the server does not respond, and the page keeps retrying.
 * - `locked`: the server requires a token.
 * - `refused`: the server reported an error, which is in `message`.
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

const NOTHING = { value: undefined, contact: 'waiting', message: undefined, isOver: false } as const
const AGAIN_MS = 2_000

/**
 * Subscribes to the server-sent events with this name. `merge` combines the previous value with a new event. A hidden
 * window disconnects, because browsers allow only six connections per server.
 */
export function useLive<T, Event = T>(path: string | undefined, name: string, merge?: (before: T | undefined, event: Event) => T): Live<T> {
  const [live, setLive] = useState<Live<T>>(NOTHING)
  useEffect(() => {
    // The old value stays until a new one arrives, so that the layout does not jump while the user types.
    setLive(({ value }) => ({ ...NOTHING, value }))
    if (path === undefined) return undefined
    let source: EventSource | undefined
    let timer: ReturnType<typeof setTimeout> | undefined
    let isOver = false
    const end = (change: Partial<Live<T>>): void => {
      isOver = true
      source?.close()
      setLive((before) => ({ ...before, ...change, isOver }))
    }
    const begin = (): void => {
      let latest: T | undefined
      const own = new EventSource(path)
      source = own
      own.addEventListener(name, ({ data }: MessageEvent<string>) => {
        const event = JSON.parse(data) as Event
        latest = merge === undefined ? (event as unknown as T) : merge(latest, event)
        setLive({ ...NOTHING, value: latest, contact: 'live' })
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
      const isLocked = status === 401 // stays locked until the page is reloaded with a token
      setLive((before) => ({ ...before, contact: isLocked ? 'locked' : 'lost' }))
      if (isRefused && !isLocked) timer = setTimeout(begin, AGAIN_MS)
    }
    const stop = (): void => {
      source?.close()
      source = undefined
      clearTimeout(timer)
    }
    const onSeen = (): void => {
      stop()
      if (!document.hidden && !isOver) begin()
    }
    onSeen()
    document.addEventListener('visibilitychange', onSeen)
    return () => {
      isOver = true
      document.removeEventListener('visibilitychange', onSeen)
      stop()
    }
  }, [path])
  return live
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

/** Posts JSON and resolves with the response. Rejects with the server's error message. */
export async function post<T>(path: string, body: unknown): Promise<T> {
  const response = await fetch(path, { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) })
  const answer = (await response.json()) as T & { readonly message?: string }
  if (!response.ok) throw new Error(answer.message ?? response.statusText)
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
