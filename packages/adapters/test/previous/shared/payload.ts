import { isAnyArrayBuffer, isBoxedPrimitive } from 'node:util/types'

/** A value as JSON, and the binary data that was taken out of it. The JSON also has the path of each. */
export type Payload = readonly [json: string, binaries: readonly Uint8Array[]]

/** Encodes a value as Socket.IO's parser does: as JSON, except for binary data. Throws like `JSON.stringify`. */
export function encodePayload(value: unknown): Payload {
  const [path, paths, binaries]: [string[], string[][], Uint8Array[]] = [[], [], []]
  const inner = (key: string, given: unknown): unknown => {
    path.push(key)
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
  return [JSON.stringify({ value: inner('value', value), paths }), binaries]
}

export function decodePayload([json, binaries]: Payload): unknown {
  type Holder = Record<string, unknown>
  const root = JSON.parse(json) as { value: unknown; paths: string[][] }
  root.paths.forEach((path, i) => {
    const holder = path.slice(0, -1).reduce((outer: Holder, key) => (Object.hasOwn(outer, key) ? (outer[key] as Holder) : {}), root)
    holder[path.at(-1) as string] = Buffer.from(binaries[i] as Uint8Array)
  })
  return root.value
}

function isBinary(value: unknown): value is ArrayBufferView | ArrayBufferLike {
  return typeof value === 'object' && (ArrayBuffer.isView(value) || isAnyArrayBuffer(value))
}

function hasToJson(value: unknown): value is { toJSON(key: string): unknown } {
  return typeof (value as { toJSON?: unknown } | undefined)?.toJSON === 'function'
}
