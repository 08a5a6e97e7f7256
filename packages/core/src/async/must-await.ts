import { MosaikError } from '../check/error.ts'

/**
 * Helps to detect a forgotten `await`. Returns a function that wraps a promise, at a cost of 0.1 µs.
 *
 * `names` lists properties of the resolved value. Reading one on the promise itself throws `ERR_NOT_AWAITED` instead of
 * returning undefined. `what` names the call in that error.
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
