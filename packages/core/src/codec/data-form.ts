import { types } from 'node:util'
import { isBytes } from '../check/bytes.ts'
import { copyOfDate } from './dates.ts'
import { typedArrayView } from './typed-arrays.ts'

/**
 * Thrown for a value that cannot be encoded. The message has no subject (`is a Promise`), because the value's path is
 * put in front of it later.
 */
export class NotData extends Error {}

/**
 * Maximum number of elements read from an iterable; a longer one is rejected. It could not be sent anyway, because each
 * element takes at least a byte and no message exceeds 16 MiB.
 */
const MAX_ELEMENTS = 2 ** 24

export const HALF_A_PAIR = 'half a surrogate pair, as text has that was cut within a character'

/** Throws `NotData` for text with a lone surrogate, which UTF-8 cannot represent. */
export function checkText(text: string): void {
  if (!text.isWellFormed()) throw new NotData(`has ${HALF_A_PAIR}`)
}

/** Like `checkText`, for the name of a property. */
export function checkPropertyName(name: string): void {
  if (!name.isWellFormed()) throw new NotData(`has the property ${JSON.stringify(name)}, whose name has ${HALF_A_PAIR}`)
}

/** An iterable that is encoded as an array. An encoder reads one element at a time, so it can stop at its limit. */
export class Sequence {
  readonly #iterable: Iterable<unknown>

  constructor(iterable: Iterable<unknown>) {
    this.#iterable = iterable
  }

  *[Symbol.iterator](): Generator<unknown, void> {
    let count = 0
    for (const element of this.#iterable) {
      if (++count > MAX_ELEMENTS) throw new NotData(`has more than ${MAX_ELEMENTS} elements`)
      yield element
    }
  }
}

/**
 * Converts an object to one of the forms that the encoders support: an array, Map, Set, Date, `Uint8Array`, typed array,
 * `Sequence` or plain object. All encoders use this function. It does not convert nested values.
 *
 * - An iterable of any other type becomes a `Sequence`.
 * - A class instance becomes a plain object with the instance's own enumerable properties.
 * - The object may come from another JavaScript realm. The result belongs to this realm, unless it is an array.
 *
 * Throws `NotData` for objects whose content would be lost, and for keyed collections other than Maps, such as
 * `Headers`.
 */
export function dataForm(value: object): object {
  if (isPlain(value)) return { ...value } // plain objects are the most common case, so they are checked early
  if (Array.isArray(value)) return value
  if (types.isDate(value)) return copyOfDate(value)
  if (types.isMap(value)) return new Map(value)
  if (types.isSet(value)) return new Set(value)
  if (types.isAnyArrayBuffer(value)) return new Uint8Array(value)
  if (ArrayBuffer.isView(value)) return isBytes(value) ? bytesOf(value) : (typedArrayView(value) ?? refuseView(value))
  if (Error.isError(value) || types.isBoxedPrimitive(value) || typeof (value as { then?: unknown }).then === 'function')
    return refuse(value)
  if (Symbol.iterator in value)
    return isKeyed(value)
      ? refuse(value, '; convert it with new Map(value), Object.fromEntries(value) or Array.from(value)')
      : new Sequence(value as Iterable<unknown>)
  return Object.keys(value).length > 0 ? { ...value } : refuse(value)
}

/** Returns true if the object's prototype is null or the `Object.prototype` of any realm. */
export function isPlain(value: object): boolean {
  const prototype: unknown = Object.getPrototypeOf(value)
  return prototype === null || prototype === Object.prototype || Object.getPrototypeOf(prototype) === null
}

/** Whether iterating yields the collection's `[key, value]` entries, as it does for `Headers`, `URLSearchParams` and `FormData`. */
function isKeyed(value: { readonly [Symbol.iterator]: unknown; readonly entries?: unknown }): boolean {
  return value[Symbol.iterator] === value.entries
}

function bytesOf({ buffer, byteOffset, byteLength }: ArrayBufferView): Uint8Array {
  return new Uint8Array(buffer, byteOffset, byteLength)
}

/** Refuses one of the two views that the encoders do not support: a `Float16Array` or a `DataView`. */
function refuseView(value: ArrayBufferView): never {
  const conversion = types.isDataView(value)
    ? 'new Uint8Array(value.buffer, value.byteOffset, value.byteLength)'
    : 'Float32Array.from(value)'
  return refuse(value, `; convert it with ${conversion}`)
}

function refuse(value: object, advice: string = ''): never {
  throw new NotData(describeKind(value) + advice)
}

/** Names an object's class, as in `is a Promise`. */
export function describeKind(value: object): string {
  const name = (value.constructor as { name?: unknown } | undefined)?.name
  const known = typeof name === 'string' && name !== '' ? name : tagOf(value)
  const namesake = /^(?:Array|Date|Map|Object|Set)$/.test(known) ? ', but not the built-in one' : ''
  return `is ${/^[AEIO]/.test(known) ? 'an' : 'a'} ${known}${namesake}`
}

function tagOf(value: object): string {
  return Object.prototype.toString.call(value).slice(8, -1)
}
