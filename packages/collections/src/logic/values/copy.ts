import type { CanonicalValue } from '@mosaik/core'

// A moment that was given is data like any other; what is not allowed is to ask for the present one.
// oxlint-disable-next-line no-restricted-globals
const Moment = Date

type Container = Exclude<CanonicalValue, null | boolean | number | bigint | string>

/**
 * A copy that shares nothing with decoded data: whoever reads a collection may change what it gets. Scalars are returned as they are, so only
 * containers cost anything, about 50 ns each. Remembering where a collection's values have containers saves a tenth of that, and copying by generated
 * code, half of it: neither is worth its code. Frozen values would cost nothing, but programs sort what they have read.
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
    // Not `{ ...data }`: that is slower by up to half as soon as it has seen objects of several shapes, as here.
    const copy = Object.assign({}, data as Record<string, CanonicalValue>)
    for (const name in copy) {
      const value = copy[name]
      if (isContainer(value)) copy[name] = copyOfContainer(value)
    }
    return copy
  }
  if (Buffer.isBuffer(data)) return Buffer.copyBytesFrom(data) // its slice would be a view
  if (ArrayBuffer.isView(data)) return data.slice()
  if (data instanceof Moment) return new Moment(data.getTime())
  if (data instanceof Map) return new Map(Array.from(data, ([key, value]) => [copyOf(key), copyOf(value)]))
  return new Set(Array.from(data as ReadonlySet<CanonicalValue>, copyOf))
}
