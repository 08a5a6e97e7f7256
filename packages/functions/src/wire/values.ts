import { cbor, type Codec, MosaikError } from '@mosaik/core'
import { check } from '@mosaik/core/internal'
import { MAX_METADATA_BYTES, MAX_VALUE_BYTES } from './protocol.ts'

export const EMPTY_BYTES: Uint8Array = new Uint8Array(0)

/** Encodes an input, result or error, which `what` names. Throws `ERR_INVALID_DATUM` or `ERR_TOO_LARGE`. */
export function encodeCallValue(codec: Codec<unknown>, value: unknown, what: string): Uint8Array {
  const bytes = codec.encode(value)
  if (bytes.length <= MAX_VALUE_BYTES) return bytes
  throw new MosaikError(
    'ERR_TOO_LARGE',
    `the encoded ${what} has ${bytes.length} bytes, but at most ${MAX_VALUE_BYTES} are allowed; split it into smaller values`,
    { datum: value },
  )
}

/** Encodes metadata as a CBOR list of alternating names and values. Throws `ERR_INVALID_OPTION` or `ERR_TOO_LARGE`. */
export function encodeMetadata(metadata: Readonly<Record<string, string>> | undefined): Uint8Array {
  if (metadata === undefined) return EMPTY_BYTES
  const texts = Object.entries(metadata).flatMap(([name, value]) => [name, check.text<string>(`metadata.${name}`, value, { min: 0 })])
  return texts.length === 0 ? EMPTY_BYTES : cbor().encode(withinLimit(texts))
}

/** Throws if the bytes are not the result of `encodeMetadata`. */
export function decodeMetadata(bytes: Uint8Array): Record<string, string> {
  if (bytes.length === 0) return {}
  const texts = cbor().decode(bytes)
  if (!Array.isArray(texts) || texts.length % 2 !== 0 || !texts.every((text) => typeof text === 'string'))
    throw new MosaikError('ERR_PROTOCOL', 'the metadata of a call is not a list of names and values')
  return Object.fromEntries(withinLimit(texts).flatMap((name, i) => (i % 2 === 0 ? [[name, texts[i + 1] as string]] : [])))
}

/** Returns the size of names and values that counts towards `MAX_METADATA_BYTES`. */
export function metadataBytes(texts: readonly unknown[]): number {
  return texts.reduce<number>((sum, text) => sum + (typeof text === 'string' ? Buffer.byteLength(text) : 0), 0)
}

function withinLimit(texts: readonly string[]): readonly string[] {
  const bytes = metadataBytes(texts)
  if (bytes <= MAX_METADATA_BYTES) return texts
  throw new MosaikError(
    'ERR_TOO_LARGE',
    `metadata has ${bytes} bytes, but at most ${MAX_METADATA_BYTES} are allowed; move data into the input`,
  )
}
