import type { FileRecord } from '@mosaik/cli/files'
import { valueAt } from '../values.ts'
import { checkJson } from './exact-json.ts'
import { EXPIRES, expiryAt } from './lifetimes.ts'
import { LineError } from './line-error.ts'
import { type EntryShape, type Fields, findName, isFields, isWrapped, type LocatedEntry } from './shape.ts'

/**
 * Converts each JSON value of a file to a collection entry. The meaning of the fields is decided once for the whole
 * file, as for the columns of a table, so that all entries get the same shape. Throws a `LineError`.
 */
export function* fromRecords(records: readonly FileRecord[], shape: EntryShape): Generator<LocatedEntry> {
  for (const { text, line } of records) checkJson(text, line)
  if (shape.fields.includes('key')) return yield* keyed(records, shape)
  const isExport = records.every(({ value }) => isFields(value) && isWrapped(Object.keys(value), shape))
  for (const record of records) {
    const value = valueAt(record, record.value)
    yield { place: record, entry: isExport ? (value as Fields) : { value } }
  }
}

/**
 * Returns whether a file's only JSON value is a whole map, such as `{"new-ui": true}`, rather than a single entry. An
 * object counts as a single entry in two cases:
 * - It has a `key` field.
 * - It has a `value` field and at most one other field. That other field is probably a misspelt `key`.
 */
export function isWholeMap(value: unknown, { key }: EntryShape): boolean {
  if (!isFields(value) || key !== 'key') return false
  const names = Object.keys(value)
  return findName(names, key) === undefined && !(names.includes('value') && names.length <= 2)
}

/** Converts each field of an object to an entry. Throws a `LineError`. */
export function* fromWholeMap({ text, line: firstLine, value }: FileRecord): Generator<LocatedEntry> {
  for (const [key, line] of checkJson(text, firstLine)) {
    const place = { line, text: JSON.stringify(key) }
    yield { place, entry: { key, value: valueAt(place, (value as Fields)[key]) } }
  }
}

function* keyed(records: readonly FileRecord[], shape: EntryShape): Generator<LocatedEntry> {
  const names = new Set<string>()
  let bare: FileRecord | undefined
  let valueless: FileRecord | undefined
  for (const record of records) {
    const { rest } = split(record, shape)
    for (const name of rest) if (names.size < 2) names.add(name)
    if (!rest.includes('value')) valueless ??= record
    else if (rest.length === 1) bare ??= record
  }
  if (bare !== undefined && valueless !== undefined)
    throw new LineError(
      valueless,
      `the field "value" is missing here, but line ${bare.line} has that field; use the same fields in all entries`,
    )
  for (const record of records) {
    const { key, priority, expires, rest } = split(record, shape)
    const read = (name: string): unknown => valueAt(record, (record.value as Fields)[name])
    const [only] = rest
    if (only === undefined && names.size < 2) throw new LineError(record, 'the field "value" is missing')
    const value = names.size < 2 ? read(only as string) : Object.fromEntries(rest.map((name) => [name, read(name)]))
    const expiry = expires === undefined ? {} : expiryAt(record, (record.value as Fields)[expires])
    yield { place: record, entry: { ...(priority !== undefined && { priority: read(priority) }), key: read(key), value, ...expiry } }
  }
}

/** Splits the field names of a record into the key, the priority, the expiry and the rest. */
function split(
  record: FileRecord,
  shape: EntryShape,
): { readonly key: string; readonly priority: string | undefined; readonly expires: string | undefined; readonly rest: readonly string[] } {
  if (!isFields(record.value)) throw new LineError(record, `an entry must be an object with ${shape.fields.join(', ')}`)
  const all = Object.keys(record.value)
  const expires = shape.hasLifetimes ? findName(all, EXPIRES) : undefined
  const names = all.filter((name) => name !== expires)
  const key = findName(names, shape.key)
  if (key === undefined) throw new LineError(record, `the field ${shape.key} is missing; use --key to name the field that has the keys`)
  const isOrdered = shape.fields.includes('priority')
  const priority = isOrdered ? findName(names, 'priority') : undefined
  if (isOrdered && priority === undefined) throw new LineError(record, 'the field "priority" is missing')
  return { key, priority, expires, rest: names.filter((name) => name !== key && name !== priority) }
}
