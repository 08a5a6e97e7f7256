import { MosaikError } from '../check/error.ts'

/**
 * Returns a wrapper for promises that detects a forgotten `await`. `names` are the properties of the resolved object:
 * reading one of them from the promise throws `ERR_NOT_AWAITED` instead of returning undefined. `what` names the call
 * in that error. Wrapping a promise costs 0.1 µs.
 *
 * Internal: shared by Mosaik's packages; programs should not need it.
 *
 * @category Internal
 */
export function mustAwait(what: string, names: readonly PropertyKey[]): <T>(promise: Promise<T>) => Promise<T> {
  const get = (): never => {
    throw new MosaikError('ERR_NOT_AWAITED', `${what} returns a promise; put \`await\` before the call`)
  }
  const getters = names.map((name) => [name, { get, configurable: true }])
  const prototype: object = Object.create(Promise.prototype, Object.fromEntries(getters))
  return <T>(promise: Promise<T>) => Object.setPrototypeOf(promise, prototype) as Promise<T>
}
