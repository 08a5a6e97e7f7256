/** As `inspect.custom` of `node:util`. */
const SHOWN = Symbol.for('nodejs.util.inspect.custom')

/**
 * An array whose elements are put into it when it is first looked into: `fill` must do the same whenever that is. Its methods run on the
 * array within, as fast as ever. It belongs to whoever gets it, and may be changed.
 */
export function lazyArray<T>(fill: (array: T[]) => void): T[] {
  const array: T[] = []
  // `console.log` looks past a proxy, at an array that may be empty yet.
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
