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

/** Options of `cbor`. */
export interface CborOptions {
  /**
   * Whether to read and write exactly as release 0.1.0 did. Use it for bytes stored with that release, and for state
   * that must be identical on 0.1.0 and newer members. Default: false.
   *
   * This mode differs from the normal one in two ways:
   * - 64-bit integers from 2³² to 2⁵³ decode as bigints.
   * - It accepts `Headers`, strings with a lone surrogate, and objects whose content is lost in encoding. The normal
   *   mode rejects these values, because they do not decode to what was encoded.
   */
  readonly compatible?: boolean
}

const LIMITS = { depth: 64 }

/**
 * Returns the default codec. It encodes plain data as CBOR, including `Uint8Array`, `bigint`, `Date`, `Map`, `Set` and
 * typed arrays. It does not check that a value is a `T`, so use a schema ({@link Datum}) if the writer is not trusted.
 * For hashes and signatures, use `canonical` instead.
 *
 * Class instances arrive as plain objects with their own properties, Buffers and ArrayBuffers as `Uint8Array`, and
 * other iterables as arrays.
 *
 * Both directions throw `ERR_INVALID_DATUM`, with the value or the bytes in `error.datum`, for:
 *
 * - values that are not data: functions, Promises, regular expressions, cycles, keyed collections such as `Headers` and
 *   `URLSearchParams`, and strings with a lone surrogate;
 * - nesting deeper than 64 levels, and bigints of more than 64 bytes;
 * - malformed bytes.
 *
 * An error from `encode` gives the path: `cannot be sent: value.total is a Promise`.
 *
 * The result of `decode` shares no memory with its input. `encode` returns a plain `Uint8Array` that is never modified
 * afterwards. As with `Buffer.from`, small results of `encode` share blocks of 8 KiB. This has two consequences:
 *
 * - Never transfer `bytes.buffer`, because other results may lie in it.
 * - A result keeps its whole block in memory. If you keep only a few of many results for long, copy them with
 *   `bytes.slice()`.
 */
export function cbor<T>({ compatible = false }: CborOptions = {}): Codec<T> {
  return (compatible ? first : current) as Codec<T>
}

// Nearly all values are plain data, which the fast encoder and decoder handle. Other values go through cbor-x, and
// errors are reported on that slower path.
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

/**
 * Encodes a value byte for byte as release 0.1.0 did. Values that 0.1.0 rejected are still rejected, but with today's
 * error messages.
 */
function encodeAsFirst(value: unknown): Uint8Array {
  try {
    const bytes = encodeCbor(value)
    if (scanCbor(bytes, LIMITS) === undefined) return bytes
  } catch {
    // Ignore the error from cbor-x. The call to `portable` below throws a clearer one, which says why the value cannot
    // be encoded.
  }
  portable(value, (each) => each)
  throw new NotData('is not plain data')
}

function reasonOf(cause: unknown): string {
  return cause instanceof Error ? cause.message : String(cause)
}
