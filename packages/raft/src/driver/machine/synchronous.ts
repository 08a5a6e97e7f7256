/** Refuses the methods of a state machine that return a promise. Only `query` may. */
import { MosaikError } from '@mosaik/core'

const ADVICE = 'only query() may be async, so make it synchronous'

/** Throws `ERR_INVALID_OPTION` if one of these methods is declared `async`. */
export function checkSynchronous(machine: object, methods: readonly string[]): void {
  const name = methods.find((each) => Object.prototype.toString.call(Reflect.get(machine, each)).startsWith('[object Async'))
  if (name !== undefined) throw new MosaikError('ERR_INVALID_OPTION', `machine.${name}() is async and returns a promise; ${ADVICE}`)
}

/** Returns the result of the method `name`. Throws `ERR_INVALID_OPTION` if it is a promise. */
export function synchronous<T>(name: string, result: T): T {
  if (abandonIfPromise(result)) throw new MosaikError('ERR_INVALID_OPTION', `${name}() has returned a promise; ${ADVICE}`)
  return result
}

/** Whether `value` is a promise. Its rejection then cannot end the process. */
export function abandonIfPromise(value: unknown): boolean {
  if (!isPromise(value)) return false
  Promise.resolve(value).catch(() => {})
  return true
}

export function isPromise(value: unknown): value is PromiseLike<unknown> {
  return typeof (value as Partial<PromiseLike<unknown>> | null | undefined)?.then === 'function'
}
