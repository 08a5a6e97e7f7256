/** The sizes of the objects that codecs have decoded. Such an object may hold anything, so it is never searched. */
const decoded = new WeakMap<object, number>()

export function noteDecoded(value: unknown, encodedBytes: number): void {
  if (isObject(value)) decoded.set(value, 64 + 2 * encodedBytes)
}

/** Estimates the bytes that V8 needs for a received value. The estimate for a value never changes. */
export function heapSizeOf(value: unknown): number {
  return (isObject(value) ? decoded.get(value) : undefined) ?? sizeOfData(value)
}

function sizeOfData(data: unknown): number {
  if (typeof data === 'string') return 28 + data.length
  if (!isObject(data)) return data === undefined ? 0 : 16
  if (ArrayBuffer.isView(data)) return 200 + data.byteLength
  let size = 48
  if (Array.isArray(data) || data instanceof Map || data instanceof Set) for (const item of data) size += sizeOfData(item)
  else for (const name in data) size += sizeOfData((data as Record<string, unknown>)[name])
  return size
}

function isObject(value: unknown): value is object {
  return typeof value === 'object' && value !== null
}
