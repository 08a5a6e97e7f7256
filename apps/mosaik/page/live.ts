import { useEffect, useState } from 'preact/hooks'

/** `lost`: the program does not answer, and is asked again. `locked`: it wants a token. `refused`: it says why in `message`. */
export type ConnectionState = 'waiting' | 'live' | 'lost' | 'locked' | 'refused'

export interface Live<T> {
  /** The latest, also while the contact is lost, and of the path before this one until there is another. */
  readonly value: T | undefined
  readonly contact: ConnectionState
  readonly message: string | undefined
  /** Nothing more will come. */
  readonly isOver: boolean
}

const NOTHING = { value: undefined, contact: 'waiting', message: undefined, isOver: false } as const
const AGAIN_MS = 2_000

/**
 * Follows server-sent events of this name; `merge` makes one value of what came before and the new one. A window that nobody sees follows nothing: browsers allow
 * six connections to a server.
 */
export function useLive<T, Event = T>(path: string | undefined, name: string, merge?: (before: T | undefined, event: Event) => T): Live<T> {
  const [live, setLive] = useState<Live<T>>(NOTHING)
  useEffect(() => {
    // What was shown stays until there is something new, so that nothing jumps while somebody types.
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
    // The browser tries again by itself, unless it was refused.
    const lose = async (own: EventSource): Promise<void> => {
      const isRefused = own.readyState === EventSource.CLOSED
      const status = isRefused ? await statusOf() : 0
      if (isOver || own !== source) return
      const isLocked = status === 401 // until the page is loaded again with a token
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

/** An `EventSource` does not tell why it was refused. */
async function statusOf(): Promise<number> {
  try {
    return (await fetch('api/trend')).status
  } catch {
    return 0
  }
}

/** Asks once, and again whenever `stamp` changes. */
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

/** Resolves with the answer; rejects with what the program says. */
export async function post<T>(path: string, body: unknown): Promise<T> {
  const response = await fetch(path, { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) })
  const answer = (await response.json()) as T & { readonly message?: string }
  if (!response.ok) throw new Error(answer.message ?? response.statusText)
  return answer
}

/** The text, once nothing was typed for a moment. */
export function useDebounced(text: string, ms = 200): string {
  const [settled, settle] = useState(text)
  useEffect(() => {
    const timer = setTimeout(() => settle(text), ms)
    return () => clearTimeout(timer)
  }, [text])
  return settled
}
