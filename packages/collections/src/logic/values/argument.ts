import type { CanonicalValue } from '@mosaik/core'
import type { Element, ReportMisfit } from './element.ts'
import { invalidDatum } from '../invalid.ts'
import { REFUSALS } from '../refusals.ts'

/**
 * Converts one argument of a write method: `accept` from the caller's value to the data that is sent, and `receive`
 * back. Both throw `ERR_INVALID_DATUM`.
 */
export interface Argument<T> {
  readonly name: string
  /**
   * `args` holds all of the caller's arguments. `command` holds the method's name and the arguments accepted so far.
   */
  accept(value: unknown, args?: readonly unknown[], command?: readonly CanonicalValue[]): CanonicalValue
  receive(data: CanonicalValue): T
  /** Applies `Element.inspect` to each value in the argument. */
  readonly inspect: ((value: T, report: ReportMisfit) => void) | undefined
  /** Applies `Element.copy` to each value in the argument. */
  copy(value: T): T
}

export function one<T>(name: string, element: Element<T>): Argument<T> {
  const { accept, receive, inspect, copy } = element
  return { name, accept, receive, inspect, copy }
}

/** An argument that may be undefined. It is sent as a list of zero or one value. */
export function optionalOne<T>(name: string, element: Element<T>): Argument<T | undefined> {
  const { inspect } = element
  return {
    name,
    accept: (value) => (value === undefined ? [] : [element.accept(value)]),
    receive: (data) => {
      const [value] = asArray(data, name, 0, 1)
      return value === undefined ? undefined : element.receive(value)
    },
    inspect: inspect && ((value, report) => value !== undefined && inspect(value, report)),
    copy: (value) => (value === undefined ? undefined : element.copy(value)),
  }
}

export function many<T>(name: string, element: Element<T>): Argument<readonly T[]> {
  const { inspect } = element
  return {
    name,
    accept: (values) => Array.from(values as Iterable<unknown>, (value) => element.accept(value)),
    receive: (data) => asArray(data, name).map((value) => element.receive(value)),
    inspect: inspect && ((values, report) => values.forEach((value) => inspect(value, report))),
    copy: (values) => values.map((value) => element.copy(value)),
  }
}

/** An argument that is a list of tuples, each with one value per element type. */
export function tuples<T extends readonly unknown[]>(
  name: string,
  ...elements: { readonly [I in keyof T]: Element<T[I]> }
): Argument<readonly T[]> {
  const { length } = elements
  return {
    name,
    accept: (entries) =>
      Array.from(entries as Iterable<unknown>, (entry) => {
        if (!Array.isArray(entry) || entry.length !== length) throw invalidDatum(`each of the ${name} must be an array of ${length}`, entry)
        return elements.map((element, i) => element.accept(entry[i]))
      }),
    receive: (data) =>
      asArray(data, name).map((entry) => {
        const values = asArray(entry, name, length, length)
        return elements.map((element, i) => element.receive(values[i] as CanonicalValue)) as unknown as T
      }),
    inspect: elements.some(({ inspect }) => inspect !== undefined)
      ? (entries, report) => entries.forEach((entry) => elements.forEach(({ inspect }, i) => inspect?.(entry[i], report)))
      : undefined,
    copy: (entries) => entries.map((entry) => elements.map((element, i) => element.copy(entry[i])) as unknown as T),
  }
}

/** An argument that must be a safe integer. Its range is not checked. */
export function integerArgument(name: string): Argument<number> {
  const check = (value: unknown): number => {
    if (Number.isSafeInteger(value)) return value as number
    throw invalidDatum(`${name} must be an integer`, value, REFUSALS.integer(name))
  }
  return { name, accept: check, receive: check, inspect: undefined, copy: (value) => value }
}

export function asArray(data: CanonicalValue, name: string, min = 0, max: number = Number.POSITIVE_INFINITY): readonly CanonicalValue[] {
  if (Array.isArray(data) && data.length >= min && data.length <= max) return data as readonly CanonicalValue[]
  throw invalidDatum(REFUSALS.list(name, max === min ? min : undefined), data)
}
