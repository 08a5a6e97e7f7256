/** Values come as JSON in which `{"$bigint": "7"}` and its like stand for what JSON does not have. */

/** For reading, on one line: text as it is, everything else much as a program would write it. What was cut is no JSON, and stays as it came. */
export function inlineText(json: string): string {
  const value = parsed(json)
  return value === undefined ? json : typeof value === 'string' ? value : written(value)
}

/** For editing: text as it is, everything else as JSON with lines and indentation. */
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
