/** Matches the names of write methods, both of Mosaik's collections and of JavaScript's own. */
const WRITES = /^(?:add|clear|compareExchange|delete|extend|insert|pop|push|put|remove|set|shift|swap|truncate|unshift|update|write)/

/**
 * Detects attempts to use a write method that a handle does not have, and calls `report` so that advice can be given.
 * Node runs TypeScript without checking types, and its error "is not a function" does not say what to do. The method
 * stays undefined, so programs can still test whether it exists.
 */
export function watchMissingWrites<Handle>(prototype: object, report: (handle: Handle, method: string) => void): void {
  const get = (target: object, key: string | symbol, handle: Handle): unknown => {
    if (typeof key === 'string' && WRITES.test(key)) report(handle, key)
    return Reflect.get(target, key, handle)
  }
  Object.setPrototypeOf(prototype, new Proxy({}, { get }))
}

/**
 * Returns advice for a program that has called a nonexistent write method. The advice can list the valid write methods:
 * these are taken to be all methods declared directly on the writer's class.
 */
export function missingWriteHint(handle: object, isWriter: boolean): string {
  if (!isWriter) return 'a reader cannot write, so open the collection with collections.writer()'
  const writes = Object.getOwnPropertyNames(Object.getPrototypeOf(handle)).filter((name) => name !== 'constructor')
  return `its write methods are ${writes.join(', ')}`
}
