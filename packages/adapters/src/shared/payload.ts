/* oxlint-disable no-restricted-globals -- this file copies dates, and never reads the clock */
import { isAnyArrayBuffer, isBoxedPrimitive, isDate } from 'node:util/types'

/** A value as JSON, and the binary data that was taken out of it. The JSON also has the path of each. */
export type Payload = readonly [json: string, binaries: readonly Uint8Array[]]

/** A date or a number that JSON changes, with its value as text. */
type Exact = readonly [path: string[], kind: 'date' | 'number', value: string]

/**
 * Encodes a value as Socket.IO's default parser does: as JSON, except for binary data. With `isExact`, dates, `NaN` and
 * infinite numbers also stay what they are, as in MessagePack. Throws like `JSON.stringify`.
 */
export function encodePayload(value: unknown, isExact: boolean = false): Payload {
  const exact: Exact[] = []
  const [path, paths, binaries]: [string[], string[][], Uint8Array[]] = [[], [], []]
  const inner = (key: string, given: unknown): unknown => {
    path.push(key)
    if (isExact && typeof given === 'number' && !Number.isFinite(given)) exact.push([[...path], 'number', `${given}`])
    if (isExact && isPlainDate(given)) exact.push([[...path], 'date', `${given.getTime()}`])
    const result = plain(isBinary(given) || !hasToJson(given) ? given : given.toJSON(key))
    path.pop()
    return result
  }
  const plain = (given: unknown): unknown => {
    if (typeof given !== 'object' || given === null) return typeof given === 'function' ? undefined : given
    if (Array.isArray(given)) return given.map((each, i) => inner(`${i}`, each))
    if (isBoxedPrimitive(given)) return given
    if (!isBinary(given)) return Object.fromEntries(Object.entries(given).map(([key, each]) => [key, inner(key, each)]))
    paths.push([...path])
    binaries.push(ArrayBuffer.isView(given) ? new Uint8Array(given.buffer, given.byteOffset, given.byteLength) : new Uint8Array(given))
    return null
  }
  return [JSON.stringify({ value: inner('value', value), paths, exact: exact.length > 0 ? exact : undefined }), binaries]
}

export function decodePayload([json, binaries]: Payload): unknown {
  type Holder = Record<string, unknown>
  const root = JSON.parse(json) as { value: unknown; paths: string[][]; exact?: Exact[] }
  const restore = (path: string[], value: unknown): void => {
    const holder = path.slice(0, -1).reduce((outer: Holder, key) => (Object.hasOwn(outer, key) ? (outer[key] as Holder) : {}), root)
    holder[path.at(-1) as string] = value
  }
  root.paths.forEach((path, i) => restore(path, Buffer.from(binaries[i] as Uint8Array)))
  for (const [path, kind, text] of root.exact ?? []) restore(path, kind === 'date' ? new Date(Number(text)) : Number(text))
  return root.value
}

function isBinary(value: unknown): value is ArrayBufferView | ArrayBufferLike {
  return typeof value === 'object' && (ArrayBuffer.isView(value) || isAnyArrayBuffer(value))
}

/** A date with a `toJSON` of its own must travel as the result of that. */
function isPlainDate(value: unknown): value is Date {
  return typeof value === 'object' && isDate(value) && value.toJSON === Date.prototype.toJSON
}

function hasToJson(value: unknown): value is { toJSON(key: string): unknown } {
  return typeof (value as { toJSON?: unknown } | undefined)?.toJSON === 'function'
}
