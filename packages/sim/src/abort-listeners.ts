import { getEventListeners } from 'node:events'

/**
 * Plays a seed, and then removes the abort listeners that it has left. Node keeps some signals until they abort, which never
 * happens in a killed process. Their listeners would keep the whole world in memory, and slow each garbage collection.
 */
export async function withoutLeftListeners<T>(play: () => Promise<T>): Promise<T> {
  using _listeners = trackAbortListeners()
  return await play()
}

/** Notes the signals that get a listener from now on. Disposing the result removes their listeners. */
export function trackAbortListeners(): Disposable {
  const signals = new Set<AbortSignal>()
  const { addEventListener } = AbortSignal.prototype
  AbortSignal.prototype.addEventListener = function (this: AbortSignal, ...args: Parameters<EventTarget['addEventListener']>): void {
    signals.add(this)
    EventTarget.prototype.addEventListener.apply(this, args)
  }
  return {
    [Symbol.dispose]() {
      AbortSignal.prototype.addEventListener = addEventListener
      for (const signal of signals)
        for (const each of getEventListeners(signal, 'abort')) signal.removeEventListener('abort', each as () => void)
    },
  }
}
