/**
 * Formats values for the page. They arrive as JSON, in which tagged objects such as `{"$bigint": "7"}` stand for types
 * that JSON lacks.
 */

/**
 * Formats a value on one line: text as it is, everything else like a JavaScript literal. A truncated value is not JSON
 * and is returned unchanged.
 */
export function inlineText(json: string): string {
  const value = parsed(json)
  return value === undefined ? json : typeof value === 'string' ? value : written(value)
}

/** Formats a value for editing: text as it is, everything else as indented JSON. */
export function pretty(json: string): string {
  const value = parsed(json)
  if (value === undefined) return json
  return typeof value === 'string' ? value : JSON.stringify(value, null, 2)
}

export function isCut(json: string): boolean {
  return parsed(json) === undefined
}

function parsed(json: string): unknown {
  try {
    return JSON.parse(json)
  } catch {
    return undefined
  }
}

function written(value: unknown): string {
  if (typeof value !== 'object' || value === null) return JSON.stringify(value)
  if (Array.isArray(value)) return `[${value.map(written).join(', ')}]`
  const fields = Object.entries(value)
  const [[name, inner] = ['', undefined]] = fields
  if (fields.length === 1 && name.startsWith('$') && typeof inner === 'string') return inner
  return fields.length === 0 ? '{}' : `{ ${fields.map(([field, each]) => `${field}: ${written(each)}`).join(', ')} }`
}
