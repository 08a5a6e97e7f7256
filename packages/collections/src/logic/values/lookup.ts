import type { CanonicalValue } from '@mosaik/core'
import { keyText, tryKeyText } from '../keys/key-text.ts'
import { type Argument, one, optionalOne } from './argument.ts'
import type { Element } from './element.ts'

// Converters for write arguments that refer to existing keys or values. Before sending a command, the writer translates
// such an argument into the form in which it is stored, and the members compare that data exactly. The write therefore
// stays atomic, and members need not have the writer's schema or software version.

/** Returns the current keys of a replica. */
type Keys = () => { has(text: string): boolean }

/**
 * Returns the converter that turns a key argument into its stored form, for a write that may add the key. If the
 * collection already contains the key, the converter leaves it unchanged, even if the schema would reject it or add a
 * default.
 */
export function keyToPut<K>(element: Element<K>, keys: Keys): Element<K> {
  const { schema } = element
  if (schema === undefined) return element
  const standsForItself = (key: unknown): boolean => {
    if (!isStored(key, keys)) return false
    const output = schema.parse(key)
    return output === key || output === undefined || schema.isSettled(output)
  }
  return { ...element, accept: (key) => (standsForItself(key) ? (key as CanonicalValue) : element.accept(key)) }
}

/**
 * Returns the converter that turns a key argument into its stored form, for a write that changes or removes an entry.
 * The write then finds the same entry as `get` would for that key.
 */
export function keyToFind<K>(element: Element<K>, keys: Keys): Element<K> {
  if (element.schema === undefined) return element
  const { accept } = comparand(element)
  return { ...element, accept: (key) => (isStored(key, keys) ? (key as CanonicalValue) : accept(key)) }
}

/**
 * Returns the converter for a key or priority that is only compared and never stored. The converter also accepts values
 * that the schema rejects. The collection may already hold such a value, and the caller may have read it from there.
 */
export function comparand<T>(element: Element<T>): Element<T> {
  const { schema } = element
  if (schema === undefined) return element
  return {
    ...element,
    accept: (value) => (schema.hasRejectedStored && schema.parse(value) === undefined ? (value as CanonicalValue) : element.accept(value)),
  }
}

/**
 * Returns the converter for the key argument of `compareExchange`. If the caller expects the key to be absent, the
 * write may insert it. In that case, a key that is not stored yet must pass the schema.
 */
export function keyToExchange<K>(element: Element<K>, keys: Keys): Argument<K> {
  const found = one('key', keyToFind(element, keys))
  if (element.schema === undefined) return found
  return { ...found, accept: (key, args) => (args?.[1] === undefined && !isStored(key, keys) ? element.accept(key) : found.accept(key)) }
}

/**
 * Returns the converter for the `expected` argument of a compare-and-exchange. The callback `current` must return the
 * value that this replica holds now. In a collection with keys, `current` can call its argument `text` to get the
 * encoded key that is being written.
 */
export function expectedValue<T>(element: Element<T>, current: (text: () => string) => T | undefined): Argument<T> {
  const { schema } = element
  const argument = one('expected', element)
  if (schema === undefined) return argument
  return {
    ...argument,
    accept: (value, _, command = []) => {
      if (value === undefined) return element.accept(value)
      return schema.expected(
        value,
        current(() => keyText(command[1] as CanonicalValue)),
      ) as CanonicalValue
    },
  }
}

/** Like `expectedValue`, but undefined means that no value is expected. */
export function expectedOrNone<T>(element: Element<T>, current: (text: () => string) => T | undefined): Argument<T | undefined> {
  const { accept } = expectedValue(element, current)
  return {
    ...optionalOne('expected', element),
    accept: (value, args, command) => (value === undefined ? [] : [accept(value, args, command)]),
  }
}

function isStored(key: unknown, keys: Keys): boolean {
  const text = tryKeyText(key)
  return text !== undefined && keys().has(text)
}
