import type { CanonicalValue } from '@mosaik/core'
import { keyText, tryKeyText } from '../keys/key-text.ts'
import { type Argument, one, optionalOne } from './argument.ts'
import type { Element } from './element.ts'

// Types for arguments that refer to stored keys or values. The writer translates them into the stored data before it
// sends the command, and members compare that data exactly. A write therefore stays atomic, and members need neither
// the writer's schema nor its release.

/** Returns the current keys of a replica. */
type Keys = () => { has(text: string): boolean }

/**
 * Returns the type of a key that a write may add. A key that is already stored is used as it is, even if the schema
 * would reject it or add a default.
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

/** Returns the type of a key whose entry is changed or removed. It finds the same entry as `get`. */
export function keyToFind<K>(element: Element<K>, keys: Keys): Element<K> {
  if (element.schema === undefined) return element
  const { accept } = comparand(element)
  return { ...element, accept: (key) => (isStored(key, keys) ? (key as CanonicalValue) : accept(key)) }
}

/**
 * Returns the type of a key or priority that is only compared. It tolerates a value that the schema rejects, since the
 * caller may have read it from an entry that did not fit.
 */
export function comparand<T>(element: Element<T>): Element<T> {
  const { schema } = element
  if (schema === undefined) return element
  return {
    ...element,
    accept: (value) => (schema.hasRejectedStored && schema.parse(value) === undefined ? (value as CanonicalValue) : element.accept(value)),
  }
}

/** Returns the key argument of a `compareExchange`, which adds the key if the caller expects no value. */
export function keyToExchange<K>(element: Element<K>, keys: Keys): Argument<K> {
  const found = one('key', keyToFind(element, keys))
  if (element.schema === undefined) return found
  return { ...found, accept: (key, args) => (args?.[1] === undefined && !isStored(key, keys) ? element.accept(key) : found.accept(key)) }
}

/**
 * Returns the `expected` argument. `current` looks up this replica's value; in a collection with keys, it is given the
 * text of the command's key.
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
