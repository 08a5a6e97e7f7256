import { AsyncResource } from 'node:async_hooks'

/** Returns a function that runs `callback` in the async context of this call, wherever it is called from. */
export function bindContext<A extends unknown[], R>(callback: (...args: A) => R): (...args: A) => R {
  // `AsyncResource.bind` does the same, but is many times slower to set up.
  const context = new AsyncResource('mosaik')
  return (...args) => context.runInAsyncScope(callback, undefined, ...args)
}

const NO_CONTEXT = new AsyncResource('mosaik')

/** Runs `task` outside the caller's async context. Timers, sockets and promises that it creates do not inherit that context. */
export function withoutContext<A extends unknown[], R>(task: (...args: A) => R, ...args: A): R {
  return NO_CONTEXT.runInAsyncScope(task, undefined, ...args)
}
