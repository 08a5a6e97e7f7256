import { check, refuseSpellings } from '@mosaik/core/internal'
import type { Retention } from '../types/retention.ts'
import { type Argument, checkedArgument } from './values/argument.ts'

/** A complete `Retention`, in the form in which it travels with a write. The age is in ms. `Infinity` lifts a limit. */
export type RetentionLimits = readonly [entries: number, bytes: number, age: number]

/** The limits that a program has named. A limit that it omits is null, and stays as another program has set it. */
export type GivenRetention = readonly [entries: number | null, bytes: number | null, age: number | null]

/** Checks an option of the type `Retention`. Throws `ERR_INVALID_OPTION`. */
export function givenRetention(given: Retention | undefined, name: string = 'retention'): GivenRetention {
  const { entries, bytes, age } = check.options(name, given)
  refuseSpellings(name, given, ['entries', 'bytes', 'age'])
  return [
    entries === undefined || entries === Infinity ? (entries ?? null) : check.integer<number>(`${name}.entries`, entries, { min: 0 }),
    bytes === undefined || bytes === Infinity ? (bytes ?? null) : check.integer<number>(`${name}.bytes`, bytes, { min: 0 }),
    age === undefined ? null : Math.ceil(age === Infinity ? age : check.duration(`${name}.age`, age)),
  ]
}

/** Returns `current` with the limits that `given` names. */
export function mergedRetention(given: GivenRetention, current: RetentionLimits): RetentionLimits {
  return [given[0] ?? current[0], given[1] ?? current[1], given[2] ?? current[2]]
}

export function retentionArgument(): Argument<RetentionLimits> {
  return limitsArgument(isLimit)
}

export function givenRetentionArgument(): Argument<GivenRetention> {
  return limitsArgument((limit) => limit === null || isLimit(limit))
}

function limitsArgument<T extends GivenRetention>(fits: (limit: unknown) => boolean): Argument<T> {
  return checkedArgument<T>('retention', 'a list of three limits', (data) => Array.isArray(data) && data.length === 3 && data.every(fits))
}

function isLimit(limit: unknown): boolean {
  return typeof limit === 'number' && limit >= 0
}
