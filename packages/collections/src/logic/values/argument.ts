import type { CanonicalValue } from '@mosaik/core'
import { isBytes, type Layout } from '@mosaik/core/internal'
import type { Element, ReportMisfit } from './element.ts'
import { invalidDatum } from '../invalid.ts'
import { REFUSALS } from '../refusals.ts'
import { WriteSize } from './write-size.ts'

/**
 * Converts one argument of a write method. `accept` turns the caller's value into the data that is sent, and `receive`
 * turns that data back into a value. Both throw `ERR_INVALID_DATUM`.
 */
export interface Argument<T> {
  readonly name: string
  /** The parts of its data that `receive` takes without their having been decoded. */
  readonly layout?: Layout
  /**
   * Validates the caller's value and converts it to the data to send. `args` holds all of the caller's arguments;
   * `command` holds the method's name and the arguments converted so far.
   */
  accept(value: unknown, args?: readonly unknown[], command?: readonly CanonicalValue[]): CanonicalValue
  receive(data: CanonicalValue): T
  /**
   * A function that checks each value in the argument against the collection's schema, and calls `report` for those
   * that do not fit. Undefined if the collection has no schema.
   */
  readonly inspect: ((value: T, report: ReportMisfit) => void) | undefined
  /** Returns a copy of the argument that is safe to hand to readers. */
  copy(value: T): T
}

export function one<T>(name: string, element: Element<T>): Argument<T> {
  const { layout, accept, receive, inspect, copy } = element
  return { name, layout, accept, receive, inspect, copy }
}

/** An argument that may be undefined. It is sent as a list of zero or one value. */
export function optionalOne<T>(name: string, element: Element<T>): Argument<T | undefined> {
  const { inspect } = element
  return {
    name,
    layout: () => element.layout,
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
    accept: (values) => {
      const size = new WriteSize()
      return Array.from(values as Iterable<unknown>, (value) => counted(element.accept(value), size))
    },
    receive: (data) => asArray(data, name).map((value) => element.receive(value)),
    inspect: inspect && ((values, report) => values.forEach((value) => inspect(value, report))),
    copy: (values) => values.map((value) => element.copy(value)),
  }
}

/**
 * Describes an argument that is a list of tuples, such as `[key, value]` pairs. `elements` gives the type of each
 * position.
 */
export function tuples<T extends readonly unknown[]>(
  name: string,
  ...elements: { readonly [I in keyof T]: Element<T[I]> }
): Argument<readonly T[]> {
  const { length } = elements
  const ofEntry: Layout = (index) => elements[index]?.layout
  return {
    name,
    layout: () => ofEntry,
    accept: (entries) => {
      const size = new WriteSize()
      return Array.from(entries as Iterable<unknown>, (entry) => {
        if (!Array.isArray(entry) || entry.length !== length)
          throw invalidDatum(`each item of the argument '${name}' must be an array of ${length} values`, entry)
        return elements.map((element, i) => counted(element.accept(entry[i]), size))
      })
    },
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

/** Counts the bytes that a codec has produced for one value of a list. Other data is encoded later, with the whole command. */
function counted(data: CanonicalValue, size: WriteSize): CanonicalValue {
  if (isBytes(data)) size.add(data.length)
  return data
}

/** An argument that must be a safe integer. Its range is not checked. */
export function integerArgument(name: string): Argument<number> {
  const check = (value: unknown): number => {
    if (Number.isSafeInteger(value)) return value as number
    throw invalidDatum(`${name} must be an integer`, value, REFUSALS.integer(name))
  }
  return { name, accept: check, receive: check, inspect: undefined, copy: (value) => value }
}

/** An argument of plain data that is sent as it is. It is refused unless it `fits`; `what` describes the data that does. */
export function checkedArgument<T extends CanonicalValue>(name: string, what: string, fits: (data: unknown) => boolean): Argument<T> {
  const check = (data: unknown): T => {
    if (fits(data)) return data as T
    throw invalidDatum(`${name} must be ${what}`, data)
  }
  return { name, accept: check, receive: check, inspect: undefined, copy: (value) => value }
}

/** An argument that must be a safe integer of at least 0. */
export function countArgument(name: string): Argument<number> {
  return checkedArgument(name, 'an integer of at least 0', (data) => Number.isSafeInteger(data) && (data as number) >= 0)
}

/** An argument that must be text of 1 to `max` characters. */
export function textArgument(name: string, max: number): Argument<string> {
  return checkedArgument(name, `text of 1 to ${max} characters`, (data) => typeof data === 'string' && data !== '' && data.length <= max)
}

export function flagArgument(name: string): Argument<boolean> {
  return checkedArgument(name, 'true or false', (data) => typeof data === 'boolean')
}

/** Lets an argument of plain data be null. */
export function nullable<T>(argument: Argument<T>): Argument<T | null> {
  return {
    name: argument.name,
    accept: (value) => (value === null ? null : argument.accept(value)),
    receive: (data) => (data === null ? null : argument.receive(data)),
    inspect: undefined,
    copy: (value) => value,
  }
}

export function asArray(data: CanonicalValue, name: string, min = 0, max: number = Number.POSITIVE_INFINITY): readonly CanonicalValue[] {
  if (Array.isArray(data) && data.length >= min && data.length <= max) return data as readonly CanonicalValue[]
  throw invalidDatum(REFUSALS.list(name, max === min ? min : undefined), data)
}
