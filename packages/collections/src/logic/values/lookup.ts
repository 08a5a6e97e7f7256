import type { CanonicalValue } from '@mosaik/core'
import { keyText, tryKeyText } from '../keys/key-text.ts'
import { type Argument, one, optionalOne } from './argument.ts'
import type { Element } from './element.ts'

// Converters for write arguments that refer to an existing key or value, such as the expected value of a
// compare-and-exchange.
//
// The stored form of a value may differ from what the caller passes, for example because a schema has added defaults.
// So the writing node converts such an argument to the stored form before it sends the command. Each member then only
// has to compare data exactly when it applies the command. The write stays atomic, and members need not have the
// writer's schema or software version.

/** Returns the current keys of a replica. */
type Keys = () => { has(text: string): boolean }

/**
 * Returns the converter that turns a key argument into its stored form, for a write that may add the key.
 *
 * A new key goes through the schema. A key that the collection already contains is left unchanged, even if the schema
 * would reject it or add a default value to it. The write then addresses the existing entry instead of failing or
 * creating a second one.
 */
export function keyToPut<K>(element: Element<K>, keys: Keys): Element<K> {
  const standsForItself = (key: unknown): boolean => {
    const { schema } = element.typing
    if (schema === undefined || !isStored(key, keys)) return false
    const output = schema.parse(key)
    return output === key || output === undefined || schema.isSettled(output)
  }
  return { ...element, accept: (key) => (standsForItself(key) ? (key as CanonicalValue) : element.accept(key)) }
}

/**
 * Returns the converter for the key argument of a write that changes or removes an existing entry. The write must find
 * the same entry as `get`, so the converter follows the same rule. If the collection holds the key exactly as given,
 * the key is used unchanged. Otherwise it goes through the schema.
 */
export function keyToFind<K>(element: Element<K>, keys: Keys): Element<K> {
  const { accept } = comparand(element)
  return {
    ...element,
    accept: (key) => (element.typing.schema !== undefined && isStored(key, keys) ? (key as CanonicalValue) : accept(key)),
  }
}

/**
 * Returns a lenient version of `element`, the converter from the caller's value to its stored form. The lenient version
 * can accept a value that the schema rejects.
 *
 * Use it for a key or priority that a write only compares and never stores, such as a bound of `removeRange`. The
 * collection may already hold values that the schema rejects. The caller must be able to read such a value and pass it
 * back.
 */
export function comparand<T>(element: Element<T>): Element<T> {
  const { typing } = element
  return {
    ...element,
    accept: (value) =>
      typing.schema?.hasRejectedStored === true && typing.schema.parse(value) === undefined
        ? (value as CanonicalValue)
        : element.accept(value),
  }
}

/**
 * Returns the converter that turns the key argument of `compareExchange` into its stored form.
 *
 * The key must pass the schema only if the write may insert it: when the caller passes no expected value, and the key
 * is not stored yet. Otherwise the key merely selects an existing entry, so it need not pass the schema.
 */
export function keyToExchange<K>(element: Element<K>, keys: Keys): Argument<K> {
  const found = one('key', keyToFind(element, keys))
  return { ...found, accept: (key, args) => (args?.[1] === undefined && !isStored(key, keys) ? element.accept(key) : found.accept(key)) }
}

/**
 * Returns the converter that turns the `expected` argument of a compare-and-exchange into its stored form.
 *
 * The callback `current` must return the value that the exchange would replace, as this replica holds it now. In a
 * collection with keys, the callback needs the key being written in order to look that value up. Calling `text()` gives
 * it that key, in encoded form.
 */
export function expectedValue<T>(element: Element<T>, current: (text: () => string) => T | undefined): Argument<T> {
  return {
    ...one('expected', element),
    accept: (value, _, command = []) => {
      const { schema } = element.typing
      if (value === undefined || schema === undefined) return element.accept(value)
      return schema.expected(
        value,
        current(() => keyText(command[1] as CanonicalValue)),
      ) as CanonicalValue
    },
  }
}

/**
 * Like `expectedValue`, but the caller may pass undefined. The compare-and-exchange then succeeds only if no value is
 * stored.
 */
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
