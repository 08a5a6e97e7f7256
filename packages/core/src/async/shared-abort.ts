/**
 * Abort listeners for signals that many waits may share. Node.js scans all listeners of a signal whenever one is added or removed,
 * so these share one event listener.
 */

interface Shared {
  readonly listeners: Set<() => void>
  readonly dispatch: () => void
}

const sharedOf = new WeakMap<AbortSignal, Shared>()

/** Calls `listener` once when `signal` aborts, unless it has aborted already. `listener` must not throw. */
export function watchAbort(signal: AbortSignal | undefined, listener: () => void): void {
  if (!signal || signal.aborted) return
  const { listeners } = sharedOf.get(signal) ?? share(signal)
  listeners.add(listener)
}

export function unwatchAbort(signal: AbortSignal | undefined, listener: () => void): void {
  if (!signal) return
  const shared = sharedOf.get(signal)
  if (shared?.listeners.delete(listener) !== true || shared.listeners.size > 0) return
  sharedOf.delete(signal)
  signal.removeEventListener('abort', shared.dispatch)
}

function share(signal: AbortSignal): Shared {
  const listeners = new Set<() => void>()
  const dispatch = (): void => {
    for (const listener of listeners) listener()
    sharedOf.delete(signal)
  }
  const shared = { listeners, dispatch }
  signal.addEventListener('abort', dispatch, { once: true })
  sharedOf.set(signal, shared)
  return shared
}
