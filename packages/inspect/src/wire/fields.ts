import { type CanonicalValue, isPeerId, isUniqueId, type PeerId, type UniqueId } from '@mosaik/core'
import { singleLine } from '@mosaik/core/internal'

/**
 * Reads the fields of a record tolerantly, since another version of Mosaik may have written it. Unknown fields are
 * ignored. A field that is missing or has the wrong type reads as undefined, or as the method's default.
 */
export class ReportFields {
  readonly #record: Readonly<Record<string, unknown>>

  constructor(value: unknown) {
    const isRecord = typeof value === 'object' && value !== null && !Array.isArray(value) && !(value instanceof Uint8Array)
    this.#record = isRecord ? (value as Record<string, unknown>) : {}
  }

  has(name: string): boolean {
    return this.#record[name] !== undefined
  }

  /** Reads a string as one line of at most `max` characters, without control characters. */
  text(name: string, max: number): string | undefined {
    const value = this.#record[name]
    return typeof value === 'string' ? singleLine(value.slice(0, max)).toWellFormed() : undefined
  }

  number(name: string): number | undefined {
    const value = this.#record[name]
    return typeof value === 'number' && Number.isFinite(value) ? value : undefined
  }

  /** Reads a non-negative number. Any other value reads as 0. */
  amount(name: string): number {
    return Math.max(0, this.number(name) ?? 0)
  }

  flag(name: string): boolean {
    return this.#record[name] === true
  }

  oneOf<const T extends string>(name: string, allowed: readonly T[]): T | undefined {
    return allowed.find((one) => one === this.#record[name])
  }

  peer(name: string): PeerId | undefined {
    const value = this.#record[name]
    return isPeerId(value) ? value : undefined
  }

  id(name: string): UniqueId | undefined {
    const value = this.#record[name]
    return isUniqueId(value) ? value : undefined
  }

  record(name: string): ReportFields {
    return new ReportFields(this.#record[name])
  }

  /** Reads up to `max` items of a list, skipping those for which `read` returns undefined. */
  list<T>(name: string, max: number, read: (item: ReportFields, value: unknown) => T | undefined): readonly T[] {
    const value = this.#record[name]
    const items: readonly unknown[] = Array.isArray(value) ? value.slice(0, max) : []
    return items.flatMap((item) => read(new ReportFields(item), item) ?? [])
  }

  /** Reads up to `max` string and number fields of a nested record. */
  scalars(name: string, max: number): Readonly<Record<string, string | number>> {
    const { ...value } = new ReportFields(this.#record[name]).#record
    const scalar = Object.entries(value).filter((entry): entry is [string, string | number] =>
      ['string', 'number'].includes(typeof entry[1]),
    )
    return Object.fromEntries(scalar.slice(0, max))
  }
}

/** Removes undefined fields recursively, for the canonical encoder. */
export function withoutUndefined(value: unknown): CanonicalValue {
  if (Array.isArray(value)) return value.map(withoutUndefined)
  if (typeof value !== 'object' || value === null || value instanceof Uint8Array) return value as CanonicalValue
  const fields = Object.entries(value).filter(([, field]) => field !== undefined)
  return Object.fromEntries(fields.map(([name, field]) => [name, withoutUndefined(field)]))
}
