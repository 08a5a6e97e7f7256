/**
 * Reads the JSON that tools dump from Redis. There are three layouts:
 * - One record per key, with `key`, `type` and `value`: Ruby's redis-dump, RIOT, and HDT3213/rdb.
 * - One object that maps each key to such a record: npm's redis-dump, and redis-dump-load.
 * - One object per database that maps each key to its bare value: redis-rdb-tools.
 */
import type { FileRecord } from '@mosaik/cli/files'
import { quotedValue } from './check.ts'
import { checkJson } from './exact-json.ts'
import { expiryAt } from './lifetimes.ts'
import { type FilePosition, LineError } from './line-error.ts'
import { type Fields, isFields, type LocatedEntry } from './shape.ts'

const isText = (value: unknown): boolean => typeof value === 'string'
const isTexts = (value: unknown): boolean => Array.isArray(value) && value.every(isText)

/** The types of Redis, each with a test of its value. `none` is a key that vanished during the dump. */
const TYPES = new Map<string, (value: unknown) => boolean>([
  ['string', isText],
  ['list', isTexts],
  ['set', isTexts],
  ['hash', (value) => isFields(value) && Object.values(value).every(isText)],
  ['zset', Array.isArray],
  ...['stream', 'json', 'rejson-rl', 'timeseries', 'tsdb-type', 'none'].map((type) => [type, () => true] as const),
])
/** HDT3213/rdb names the field of the value after its type. */
const VALUES = ['value', 'values', 'members', 'hash', 'entries']
/** Fields that, beside a type of Redis, tell a dump from a user's own list of typed settings. */
const MARKS = ['db', 'ttl', 'absoluteTTL', 'expireat', 'expiration', 'memoryUsage', 'event']
const STREAM_FIELDS = ['version', 'groups', 'len', 'lastId', 'firstId', 'maxDeletedId', 'addedEntriesCount']
const FIELDS = new Set([...VALUES, ...MARKS, ...STREAM_FIELDS, 'key', 'type', 'size', 'encoding', 'time', 'timestamp', 'mem'])
/** A `ttl` from this number on is RIOT's Unix time in ms. As seconds it would be 3 000 years. */
const FIRST_TIME = 1e11

export interface RedisDump {
  /** Whether the file can be nothing but a dump. Otherwise it may also be a user's own data. */
  readonly isCertain: boolean
  /** Whether at least its first entry has the fields of a dump. */
  readonly isLikely: boolean
  /** Converts the keys to entries of a Map. Throws a `LineError`. */
  read(): { readonly found: Iterable<LocatedEntry>; readonly warnings: readonly string[] }
}

/** Interprets the records of a JSON file as a dump, and judges whether they are one. */
export function asRedisDump(records: readonly FileRecord[], isArray: boolean): RedisDump {
  const [first] = records
  if (first !== undefined && isFields(first.value) && !isText(first.value['key'])) {
    const dumped = Object.values(first.value)
    if (!isArray && records.length === 1 && dumped.every(isFields)) {
      const read = () => ({ found: membersOf(first).map(({ place, key, value }) => entryOf(place, key, value as Fields)), warnings: [] })
      return { ...judge(dumped), read }
    }
    // redis-rdb-tools begins each key on a new line, without indentation.
    const isCertain = isArray && !('value' in first.value) && records.every(({ text }) => /^\{(?:\r?\n"|\}$)/.test(text))
    return { isCertain: isCertain && dumped.length > 0, isLikely: false, read: () => fromBareValues(records) }
  }
  return { ...judge(records.map(({ value }) => value)), read: () => fromKeyRecords(records) }
}

function judge(dumped: readonly unknown[]): Omit<RedisDump, 'read'> {
  const hasKnownFields = (fields: Fields): boolean => Object.keys(fields).every((name) => FIELDS.has(name))
  const fits = (each: unknown): boolean => {
    if (!isFields(each) || !hasKnownFields(each)) return false
    const [isOfType, value] = [TYPES.get(typeOf(each)), valueIn(each)]
    return isOfType !== undefined && (value === null ? 'ttl' in each : isOfType(value))
  }
  const isMarked = (fields: Fields): boolean => MARKS.some((name) => name in fields) || ['hash', 'zset'].includes(typeOf(fields))
  const [first] = dumped
  return {
    isCertain: dumped.every(fits) && (dumped as Fields[]).some(isMarked),
    isLikely:
      isFields(first) &&
      valueIn(first) !== undefined &&
      (TYPES.has(typeOf(first)) || (typeof first['ttl'] === 'number' && hasKnownFields(first))),
  }
}

function fromKeyRecords(records: readonly FileRecord[]): ReturnType<RedisDump['read']> {
  const found = records.values().map((record) => {
    checkJson(record.text, record.line)
    if (!isFields(record.value) || !isText(record.value['key'])) throw new LineError(record, 'a key of a dump needs the text field "key"')
    return entryOf(record, record.value['key'], record.value)
  })
  return { found, warnings: databaseWarnings(new Set(records.map(({ value }) => (value as Fields | null)?.['db'])).size) }
}

function fromBareValues(records: readonly FileRecord[]): ReturnType<RedisDump['read']> {
  const found = records.values().flatMap((record) => membersOf(record).map(({ place, ...entry }) => ({ place, entry })))
  const warning = 'the dump has no lifetimes, so its keys become permanent, even expired ones; to keep them, dump with another tool'
  return { found, warnings: [warning, ...databaseWarnings(records.length)] }
}

function databaseWarnings(count: number): string[] {
  return count > 1 ? [`the dump has ${count} databases, whose keys all go into this map; to keep them apart, dump one at a time`] : []
}

function membersOf(record: FileRecord): IteratorObject<{ readonly place: FilePosition; readonly key: string; readonly value: unknown }> {
  const { text, line: firstLine, value } = record
  if (!isFields(value)) throw new LineError(record, 'a database of a dump must be an object')
  return checkJson(text, firstLine)
    .entries()
    .map(([key, line]) => ({ place: { line, text: JSON.stringify(key) }, key, value: value[key] }))
}

function entryOf(place: FilePosition, key: unknown, fields: Fields): LocatedEntry {
  const [type, value] = [typeOf(fields), valueIn(fields)]
  if (type === 'none' || fields['ttl'] === -2 || value === null) return { place, entry: { key, value: null, ttl: 0 } }
  if (value === undefined) throw new LineError(place, 'the field "value" is missing; dump the keys with their values')
  const isSorted = type === 'zset' && Array.isArray(value)
  return { place, entry: { key, value: isSorted ? value.map((each) => scored(place, each)) : value, ...lifetimeIn(place, fields) } }
}

function lifetimeIn(place: FilePosition, { absoluteTTL, ttl = absoluteTTL, expireat, expiration }: Fields): Fields {
  if (typeof ttl !== 'number') return expiryAt(place, ttl ?? expiration)
  // For a permanent key, redis-dump-load divides -1 by 1 000, and adds that to the present for `expireat`.
  if (ttl < 0) return {}
  if (typeof expireat === 'number') return { expiresAt: expireat * 1_000 }
  return ttl >= FIRST_TIME ? { expiresAt: ttl } : { ttl: ttl * 1_000 }
}

/** Returns `[member, score]`. npm's redis-dump has the score first, and Ruby's may give it as text. */
function scored(place: FilePosition, item: unknown): readonly [string, number] {
  const pair: unknown[] = isFields(item) ? [item['member'] ?? item['value'], item['score']] : [item].flat()
  const [member, written] = isText(pair[0]) ? pair : pair.toReversed()
  const score = typeof written === 'string' ? Number(written.replace(/inf$/, 'Infinity')) : written
  if (typeof member === 'string' && typeof score === 'number' && !Number.isNaN(score)) return [member, score]
  throw new LineError(place, `${quotedValue(item)} is not a member of a sorted set with its score; dump the key with another tool`)
}

function typeOf({ type }: Fields): string {
  return typeof type === 'string' ? type.toLowerCase() : ''
}

function valueIn(fields: Fields): unknown {
  return fields[VALUES.find((name) => name in fields) ?? 'value']
}
