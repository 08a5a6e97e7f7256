import { MosaikError } from '../check/error.ts'
import { bigInteger, decodeCbor, encodeCbor } from './cbor-vendor.ts'
import type { Codec } from './codec.ts'
import { NotData } from './data-form.ts'
import { refusal } from './explain.ts'
import { mayBeNumber, withNumbers } from './int64.ts'
import { decodePlain, OTHER } from './plain-decode.ts'
import { encodePlain } from './plain-encode.ts'
import { portable } from './portable.ts'
import { scanCbor } from './scan.ts'

export interface CborOptions {
  /**
   * Reads and writes exactly as the first release did: for bytes that a program has stored with it, and for states that members of both versions compare.
   * Whole numbers from 2³² to 2⁵³ with 64 bits are then bigints, and values that change in transit (`Headers`, lone surrogates, objects whose content is lost) are not refused. Default: false.
   */
  readonly compatible?: boolean
}

const LIMITS = { depth: 64 }

/**
 * The default codec: CBOR of plain data, with `Uint8Array`, `bigint`, `Date`, `Map`, `Set` and typed arrays. Unchecked: the
 * reader gets whatever the writer sent, so give a schema (`Datum`) where the writer is not trusted.
 *
 * Objects of classes arrive as plain objects with their own properties, Buffers and ArrayBuffers as `Uint8Array`, iterators and other sequences as arrays.
 *
 * Both directions throw `ERR_INVALID_DATUM` (`error.datum` is the value or the bytes) for what is not data (functions, Promises,
 * regular expressions, cycles, keyed collections such as `Headers` and `URLSearchParams`, text with a lone surrogate), nested deeper than 64, a bigint of more than 64 bytes, and anything malformed. `encode` gives the path:
 * `cannot be sent: value.total is a Promise`.
 *
 * `encode` answers a plain `Uint8Array` that nobody changes. As with `Buffer.from`, small ones share blocks of 8 KiB: keep
 * `bytes.slice()` where a few of many are stored for long, and never transfer `bytes.buffer`. `decode` shares nothing.
 * Not for hashes and signatures: `canonical` is.
 */
export function cbor<T>({ compatible = false }: CborOptions = {}): Codec<T> {
  return (compatible ? first : current) as Codec<T>
}

// Nearly every value is plain and takes the short way in both directions; the general one decides about the rest, and about errors.
const current = codecOf(
  (value) => encodePlain(value) ?? encodeCbor(portable(value, (each) => (mayBeNumber(each) ? bigInteger(each) : each))),
  (bytes, int64) => decodeCbor(int64.length > 0 ? withNumbers(bytes, int64) : bytes),
)
const first = codecOf((value) => encodePlain(value, true) ?? encodeAsFirst(value), decodeCbor)

function codecOf(
  encode: (value: unknown) => Uint8Array,
  decodeOther: (bytes: Uint8Array, int64: readonly number[]) => unknown,
): Codec<unknown> {
  return Object.freeze<Codec<unknown>>({
    encode: (value) => {
      try {
        return encode(value)
      } catch (cause) {
        throw refusal('cannot be sent', 'value', value, encode, cause)
      }
    },
    decode: (bytes) => {
      const plain = decodePlain(bytes)
      if (plain !== OTHER) return plain
      const int64: number[] = []
      const fault = scanCbor(bytes, LIMITS, int64)
      if (fault !== undefined) throw new MosaikError('ERR_INVALID_DATUM', `not acceptable CBOR: ${fault}`, { datum: bytes })
      try {
        return decodeOther(bytes, int64)
      } catch (cause) {
        throw new MosaikError('ERR_INVALID_DATUM', `not acceptable CBOR: ${reasonOf(cause)}`, { cause, datum: bytes })
      }
    },
  })
}

/** To the byte. What that release refused is refused with today's reason. */
function encodeAsFirst(value: unknown): Uint8Array {
  try {
    const bytes = encodeCbor(value)
    if (scanCbor(bytes, LIMITS) === undefined) return bytes
  } catch {
    // Found again below.
  }
  portable(value, (each) => each)
  throw new NotData('is not plain data')
}

function reasonOf(cause: unknown): string {
  return cause instanceof Error ? cause.message : String(cause)
}
