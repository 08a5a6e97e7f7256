/** Matches the names of write methods, both of Mosaik's collections and of JavaScript's own. */
const WRITES =
  /^(?:acquire|add|append|clear|compareExchange|consume|delete|expire|extend|increment|insert|pop|push|put|remove|seek|set|shift|swap|transaction|truncate|tryAcquire|unshift|update|write)/
/** The members of a writer's class that programs do not call. */
const NOT_WRITES = [
  'writable',
  'constructor',
  'drain',
  'needsLease',
  'restoreItems',
  'beforeWrite',
  'submit',
  'takeLimits',
  'storeAccess',
  'windDown',
]

/**
 * Calls `report` when a program accesses a write method that the collection handle does not have, such as `insert` on a
 * reader. The callback can then give advice. Node runs TypeScript without checking types, so the program would
 * otherwise get only the error "is not a function".
 *
 * The missing method still reads as undefined, so programs can test whether it exists.
 */
export function watchMissingWrites<Handle>(prototype: object, report: (handle: Handle, method: string) => void): void {
  const get = (target: object, key: string | symbol, handle: Handle): unknown => {
    if (typeof key === 'string' && WRITES.test(key)) report(handle, key)
    return Reflect.get(target, key, handle)
  }
  Object.setPrototypeOf(prototype, new Proxy({}, { get }))
}

/**
 * Returns advice for a program that has called a nonexistent write method. For a read-only handle, the advice is to
 * open a writer. For a writer, the advice lists the valid write methods. The list assumes that every method declared
 * directly on the writer's class is a write method.
 */
export function missingWriteHint(handle: object, isWriter: boolean): string {
  if (!isWriter) return 'a reader cannot write, so open the collection with collections.writer()'
  const writes = Object.getOwnPropertyNames(Object.getPrototypeOf(handle)).filter((name) => !NOT_WRITES.includes(name))
  return `its write methods are ${writes.join(', ')}`
}
