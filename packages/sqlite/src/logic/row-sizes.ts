/** Estimates of the room that rows take. No stored outcome depends on them. The figures for memory are those of V8 in Node. */

const NOT_LATIN_1 = /[\u0100-\uffff]/

/** Returns the memory of a value beside its slot in the row. */
function valueHeapBytes(value: unknown): number {
  if (typeof value === 'number') return (value | 0) === value ? 0 : 16
  if (typeof value === 'string') return 24 + (NOT_LATIN_1.test(value) ? 2 : 1) * value.length
  if (ArrayBuffer.isView(value)) return 200 + value.byteLength
  if (Array.isArray(value)) return 72 // a REAL of `openSql`
  return value === null ? 0 : 24
}

/** Returns the memory that a row from `node:sqlite` takes. A row that is an object is a hash table. */
export function rowHeapBytes(row: object): number {
  const isArray = Array.isArray(row)
  let bytes = isArray ? 56 : 208
  for (const value of isArray ? row : Object.values(row)) bytes += valueHeapBytes(value) + (isArray ? 8 : 56)
  return bytes
}

/** Returns the memory of a hash table of properties. */
function tableBytes(entries: number): number {
  let capacity = 4
  while (capacity < entries + (entries >> 1)) capacity *= 2
  return 56 + 24 * capacity
}

/**
 * Returns the memory that a row of `openSql` takes beside its cells. V8 keeps the positions in a hash table, because they are not
 * enumerable, and the names too if there are many. `copiesIntegers` is whether the integers become bigints or texts.
 */
export function rowObjectBytes(cells: readonly unknown[], copiesIntegers: boolean): number {
  const { length } = cells
  let bytes = 80 + tableBytes(length) + (length < 20 ? 8 * length : tableBytes(length + 1))
  for (const cell of cells) {
    if (typeof cell === 'number' || typeof cell === 'bigint') bytes += copiesIntegers ? 40 : valueHeapBytes(cell)
    else if (typeof cell === 'object' && cell !== null) bytes += cell instanceof Uint8Array ? 100 + cell.length : 32
  }
  return bytes
}

/** Returns the fewest bytes that a row can take in CBOR. */
export function rowSentBytes(row: object): number {
  let bytes = 1
  for (const value of row as unknown[]) bytes += 1 + (typeof value === 'string' || value instanceof Uint8Array ? value.length : 0)
  return bytes
}
