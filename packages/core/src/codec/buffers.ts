import { isPlain } from './data-form.ts'

/** Decoded data with a `Buffer` over each `Uint8Array` in it. Returns `data` itself if it holds no bytes. */
export function withBuffers(data: unknown): unknown {
  let hasBytes = false
  const convert = (part: unknown): unknown => {
    if (typeof part !== 'object' || part === null) return part
    if (part instanceof Uint8Array) {
      hasBytes = true
      return Buffer.from(part.buffer, part.byteOffset, part.length)
    }
    if (Array.isArray(part)) return part.map(convert)
    if (part instanceof Map) return new Map(Array.from(part, ([key, value]) => [convert(key), convert(value)]))
    if (part instanceof Set) return new Set(Array.from(part, convert))
    return isPlain(part) ? Object.fromEntries(Object.entries(part).map(([name, value]) => [name, convert(value)])) : part
  }
  const converted = convert(data)
  return hasBytes ? converted : data
}
