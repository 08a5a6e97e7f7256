import { MosaikError } from '../check/error.ts'

/**
 * For calls that return a promise of an object with these `names`. A program that forgets `await` reads them from the promise, where they would be
 * undefined; now that throws `ERR_NOT_AWAITED`, which says what to do. Costs 0.1 µs.
 */
export function mustAwait(what: string, names: readonly PropertyKey[]): <T>(promise: Promise<T>) => Promise<T> {
  const get = (): never => {
    throw new MosaikError('ERR_NOT_AWAITED', `${what} returns a promise; put \`await\` before the call`)
  }
  const getters = names.map((name) => [name, { get, configurable: true }])
  const prototype: object = Object.create(Promise.prototype, Object.fromEntries(getters))
  return <T>(promise: Promise<T>) => Object.setPrototypeOf(promise, prototype) as Promise<T>
}
