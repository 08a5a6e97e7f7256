/** The symbol `inspect.custom` of `node:util`. */
const SHOWN = Symbol.for('nodejs.util.inspect.custom')

/**
 * Returns an array that stays unfilled until it is first accessed, and only then calls `fill`. The first access may
 * come at any later time, so `fill` must not depend on state that changes. The caller owns the array and may modify it.
 *
 * The result is a proxy. Its array methods are bound to the real array behind it, so they bypass the proxy and run at
 * full speed.
 */
export function lazyArray<T>(fill: (array: T[]) => void): T[] {
  const array: T[] = []
  // Give the array a custom inspect method that fills it first. `console.log` bypasses the proxy, and would otherwise
  // show an empty array.
  Object.defineProperty(array, SHOWN, { configurable: true, value: () => filled().slice() })
  let isFilled = false
  const filled = (): T[] => {
    if (isFilled) return array
    isFilled = true
    fill(array)
    return array
  }
  return new Proxy(array, {
    get: (_, property) => {
      const found: unknown = Reflect.get(filled(), property)
      return typeof found === 'function' && !Object.hasOwn(array, property) && property !== 'constructor' ? found.bind(array) : found
    },
    has: (_, property) => Reflect.has(filled(), property),
    ownKeys: () => Reflect.ownKeys(filled()),
    getOwnPropertyDescriptor: (_, property) => Reflect.getOwnPropertyDescriptor(filled(), property),
    set: (_, property, value) => Reflect.set(filled(), property, value),
    defineProperty: (_, property, descriptor) => Reflect.defineProperty(filled(), property, descriptor),
    deleteProperty: (_, property) => Reflect.deleteProperty(filled(), property),
    preventExtensions: () => Reflect.preventExtensions(filled()),
  })
}
