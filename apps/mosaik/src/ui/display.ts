// The live page imports this file, so it must import nothing that needs Node.

/** Maximum length of the JSON of one value that the page gets, in characters. */
export const MAX_TEXT = 10_000
/** Maximum number of entries or jobs that the page gets. */
export const MAX_ROWS = 1_000

/** Matches a text that would be invisible in part, or that looks like the display of another type. */
const AMBIGUOUS =
  /^[\s"[{]|\s$|\p{Cc}|^(?:true|false|null|undefined|NaN|-?\d+n|[+-]?\d+-\d\d-\d\dT[\d:.]{12}Z|(?:bytes|map|set|\w+Array)\(.*\))$/su

/**
 * Formats a result of `toJson` on one line, as the page displays it and as its search reads it. A text has quotes only if
 * it could be mistaken for something else, so `12345`, `12345n` and `"12345"` all differ.
 */
export function displayOf(json: unknown): string {
  const isPlain = typeof json === 'string' && Number.isNaN(Number(json)) && !AMBIGUOUS.test(json)
  return isPlain ? json : literalOf(json)
}

function literalOf(json: unknown): string {
  if (typeof json !== 'object' || json === null) return JSON.stringify(json)
  if (Array.isArray(json)) return `[${json.map(literalOf).join(', ')}]`
  const fields = Object.entries(json)
  if (fields.length !== 1) return fieldsOf(json)
  const [name, inner] = fields[0] as [string, unknown]
  if (!name.startsWith('$')) return fieldsOf(json)
  if (name === '$object') return fieldsOf(inner as object)
  if (name === '$undefined') return 'undefined'
  if (name === '$bigint') return `${String(inner)}n`
  if (name === '$number' || name === '$date') return String(inner)
  return `${name.slice(1)}(${typeof inner === 'string' ? inner : literalOf(inner)})`
}

function fieldsOf(json: object): string {
  const fields = Object.entries(json).map(([name, each]) => `${name}: ${literalOf(each)}`)
  return fields.length === 0 ? '{}' : `{ ${fields.join(', ')} }`
}

/**
 * Truncates JSON after `MAX_TEXT` characters and appends an ellipsis. A truncated result is not JSON, so send it as a
 * string.
 */
export function truncated(json: string): string {
  return json.length > MAX_TEXT ? `${json.slice(0, MAX_TEXT).toWellFormed()}…` : json
}

/** Whether `truncated` has cut this JSON. Valid JSON never ends with an ellipsis. */
export function isCut(json: string): boolean {
  return json.endsWith('…')
}

/** Returns the place of the field that names an entry: its key or index, or else its only field. */
export function keyPlaceIn(fields: readonly string[]): number {
  return Math.max(0, fields.indexOf('key'))
}

/** The types that an editor tells apart. `JSON` stands for all others. */
export type ValueType = 'text' | 'number' | 'bigint' | 'boolean' | 'JSON'

export function valueTypeOf(value: unknown): ValueType {
  const type = typeof value
  if (type === 'string') return 'text'
  return type === 'number' || type === 'bigint' || type === 'boolean' ? type : 'JSON'
}

/** Whether the entries of this kind of collection have keys that stay the same. The values of a Set are its keys. */
export function hasKeys(kind: string): boolean {
  return kind === 'map' || kind === 'set' || kind === 'priority-queue'
}
