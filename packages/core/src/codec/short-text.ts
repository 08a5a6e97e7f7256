/**
 * Strings of up to this many bytes are decoded in JavaScript, because for short strings that is faster than a native
 * call.
 */
export const MAX_SHORT_TEXT = 24
const CACHED_NAMES = 1_024

/** Reusable argument arrays for `String.fromCharCode`, one for each length. */
const codes = Array.from({ length: MAX_SHORT_TEXT + 1 }, (_, length) => Array.from({ length }, () => 0))
/**
 * Cache of recently read property names, indexed by a hash of some bytes. A new name evicts the one with the same
 * hash.
 */
const names = Array.from({ length: CACHED_NAMES }, () => '')

/** Decodes a string of at most `MAX_SHORT_TEXT` bytes. Returns undefined unless all the bytes are ASCII. */
export function shortText(bytes: Uint8Array, start: number, end: number): string | undefined {
  const list = codes[end - start] as number[]
  let bits = 0
  for (let i = 0; i < list.length; i++) bits |= list[i] = bytes[start + i] as number
  return bits < 0x80 ? String.fromCharCode.apply(null, list) : undefined
}

/**
 * Decodes a property name like `shortText`, but caches the resulting string. Reusing the string is faster, because V8
 * must intern (look up and deduplicate) each new string before using it as a property name.
 */
export function shortName(bytes: Uint8Array, start: number, end: number): string | undefined {
  const sample = ((bytes[start] as number) * 31 + (bytes[(start + end) >> 1] as number)) * 31 + (bytes[end - 1] as number)
  const hash = (sample * 31 + end - start) & (CACHED_NAMES - 1)
  const cached = names[hash] as string
  let isSame = cached.length === end - start
  for (let i = 0; isSame && i < end - start; i++) isSame = String.prototype.charCodeAt.call(cached, i) === bytes[start + i]
  if (isSame) return cached
  const name = shortText(bytes, start, end)
  if (name !== undefined) names[hash] = name
  return name
}
