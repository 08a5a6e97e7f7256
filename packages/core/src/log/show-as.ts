import { inspect } from 'node:util'

/** What `console.log` shows of the objects of a class: values for people in place of what they are made of. Once, after the class. */
export function showAs<T extends object>({ prototype }: { readonly prototype: T }, shown: (object: T) => unknown): void {
  Object.defineProperty(prototype, inspect.custom, {
    configurable: true,
    value(this: T) {
      return shown(this)
    },
  })
}
