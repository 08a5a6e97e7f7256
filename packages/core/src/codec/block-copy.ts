const BLOCK_BYTES = 8192
const MAX_SHARED_BYTES = 1024

let block = new ArrayBuffer(BLOCK_BYTES)
let used = 0

/** Copies bytes. Small copies share blocks of 8 KiB, like the results of `cbor()`: an allocation for each takes several times longer. */
export function blockCopy(bytes: Uint8Array): Uint8Array {
  const { length } = bytes
  if (length > MAX_SHARED_BYTES) return new Uint8Array(bytes)
  if (used + length > block.byteLength) [block, used] = [new ArrayBuffer(BLOCK_BYTES), 0]
  const copy = new Uint8Array(block, used, length)
  copy.set(bytes)
  used += length
  return copy
}
