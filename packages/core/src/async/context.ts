/**
 * User code never runs in a stranger's async context (the stores of `AsyncLocalStorage`). Whatever serves several callers
 * starts under `withoutContext`: timers, sockets, group members, leases and the loops of each layer. A callback therefore
 * runs in no context, unless `bindContext` gives it that of its registration.
 */
import { AsyncResource } from 'node:async_hooks'

/** Returns a function that runs `callback` in the async context of this call, wherever it is called from. */
export function bindContext<A extends unknown[], R>(callback: (...args: A) => R): (...args: A) => R {
  // `AsyncResource.bind` does the same, but is many times slower to set up.
  const context = new AsyncResource('mosaik')
  return (...args) => context.runInAsyncScope(callback, undefined, ...args)
}

const NO_CONTEXT = new AsyncResource('mosaik')
// A request may be the first to import this module, and Node has no public way to leave all stores at once. On a runtime
// without this field, the context of that import remains.
for (const key of Object.getOwnPropertySymbols(NO_CONTEXT)) if (key.description === 'context_frame') Reflect.set(NO_CONTEXT, key, undefined)

/** Runs `task` outside the caller's async context. Timers, sockets and promises that it creates do not inherit that context. */
export function withoutContext<A extends unknown[], R>(task: (...args: A) => R, ...args: A): R {
  return NO_CONTEXT.runInAsyncScope(task, undefined, ...args)
}
