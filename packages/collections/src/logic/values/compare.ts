import type { CanonicalValue } from '@mosaik/core'
import { canonicalBounded } from '@mosaik/core/internal'

// Helpers that compare a collection's stored data with another value, field by field. The other value is either the
// result of parsing that data with a schema, or a value that a caller has read and passes back.

type Fields = Record<string, unknown>

/** Recognizes Dates, Maps and Sets by their `toString` tag, since `instanceof` fails for objects from another realm. */
const KINDS: Readonly<Record<string, string>> = { '[object Date]': 'date', '[object Map]': 'map', '[object Set]': 'set' }

/**
 * Returns a value's type, such as `array`, `bytes` or `date`. Class instances count as `object`, because only their
 * fields are stored.
 */
export function kindOf(value: unknown): string {
  if (typeof value !== 'object') return typeof value
  if (value === null) return 'null'
  if (Array.isArray(value)) return 'array'
  if (ArrayBuffer.isView(value)) return 'bytes'
  return KINDS[Object.prototype.toString.call(value)] ?? 'object'
}

/**
 * Adds a schema's defaults and type conversions to stored `data`, and returns the result. Returns `data` itself if
 * nothing changes.
 *
 * `output` is the result of parsing `data` with the schema. It cannot simply be used as it is, because the schema's
 * transforms would then be applied twice. For example, a schema that doubles numbers has already doubled them when they
 * were stored.
 *
 * So a field is taken from `output` in only two cases, and otherwise keeps its stored value:
 * - `data` lacks the field (a default).
 * - `data` has the field with a different type (a conversion).
 */
export function completed(data: unknown, output: unknown): unknown {
  if (output === undefined) return data
  const kind = kindOf(data)
  if (kind !== kindOf(output)) return output
  if (kind === 'object') {
    const changed: [name: string, part: unknown][] = []
    for (const [name, made] of Object.entries(output as Fields)) {
      const held = fieldOf(data, name)
      const part = completed(held, made)
      if (!Object.is(part, held)) changed.push([name, part])
    }
    return changed.length === 0 ? data : { ...(data as Fields), ...Object.fromEntries(changed) }
  }
  if (kind === 'array') {
    const items = data as readonly unknown[]
    if (items.length !== (output as readonly unknown[]).length) return data
    const result = items.map((item, i) => completed(item, (output as readonly unknown[])[i]))
    return result.every((item, i) => Object.is(item, items[i])) ? data : result
  }
  if (kind === 'map') {
    const map = data as ReadonlyMap<unknown, unknown>
    const result = Array.from(map, ([key, item]) => [key, completed(item, (output as typeof map).get(key))] as const)
    return result.every(([key, item]) => Object.is(item, map.get(key))) ? data : new Map(result)
  }
  return data
}

/**
 * Undoes the type conversions that a schema made when it turned `input` into `output`. Wherever a field has a different
 * type in the two, the result takes the value from `input`. For example, a string that the schema converted to a `Date`
 * becomes that string again. Defaults that the schema added are kept, and fields that it removed stay removed.
 */
export function unconverted(output: unknown, input: unknown): unknown {
  if (input === undefined) return output
  const kind = kindOf(output)
  if (kind !== kindOf(input)) return input
  if (kind === 'array') return (output as readonly unknown[]).map((item, i) => unconverted(item, (input as readonly unknown[])[i]))
  if (kind !== 'object') return output
  return Object.fromEntries(Object.entries(output as Fields).map(([name, part]) => [name, unconverted(part, fieldOf(input, name))]))
}

/**
 * Whether the caller's value `given` is a copy of the value `read`. It may be an exact copy, or one that was converted
 * to JSON and back. For example, a Date in `read` matches its ISO string in `given`.
 *
 * A Map or Set matches only an equal Map or Set, because JSON would lose its content.
 */
export function isCopyOf(read: unknown, given: unknown): boolean {
  const kind = kindOf(read)
  if (kind !== kindOf(given)) {
    if (kind === 'date') return (read as Date).toJSON() === given
    if (kind !== 'bytes' || kindOf(given) !== 'object') return false
    return isCopyOf(Buffer.isBuffer(read) ? read.toJSON() : { ...(read as object) }, given)
  }
  if (kind === 'array') {
    const [items, others] = [read as readonly unknown[], given as readonly unknown[]]
    return items.length === others.length && items.every((item, i) => isCopyOf(item, others[i]))
  }
  if (kind !== 'object') return isSameData(read, given)
  const isSame = (name: string): boolean => isCopyOf(fieldOf(read, name), fieldOf(given, name))
  return (
    Object.keys(read as Fields).every(isSame) &&
    Object.keys(given as Fields).every((name) => Object.hasOwn(read as Fields, name) || isSame(name))
  )
}

/** Whether two values have the same canonical encoding. False if one of them cannot be stored. */
export function isSameData(a: unknown, b: unknown): boolean {
  if (typeof a !== 'object' || a === null) return a === b || Object.is(a, b)
  try {
    return Buffer.compare(canonicalBounded(a as CanonicalValue), canonicalBounded(b as CanonicalValue)) === 0
  } catch {
    return false
  }
}

/** Whether `test` holds for any typed array in `value`, which must not be cyclic. */
export function hasBytes(value: unknown, test: (bytes: unknown) => boolean = () => true): boolean {
  if (typeof value !== 'object' || value === null) return false
  return ArrayBuffer.isView(value) ? test(value) : partsOf(value).some((part) => hasBytes(part, test))
}

/**
 * Whether decoded data contains a Date or a byte array. These values change their type in a round trip through JSON; a
 * Date, for example, becomes a string.
 *
 * That matters if an application reads such data, converts it to JSON and back, and passes it to the collection again.
 * The collection's schema may then reject the data, although `isCopyOf` still treats it as equal to the original.
 */
export function hasDatesOrBytes(data: unknown): boolean {
  if (typeof data !== 'object' || data === null) return false
  return ArrayBuffer.isView(data) || kindOf(data) === 'date' || partsOf(data).some(hasDatesOrBytes)
}

function partsOf(value: object): unknown[] {
  return Symbol.iterator in value ? [...(value as Iterable<unknown>)] : Object.values(value)
}

function fieldOf(object: unknown, name: string): unknown {
  return Object.hasOwn(object as Fields, name) ? (object as Fields)[name] : undefined
}
