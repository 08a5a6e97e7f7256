import type { CanonicalValue } from '@mosaik/core'

// The lint rule forbids `Date` to prevent reading the clock. Copying a stored date does not read it.
// oxlint-disable-next-line no-restricted-globals
const Moment = Date

type Container = Exclude<CanonicalValue, null | boolean | number | bigint | string>

/**
 * Returns a deep copy of decoded data, so that readers may modify what they get. Scalars are returned as they are;
 * copying costs about 50 ns per object or array.
 *
 * Faster alternatives are not worth their complexity: caching which fields hold objects would save 10 %, and generating
 * copy code 50 %. Freezing the values would avoid the copy, but would break programs that sort what they have read.
 */
export function copyOf<T>(data: T): T {
  return isContainer(data) ? (copyOfContainer(data) as T) : data
}

function isContainer(data: unknown): data is Container {
  return typeof data === 'object' && data !== null
}

function copyOfContainer(data: Container): Container {
  if (Array.isArray(data)) {
    const copy = data.slice()
    for (let i = 0; i < copy.length; i++) if (isContainer(copy[i])) copy[i] = copyOfContainer(copy[i])
    return copy
  }
  if (Object.getPrototypeOf(data) === Object.prototype) {
    // Use `Object.assign` for speed. A spread (`{ ...data }`) becomes up to 50 % slower once it has copied objects of
    // several shapes, and this function copies objects of any shape.
    const copy = Object.assign({}, data as Record<string, CanonicalValue>)
    for (const name in copy) {
      const value = copy[name]
      if (isContainer(value)) copy[name] = copyOfContainer(value)
    }
    return copy
  }
  if (Buffer.isBuffer(data)) return Buffer.copyBytesFrom(data) // `Buffer.slice` would return a view
  if (ArrayBuffer.isView(data)) return data.slice()
  if (data instanceof Moment) return new Moment(data.getTime())
  if (data instanceof Map) return new Map(Array.from(data, ([key, value]) => [copyOf(key), copyOf(value)]))
  return new Set(Array.from(data as ReadonlySet<CanonicalValue>, copyOf))
}
