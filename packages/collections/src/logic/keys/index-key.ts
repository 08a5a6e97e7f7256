const KEY_BYTES = 8
const UINT32_RANGE = 2 ** 32

/** Encodes an index as the key of a snapshot item. It is big-endian, so keys sort like indices. */
export function indexKey(index: number): Uint8Array {
  const key = Buffer.allocUnsafe(KEY_BYTES)
  key.writeUInt32BE(Math.floor(index / UINT32_RANGE), 0)
  key.writeUInt32BE(index % UINT32_RANGE, 4)
  return key
}

/** Returns the lowest index whose encoding by `indexKey` sorts at or after the bytes `from`. */
export function firstIndex(from: Uint8Array = new Uint8Array()): number {
  const key = new Uint8Array(KEY_BYTES)
  key.set(from.subarray(0, KEY_BYTES))
  const view = new DataView(key.buffer)
  return view.getUint32(0) * UINT32_RANGE + view.getUint32(4) + (from.length > KEY_BYTES ? 1 : 0)
}
