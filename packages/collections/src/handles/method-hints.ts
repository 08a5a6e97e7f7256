/** Matches the names of write methods, both of Mosaik's collections and of JavaScript's own. */
const WRITES = /^(?:add|clear|compareExchange|delete|extend|insert|pop|push|put|remove|set|shift|swap|truncate|unshift|update|write)/

/**
 * Calls `report` when a program looks up a write method that a handle does not have. Node runs TypeScript without
 * checking types, and "is not a function" does not say what to do. The handle still lacks the method, so programs that
 * test for it continue to work.
 */
export function watchMissingWrites<Handle>(prototype: object, report: (handle: Handle, method: string) => void): void {
  const get = (target: object, key: string | symbol, handle: Handle): unknown => {
    if (typeof key === 'string' && WRITES.test(key)) report(handle, key)
    return Reflect.get(target, key, handle)
  }
  Object.setPrototypeOf(prototype, new Proxy({}, { get }))
}

/**
 * Returns advice for a program that has called a write method that does not exist. To list the valid ones, it assumes
 * that every method declared directly on a writer's class is a write method.
 */
export function missingWriteHint(handle: object, isWriter: boolean): string {
  if (!isWriter) return 'a reader cannot write, so open the collection with collections.writer()'
  const writes = Object.getOwnPropertyNames(Object.getPrototypeOf(handle)).filter((name) => name !== 'constructor')
  return `its write methods are ${writes.join(', ')}`
}
