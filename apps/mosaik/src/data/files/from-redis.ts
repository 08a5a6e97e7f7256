/**
 * Reads the JSON that tools dump from Redis. There are three layouts:
 * - One record per key, with `key`, `type` and `value`: the script of docs/from-redis.md, Ruby's redis-dump,
 *   RIOT, and HDT3213/rdb.
 * - One object that maps each key to such a record: npm's redis-dump, and redis-dump-load.
 * - One object per database that maps each key to its bare value: redis-rdb-tools.
 */
import { isUtf8 } from 'node:buffer'
import type { FileRecord } from '@mosaik/cli/files'
import { quotedValue } from './check.ts'
import { checkJson } from './exact-json.ts'
import { EXPIRES, expiryAt } from './lifetimes.ts'
import { type FilePosition, LineError } from './line-error.ts'
import { HOW_TO_DUMP } from './redis-files.ts'
import { type Fields, isFields, type LocatedEntry } from './shape.ts'

const isText = (value: unknown): boolean => typeof value === 'string'
const isTexts = (value: unknown): boolean => Array.isArray(value) && value.every(isText)

/** The basic types of Redis, each with a test of its value. */
const TYPES = new Map<string, (value: unknown) => boolean>([
  ['string', isText],
  ['list', isTexts],
  ['set', isTexts],
  ['hash', (value) => isFields(value) && Object.values(value).every(isText)],
  ['zset', Array.isArray],
])
/** The types whose values are stored as the dump has them. `none` is a key that vanished during the dump. */
const OTHER_TYPES = ['stream', 'json', 'rejson-rl', 'timeseries', 'tsdb-type', 'none']
/** HDT3213/rdb names the field of the value after its type. */
const VALUES = ['value', 'values', 'members', 'hash', 'entries']
/** Fields that, beside a type of Redis, tell a dump from a user's own list of typed settings. */
const MARKS = ['db', 'memoryusage', 'event', 'charset', 'lru', 'lfu']
const LIFETIMES = ['ttl', 'absolutettl', 'expireat', 'expiration']
/** Fields that say nothing about a key's value or lifetime. */
const STATISTICS = ['size', 'encoding', 'time', 'timestamp', 'mem', 'idle', 'freq']
const FIELDS = new Set([...VALUES, ...MARKS, ...LIFETIMES, ...STATISTICS, 'key', 'type'])
/** Matches the name of a field that may be about a lifetime. */
const LIFETIME = /ttl(?!e)|expir|^(?:exp?|px)(?:_?at)?$|life|to.?live|until|deadline|timeout|max.?age/
const IF_NO_DUMP = 'if the file is not a dump of Redis, pass --format jsonl'
/** A time from this number on is Unix time in ms, as RIOT's `ttl` is. As seconds it would be 3 000 years. */
const FIRST_TIME = 1e11

export interface RedisDump {
  /** Whether the file must be read as a dump, or be refused. Otherwise it may be a user's own data. */
  readonly isCertain: boolean
  /** Whether at least its first entry has the fields of a dump. */
  readonly isLikely: boolean
  /** Converts the keys to entries of a Map. Throws a `LineError`, also for an unknown field or type unless `isDemanded`. */
  read(isDemanded: boolean): { readonly found: Iterable<LocatedEntry>; readonly warnings: readonly string[] }
}

/** Interprets the records of a JSON file as a dump, and judges whether they are one. Of keys without `prefix`, it reads only the name. */
export function asRedisDump(records: readonly FileRecord[], isArray: boolean, prefix: string = ''): RedisDump {
  const [first] = records
  if (first !== undefined && isFields(first.value) && !isText(fieldsOf(first.value)['key'])) {
    const dumped = Object.values(first.value)
    if (!isArray && records.length === 1 && dumped.every(isFields)) {
      const all = dumped.map(fieldsOf)
      const { isCertain, isLikely } = judge(all)
      const isShifted = all.some(isDisplaced) && all.every(isBasic) && all.some((fields) => 'value' in fields)
      return { isCertain: isCertain || isShifted, isLikely, read: (isDemanded) => fromKeyedObject(first, isDemanded, prefix) }
    }
    // redis-rdb-tools begins each key on a new line, without indentation.
    const isCertain = isArray && !('value' in first.value) && records.every(({ text }) => /^\{(?:\r?\n"|\}$)/.test(text))
    return { isCertain: isCertain && dumped.length > 0, isLikely: false, read: () => fromBareValues(records) }
  }
  return { ...judge(records.map(({ value }) => fieldsOf(value))), read: (isDemanded) => fromKeyRecords(records, isDemanded, prefix) }
}

function judge(dumped: readonly Fields[]): Omit<RedisDump, 'read'> {
  const isMark = (name: string): boolean => MARKS.includes(name) || (LIFETIME.test(name) && name !== EXPIRES)
  const isOfRedis = (fields: Fields): boolean =>
    (fitsType(fields) || (isBasic(fields) && isDisplaced(fields))) &&
    (Object.keys(fields).some(isMark) || ['hash', 'zset'].includes(typeOf(fields)))
  const [first = {}] = dumped
  return {
    isCertain: dumped.every((fields) => isText(fields['type']) || valueIn(fields) !== undefined) && dumped.some(isOfRedis),
    isLikely: valueIn(first) !== undefined && (hasKnownType(first) || (typeof first['ttl'] === 'number' && unknownIn(first).length === 0)),
  }
}

function fromKeyedObject(record: FileRecord, isDemanded: boolean, prefix: string): ReturnType<RedisDump['read']> {
  const members = Array.from(membersOf(record), ({ value, ...member }) => ({ ...member, fields: fieldsOf(value) }))
  const displaced = members.find(({ fields }) => isDisplaced(fields))
  if (displaced !== undefined)
    throw new LineError(
      displaced.place,
      `the whole dump is unusable, even without this key, which lacks its own value: after a stream, such as BullMQ's events, npm's redis-dump writes each key with the value of a later one; ${HOW_TO_DUMP}; ${IF_NO_DUMP}`,
    )
  return {
    found: members
      .values()
      .map(({ place, key, fields }) => (key.startsWith(prefix) ? entryOf(place, key, fields, isDemanded) : { place, entry: {} })),
    warnings: binaryWarnings(
      members
        .values()
        .filter(({ key }) => key.startsWith(prefix))
        .map(({ key, fields }) => ({ text: JSON.stringify([key, fields]) })),
    ),
  }
}

function fromKeyRecords(records: readonly FileRecord[], isDemanded: boolean, prefix: string): ReturnType<RedisDump['read']> {
  const inLatin1 = Buffer.from(prefix).toString('latin1')
  const isWanted = ({ value }: FileRecord): boolean => {
    const { key, charset } = fieldsOf(value)
    return typeof key !== 'string' || key.startsWith(charset === 'latin1' ? inLatin1 : prefix)
  }
  const wanted = records.filter(isWanted)
  const found = records.values().map((record) => {
    if (!isWanted(record)) return { place: record, entry: {} }
    checkJson(record.text, record.line)
    const fields = fieldsOf(record.value)
    if (!isText(fields['key'])) throw new LineError(record, 'a key of a dump needs the text field "key"')
    return entryOf(record, fields['key'], fields, isDemanded)
  })
  const databases = new Set(wanted.map(({ value }) => fieldsOf(value)['db']))
  return { found, warnings: [...databaseWarnings(databases.size), ...binaryWarnings(wanted.values())] }
}

function fromBareValues(records: readonly FileRecord[]): ReturnType<RedisDump['read']> {
  const found = records.values().flatMap((record) => membersOf(record).map(({ place, ...entry }) => ({ place, entry })))
  const warning = `the dump has no lifetimes, so its keys become permanent, even expired ones; to keep them, ${HOW_TO_DUMP}`
  return { found, warnings: [warning, ...databaseWarnings(records.length)] }
}

function databaseWarnings(count: number): string[] {
  return count > 1 ? [`the dump has ${count} databases, whose keys all go into this map; to keep them apart, dump one at a time`] : []
}

function binaryWarnings(records: IteratorObject<{ readonly text: string }>): string[] {
  if (!records.some(({ text }) => /\ufffd|\\ufffd/i.test(text))) return []
  return [`the dump has the character U+FFFD, so its tool has probably damaged binary values; to keep them, ${HOW_TO_DUMP}`]
}

function membersOf(record: FileRecord): IteratorObject<{ readonly place: FilePosition; readonly key: string; readonly value: unknown }> {
  const { text, line: firstLine, value } = record
  if (!isFields(value)) throw new LineError(record, 'a database of a dump must be an object')
  return checkJson(text, firstLine)
    .entries()
    .map(([key, line]) => ({ place: { line, text: JSON.stringify(key) }, key, value: value[key] }))
}

function entryOf(place: FilePosition, key: unknown, fields: Fields, isDemanded: boolean): LocatedEntry {
  const [type, value] = [typeOf(fields), valueIn(fields)]
  if (type === 'none' || fields['ttl'] === -2 || value === null) return { place, entry: { key, value: null, ttl: 0 } }
  if (value === undefined) throw new LineError(place, `the field "value" is missing; ${HOW_TO_DUMP}; ${IF_NO_DUMP}`)
  refuseUnknown(place, fields, isDemanded)
  const entry = { key, value: type === 'zset' && Array.isArray(value) ? value.map((each) => scored(place, each)) : value }
  return {
    place,
    entry: { ...(fields['charset'] === 'latin1' ? (fromLatin1(place, entry) as Fields) : entry), ...lifetimeIn(place, fields) },
  }
}

function refuseUnknown(place: FilePosition, fields: Fields, isDemanded: boolean): void {
  const unknown = unknownIn(fields)
  const lifetime = unknown.find((name) => LIFETIME.test(name))
  if (lifetime !== undefined)
    throw new LineError(
      place,
      `the field ${quotedValue(lifetime)} seems to be a lifetime that the import cannot keep; leave out such keys, or ${HOW_TO_DUMP}; ${IF_NO_DUMP}`,
    )
  if (isDemanded) return
  if (!fitsType(fields))
    throw new LineError(
      place,
      `the type ${quotedValue(typeOf(fields))} is unknown, or not that of the value; --format redis stores the value as it is; ${IF_NO_DUMP}`,
    )
  if (unknown.length > 0 && TYPES.has(typeOf(fields)))
    throw new LineError(place, `the field ${quotedValue(unknown[0])} is unknown in a dump; --format redis ignores it; ${IF_NO_DUMP}`)
}

function lifetimeIn(place: FilePosition, { absolutettl, ttl = absolutettl, expireat, expiration }: Fields): Fields {
  if (expiration !== undefined && expiration !== null) return expiryAt(place, expiration)
  // For a permanent key, redis-dump-load divides -1 by 1 000, and adds that to the present for `expireat`.
  if ((typeof ttl === 'number' && ttl < 0) || expireat === -1) return {}
  const time = expireat ?? ttl
  if (typeof time !== 'number') return expiryAt(place, time)
  if (time >= FIRST_TIME) return { expiresAt: time }
  return time === expireat ? { expiresAt: time * 1_000 } : { ttl: time * 1_000 }
}

/** Decodes strings that have one character for each byte. They become text if they are UTF-8, and otherwise bytes. */
function fromLatin1(place: FilePosition, value: unknown): unknown {
  if (typeof value === 'string') {
    if (/[\u0100-\uffff]/.test(value))
      throw new LineError(place, `${quotedValue(value)} is not in the charset latin1; import the dump unedited`)
    const bytes = Buffer.from(value, 'latin1')
    return isUtf8(bytes) ? bytes.toString() : new Uint8Array(bytes)
  }
  if (Array.isArray(value)) return value.map((each) => fromLatin1(place, each))
  if (!isFields(value)) return value
  const pairs = fromLatin1(place, Object.entries(value)) as [string, unknown][]
  if (pairs.every(([name]) => isText(name))) return Object.fromEntries(pairs)
  throw new LineError(place, 'the name of a field of this hash is binary, which an object cannot hold; dump only the other keys')
}

/** Returns `[member, score]`. npm's redis-dump has the score first, and Ruby's may give it as text. */
function scored(place: FilePosition, item: unknown): readonly [string, number] {
  const pair: unknown[] = isFields(item) ? [item['member'] ?? item['value'], item['score']] : [item].flat()
  const [member, written] = isText(pair[0]) ? pair : pair.toReversed()
  const score = typeof written === 'string' ? Number(written.replace(/inf$/, 'Infinity')) : written
  if (typeof member === 'string' && typeof score === 'number' && !Number.isNaN(score)) return [member, score]
  throw new LineError(place, `${quotedValue(item)} is not a member of a sorted set with its score; ${HOW_TO_DUMP}`)
}

/** Returns a record's fields under their names in lower case. */
function fieldsOf(record: unknown): Fields {
  if (!isFields(record)) return {}
  if (Object.keys(record).every((name) => name === name.toLowerCase())) return record
  return Object.fromEntries(Object.entries(record).map(([name, value]) => [name.toLowerCase(), value]))
}

function unknownIn(fields: Fields): string[] {
  return Object.keys(fields).filter((name) => !FIELDS.has(name))
}

function hasKnownType(fields: Fields): boolean {
  return TYPES.has(typeOf(fields)) || OTHER_TYPES.includes(typeOf(fields))
}

function isBasic(fields: Fields): boolean {
  return TYPES.has(typeOf(fields)) && unknownIn(fields).length === 0
}

function fitsType(fields: Fields): boolean {
  const value = valueIn(fields)
  return hasKnownType(fields) && value !== undefined && (value === null ? 'ttl' in fields : (TYPES.get(typeOf(fields))?.(value) ?? true))
}

/** Whether a key of a basic type has no value, or one of another type. */
function isDisplaced(fields: Fields): boolean {
  const value = valueIn(fields)
  if (TYPES.get(typeOf(fields))?.(value) !== false) return false
  return value === undefined || ['string', 'list', 'hash'].some((type) => TYPES.get(type)?.(value))
}

function typeOf({ type }: Fields): string {
  return typeof type === 'string' ? type.toLowerCase() : ''
}

function valueIn(fields: Fields): unknown {
  return fields[VALUES.find((name) => name in fields) ?? 'value']
}
