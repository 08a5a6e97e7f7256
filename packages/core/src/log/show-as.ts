import { inspect } from 'node:util'

/**
 * Makes `console.log` print `shown(object)` for instances of a class instead of their internal fields. Call it once,
 * after the class declaration.
 *
 * Internal: shared by Mosaik's packages; programs should not need it.
 *
 * @category Internal
 */
export function showAs<T extends object>({ prototype }: { readonly prototype: T }, shown: (object: T) => unknown): void {
  Object.defineProperty(prototype, inspect.custom, {
    configurable: true,
    value(this: T) {
      return shown(this)
    },
  })
}
