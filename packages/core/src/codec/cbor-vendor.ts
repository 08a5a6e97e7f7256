/**
 * The only module that imports cbor-x. The build bundles cbor-x for two reasons. Installing Mosaik then runs no install
 * scripts, and other code cannot affect this copy by registering cbor-x extensions.
 */
import { Decoder, Encoder } from 'cbor-x'

/** Size of the block that cbor-x writes into. When the block is full, cbor-x allocates another of the same size. */
const BLOCK_BYTES = 8192

// No message may depend on an earlier one, so never enable an option here that shares state between messages.
//
// For the same reason, the encoder and the decoder are separate instances. A received message can define records, which
// are object layouts that cbor-x remembers. With a single instance, those records could affect later messages.
const encoder = new Encoder({ useRecords: false, variableMapSize: true, tagUint8Array: false, mapsAsObjects: true })
const decoder = new Decoder({ useRecords: false, mapsAsObjects: true, copyBuffers: true })
const { useBuffer } = encoder as unknown as { useBuffer(buffer: Uint8Array): void }
const newBlock = (): void => useBuffer(Buffer.allocUnsafeSlow(BLOCK_BYTES))
newBlock()

let encoding = false

/**
 * Encodes a value with cbor-x and returns a plain `Uint8Array`.
 *
 * A small result is a view into a shared block of 8 KiB, like a small Node `Buffer`. Allocating separate memory for it
 * would cost three times as much as the encoding.
 *
 * For a larger result, the encoder has to enlarge its block. Such a result is copied out, so that it does not keep the
 * enlarged block in memory.
 */
export function encodeCbor(value: unknown): Uint8Array {
  if (encoding) throw new Error('cannot encode a value while another one is being encoded; a getter may have called the encoder')
  encoding = true
  let fits = false
  try {
    const { buffer, byteOffset, length } = encoder.encode(value)
    fits = buffer.byteLength <= BLOCK_BYTES
    const view = new Uint8Array(buffer, byteOffset, length)
    return fits ? view : view.slice()
  } finally {
    encoding = false
    if (!fits) newBlock()
  }
}

/**
 * Decodes bytes with cbor-x. Byte strings in the result are copies. The caller must have checked that the bytes are
 * well-formed.
 */
export function decodeCbor(bytes: Uint8Array): unknown {
  // Pass cbor-x a new `Uint8Array` view, for two reasons: given a Buffer it would return byte strings as Buffers, and
  // it adds a property to its input.
  return decoder.decode(new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.byteLength))
}
