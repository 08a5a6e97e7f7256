import { canonical, type CanonicalValue, MosaikError } from '@mosaik/core'
import { check, compareBytes } from '@mosaik/core/internal'
import type { Criteria } from '../types.ts'
import type { CheckedCriteria } from './criteria.ts'

/** The measurement registers of a platform, each with its possible lengths in bytes. */
export type RegisterSizes<M> = Readonly<Record<keyof M, readonly number[]>>

const MAX_ITEMS = 256
const MAX_ROOTS = 16

/**
 * Throws `ERR_INVALID_OPTION` unless `options` is an object whose keys are all in `known`. Ignoring a misspelled policy
 * option would be unsafe: the policy would admit guests that the option was meant to exclude.
 */
export function checkNames(name: string, options: object | undefined, known: readonly string[]): void {
  if (options === undefined) throw new MosaikError('ERR_INVALID_OPTION', `${name} is missing; it takes ${known.join(', ')}`)
  const unknown = Object.keys(check.options(name, options)).find((one) => !known.includes(one))
  if (unknown === undefined) return
  throw new MosaikError('ERR_INVALID_OPTION', `${name} has no option ${JSON.stringify(unknown)}; it takes ${known.join(', ')}`)
}

/** Validates a list of strings whose order does not matter. */
export function checkTexts(name: string, texts: readonly string[] | undefined, allowed?: readonly string[]): ReadonlySet<string> {
  const text = (itemName: string, value: string): string =>
    allowed === undefined ? check.text(itemName, value) : check.oneOf<string>(itemName, value, allowed)
  return new Set(check.list(name, texts, text, { max: MAX_ITEMS }))
}

export function checkCriteria<M extends object>(name: string, criteria: Criteria<M>, registers: RegisterSizes<M>): CheckedCriteria {
  if (criteria === 'any') return undefined
  if (criteria === undefined) {
    throw new MosaikError(
      'ERR_INVALID_OPTION',
      `${name} is missing; pass the expected values of the measurement registers, or 'any' to accept every guest`,
    )
  }
  const item = (itemName: string, one: Partial<M>): Partial<M> => checkRegisters(itemName, one, registers)
  const checked = check.list(name, criteria, item, { min: 1, max: MAX_ITEMS })
  if (checked.every((one) => Object.keys(one).length > 0)) return checked as CheckedCriteria
  throw new MosaikError(
    'ERR_INVALID_OPTION',
    `${name} names no register; pass a measurement register and its expected value, or write 'any' to accept every guest`,
  )
}

/**
 * Validates expected register values, and returns them as lower-case hex. Throws `ERR_INVALID_OPTION` for an unknown
 * register or a wrong length.
 */
export function checkRegisters<M extends object>(name: string, expected: Partial<M>, registers: RegisterSizes<M>): Partial<M> {
  checkNames(name, expected, Object.keys(registers))
  const entries = Object.entries(expected) as [keyof M & string, unknown][]
  return Object.fromEntries(
    entries.map(([register, value]) => [register, checkHex(`${name}.${register}`, value, registers[register])]),
  ) as Partial<M>
}

/**
 * Validates a hex string, and returns it in lower case. `lengths` lists the allowed sizes in bytes; by default, any
 * size is allowed.
 */
export function checkHex(name: string, value: unknown, lengths?: readonly number[]): string {
  const isHex = typeof value === 'string' && value.length % 2 === 0 && /^[0-9a-f]+$/i.test(value)
  if (isHex && lengths?.includes(value.length / 2) !== false) return value.toLowerCase()
  const wanted = lengths === undefined ? '' : `${lengths.map((length) => 2 * length).join(' or ')} `
  throw new MosaikError('ERR_INVALID_OPTION', `${name} is ${JSON.stringify(value)}; it must be ${wanted}hex digits`, { value })
}

/**
 * Validates and copies a policy's root certificates. An empty result means that the vendor's built-in roots are used.
 */
export function checkRoots(name: string, roots: readonly Uint8Array[] | undefined): readonly Uint8Array[] {
  const rootOf = (itemName: string, root: unknown): Uint8Array => {
    if (root instanceof Uint8Array) return Uint8Array.from(root)
    throw new MosaikError('ERR_INVALID_OPTION', `${itemName} is not a Uint8Array; pass a certificate as DER`)
  }
  return roots === undefined ? [] : check.list(name, roots, rootOf, { min: 1, max: MAX_ROOTS })
}

/**
 * Converts a validated policy into a canonical value, so that equal policies give their validators the same `signature`
 * (identifier). The order of lists does not affect the result.
 */
export function policyValue(rules: object): CanonicalValue {
  const valueOf = (value: unknown): CanonicalValue => {
    if (value === undefined) return null
    return value instanceof Set || Array.isArray(value) ? unordered([...value] as CanonicalValue[]) : (value as CanonicalValue)
  }
  return Object.fromEntries(Object.entries(rules).map(([name, value]) => [name, valueOf(value)]))
}

/** Returns the canonical encodings of the items, sorted and without duplicates. */
export function unordered(items: readonly CanonicalValue[]): readonly Uint8Array[] {
  const sorted = items.map((value) => canonical(value)).toSorted(compareBytes)
  return sorted.filter((bytes, i) => i === 0 || compareBytes(bytes, sorted[i - 1] as Uint8Array) !== 0)
}
