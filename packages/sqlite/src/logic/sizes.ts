/** Sizes that are the same on every member and in every release, because the outcomes of commands depend on them. */

/** Depth below which no data is counted. It ends the walk through a cycle. */
const MAX_DEPTH = 16

/** Returns the bytes of a value of SQL. A character counts as one, and a number or NULL as 8. */
export function valueBytes(value: unknown): number {
  if (typeof value === 'string') return value.length
  return ArrayBuffer.isView(value) ? value.byteLength : 8
}

/** Returns what a row counts towards the limit of a command. It is less than the row takes. */
export function commandRowBytes(row: object): number {
  const isArray = Array.isArray(row)
  let bytes = isArray ? 48 : 96
  for (const value of isArray ? row : Object.values(row)) bytes += valueBytes(value) + (isArray ? 8 : 24)
  return bytes
}

/** Whether the keys and values in `data` have more than `limit` bytes. It looks at no more than that. */
export function exceedsBytes(data: unknown, limit: number): boolean {
  if (typeof data !== 'object' && typeof data !== 'string') return false
  let left = limit
  const exceeds = (value: unknown, depth: number): boolean => {
    const isLeaf = typeof value !== 'object' || value === null || ArrayBuffer.isView(value)
    left -= typeof value === 'string' || ArrayBuffer.isView(value) ? 1 + valueBytes(value) : 1
    if (isLeaf || left < 0 || depth === MAX_DEPTH) return left < 0
    if (Array.isArray(value)) return value.some((each) => exceeds(each, depth + 1))
    if (value instanceof Map || value instanceof Set) return exceeds([...value], depth)
    return Object.keys(value).some((key) => exceeds(key, depth) || exceeds(Reflect.get(value, key), depth + 1))
  }
  return exceeds(data, 0)
}
