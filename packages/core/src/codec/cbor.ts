import { MosaikError } from '../check/error.ts'
import { decodeCbor, encodeCbor } from './cbor-vendor.ts'
import type { Codec } from './codec.ts'
import { NotData } from './data-form.ts'
import { refusal } from './explain.ts'
import { encodeGeneral, mayBeNumber } from './general-encode.ts'
import { decodePlain, OTHER } from './plain-decode.ts'
import { encodePlain } from './plain-encode.ts'
import { scanCbor } from './scan.ts'
import { ABANDONED_BYTES } from './size-limit.ts'

/**
 * Returns a copy of the CBOR bytes in which ambiguous 64-bit integers decode as numbers instead of bigints. An integer
 * is ambiguous if its sender may have meant either type (see `mayBeNumber`). The function rewrites each such integer as
 * a 64-bit float.
 *
 * `places` lists the offsets of all 64-bit integers in `bytes`.
 */
function withNumbers(bytes: Uint8Array, places: readonly number[]): Uint8Array {
  const copy = new Uint8Array(bytes)
  const view = new DataView(copy.buffer)
  for (const at of places) {
    const argument = view.getBigUint64(at + 1)
    const value = copy[at] === 0x1b ? argument : -1n - argument
    if (!mayBeNumber(value)) continue
    view.setUint8(at, 0xfb)
    view.setFloat64(at + 1, Number(value))
  }
  return copy
}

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
 * An error from `encode` states the path: `cannot be sent: value.total is a Promise`.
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

// Nearly all values are plain data, which the fast encoder and decoder handle. Other values take a slower path, which also
// reports the errors.
const current = codecOf((value) => encodePlain(value) ?? encodeGeneral(value), decodeCurrent)
const first = codecOf((value) => encodePlain(value, true) ?? encodeAsFirst(value), decodeCbor)

/**
 * Like `cbor()`, for a value that must fit into a message. `encode` throws `ERR_TOO_LARGE` at `ABANDONED_BYTES`, so the exact
 * limit is still to be checked.
 */
export const BOUNDED_CBOR: Codec<unknown> = codecOf(
  (value) => encodePlain(value, false, ABANDONED_BYTES) ?? encodeGeneral(value, ABANDONED_BYTES),
  decodeCurrent,
)

function decodeCurrent(bytes: Uint8Array, int64: readonly number[]): unknown {
  return decodeCbor(int64.length > 0 ? withNumbers(bytes, int64) : bytes)
}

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
    // Ignore the error from cbor-x. The call to `encodeGeneral` below throws a clearer one, which says why the value cannot
    // be encoded.
  }
  encodeGeneral(value)
  throw new NotData('is not plain data')
}

function reasonOf(cause: unknown): string {
  return cause instanceof Error ? cause.message : String(cause)
}
