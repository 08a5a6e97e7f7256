import { type CanonicalValue, type Codec, type Datum, MosaikError } from '@mosaik/core'
import { canonicalBounded, canonicalPooled, decodePartly, isBytes, type Layout } from '@mosaik/core/internal'
import { copyOf } from './copy.ts'
import { noteDecoded } from './heap-size.ts'
import { invalidDatum, failureMessage } from '../invalid.ts'
import { checkPriority } from '../keys/order.ts'
import { REFUSALS } from '../refusals.ts'
import { Schema } from './schema.ts'

/** The role of a value in a collection's entry. The elements of a Vec or Set count as `value`. */
export type Part = 'key' | 'value' | 'priority'

/** Reports a *misfit*: a received value that this member's schema rejects. `reason` is the schema's error message. */
export type ReportMisfit = (part: Part, reason: string) => void

/** What a program has said about the type of an {@link Element}. Only that of a {@link LateType} changes. */
export interface Typing {
  readonly schema: Schema | undefined
  readonly hasCodec: boolean
}

/**
 * The type of a part of a collection in a database. Its machine exists before a handle brings the type, so it stores plain
 * data, and only writers and readers run the codec.
 */
export class LateType implements Typing {
  schema: Schema | undefined
  hasCodec = false
  /** Whether values have been read under another schema. What those reads have learned is void. */
  hadSchema = false
  #datum: Datum<unknown> | undefined
  #bound: Element<unknown> = unchecked
  #part: Part = 'value'
  #isIdentity = false

  bind(datum: Datum<unknown> | undefined): void {
    if (datum === this.#datum) return
    this.hadSchema ||= this.schema !== undefined
    this.#datum = datum
    this.#bound = elementOf(datum, this.#part, this.#isIdentity)
    Object.assign(this, this.#bound.typing)
  }

  element(part: Part, isIdentity: boolean): Element<unknown> {
    this.#part = part
    this.#isIdentity = isIdentity
    const decode = (data: unknown): unknown => this.#bound.receive(copyOf(data) as CanonicalValue)
    return {
      ...unchecked,
      typing: this,
      accept: (value) => this.#bound.accept(value),
      inspect: (value, report) => this.#bound.inspect?.(value, report),
      dataOfGiven: (value) => this.#bound.dataOf(value),
      valueOf: isIdentity ? (data) => (this.hasCodec ? decode(data) : this.#bound.valueOf(data)) : plain.valueOf,
      copy: (data) => (this.hasCodec ? decode(data) : this.#bound.copy(data)),
    }
  }
}

/** A type as a machine takes it. */
export type ElementType<T> = Datum<T> | LateType | undefined

/** Whether a reader needs `copy` even for a value that `valueOf` has just created. */
export function convertsReads({ typing }: Pick<Element<unknown>, 'typing'>): boolean {
  return typing.schema !== undefined || (typing.hasCodec && typing instanceof LateType)
}

/** Whether the machine runs a program's codec, and stores what it returns. */
export function appliesCodec({ typing }: Pick<Element<unknown>, 'typing'>): boolean {
  return typing.hasCodec && !(typing instanceof LateType)
}

/**
 * The type of a collection's keys, values or priorities. It converts between the user's values and plain data. Plain
 * data is the form in which members send and compare values.
 *
 * Members may have different schemas, but must all keep the same state. A replica therefore stores received data even
 * if its own schema rejects it.
 */
export interface Element<T> {
  readonly typing: Typing
  /** Set if `receive` takes data that has been left encoded. */
  readonly layout?: Layout
  /** Validates a caller's value and converts it to data. Throws `ERR_INVALID_DATUM`. */
  accept(value: unknown): CanonicalValue
  /**
   * Converts received data to a value. Throws `ERR_INVALID_DATUM` if that is impossible. It does not check the schema:
   * members may have different schemas, but must all accept and refuse the same commands.
   */
  receive(data: CanonicalValue): T
  /**
   * Checks a received value against the schema, and calls `report` instead of throwing if it does not fit. Undefined if
   * there is no schema.
   */
  readonly inspect: ((value: T, report: ReportMisfit) => void) | undefined
  /** Converts a stored value to data without validating it. `valueOf` does the reverse. */
  dataOf(value: T): CanonicalValue
  valueOf(data: CanonicalValue): T
  /** Like `dataOf`, for a value that a caller looks up. */
  dataOfGiven(value: T): CanonicalValue
  /** Returns a copy of a stored value for a reader, with the schema's defaults filled in. */
  copy(value: T): T
}

/**
 * Creates an `Element`: the object that converts a collection's keys, values or priorities to and from their stored
 * form.
 *
 * `datum` describes their type. It must be a schema, a codec or undefined; anything else throws `ERR_INVALID_OPTION`.
 *
 * If `isIdentity` is true, the `Element` stores exactly the schema's output, and adds no defaults on a read. Keys and
 * priorities need that, because their stored form identifies or orders the entries.
 */
export function elementOf<T>(datum: ElementType<T>, part: Part = 'value', isIdentity: boolean = false): Element<T> {
  if (datum === undefined) return unchecked as Element<T>
  if (datum instanceof LateType) return datum.element(part, isIdentity) as Element<T>
  if ('~standard' in datum) return ofSchema(new Schema(datum), part, isIdentity)
  if (typeof datum.encode === 'function' && typeof datum.decode === 'function') return ofCodec(datum)
  throw new MosaikError(
    'ERR_INVALID_OPTION',
    'a key or value type is invalid: it must be a Standard Schema (zod, valibot, arktype …) or a codec with encode and decode',
  )
}

const plain = {
  dataOf: (value: unknown): CanonicalValue => value as CanonicalValue,
  valueOf: (data: CanonicalValue): unknown => data,
  copy: copyOf,
}

/**
 * The element type used when no schema or codec is given. A value that cannot be stored fails later, when it is
 * encoded.
 */
const unchecked: Element<unknown> = {
  accept: (value) => present(value, value) as CanonicalValue,
  receive: (data) => data,
  inspect: undefined,
  typing: { schema: undefined, hasCodec: false },
  dataOfGiven: plain.dataOf,
  ...plain,
}

function ofSchema<T>(schema: Schema, part: Part, isIdentity: boolean): Element<T> {
  const view = (value: unknown): T => (isIdentity ? schema.keyView(value) : schema.view(value)) as T
  return {
    typing: { schema, hasCodec: false },
    accept: (value) => (isIdentity ? schema.storeOutput(value) : schema.store(value)) as CanonicalValue,
    receive: (data) => data as T,
    inspect: (value, report) => {
      const reason = schema.misfit(value)
      if (reason !== undefined) report(part, reason)
    },
    dataOf: plain.dataOf,
    dataOfGiven: plain.dataOf,
    valueOf: isIdentity ? view : (data) => data as T,
    copy: (value) => copyOf(view(value)),
  }
}

/**
 * Creates the element type for a custom codec. Values are compared by their encoded bytes. The codec must therefore
 * give equal bytes for equal values, and decoding and re-encoding must reproduce the bytes.
 */
function ofCodec<T>(codec: Codec<T>): Element<T> {
  const receive = (data: CanonicalValue): T => {
    if (!isBytes(data)) throw invalidDatum(REFUSALS.noBytes, data)
    const { value, again } = readWith(codec, data)
    if (!isSame(again, data)) throw invalidDatum(REFUSALS.otherBytes, data)
    noteDecoded(value, data.length)
    return value
  }
  return {
    accept: (value) => {
      const data = guarded(present(value, value), () => codec.encode(value as T))
      if (!isBytes(data)) throw invalidDatum('the codec did not return a Uint8Array', value)
      receive(data)
      return data
    },
    receive,
    inspect: undefined,
    typing: { schema: undefined, hasCodec: true },
    dataOf: (value) => codec.encode(value),
    dataOfGiven: (value) => codec.encode(value),
    valueOf: (data) => codec.decode(data as Uint8Array),
    // Copy the value by encoding and decoding it. The encoded bytes are copied too, because `encode` may return the
    // value's own buffer, and `decode` a view of its input.
    copy: (value) => (typeof value === 'object' && value !== null ? codec.decode(new Uint8Array(codec.encode(value))) : value),
  }
}

/**
 * Decodes data with the user's codec and encodes it again.
 *
 * If the codec throws, its error is wrapped in one with a fixed message. The message becomes part of a replicated
 * reply, so it must be the same on every member. The codec's own message might not be.
 */
function readWith<T>(codec: Codec<T>, data: Uint8Array): { readonly value: T; readonly again: Uint8Array } {
  try {
    const value = codec.decode(data)
    return { value, again: codec.encode(value) }
  } catch (cause) {
    throw new MosaikError('ERR_INVALID_DATUM', REFUSALS.unreadable, { cause, datum: data })
  }
}

/** Runs the user's code, and wraps anything that it throws in `ERR_INVALID_DATUM`. */
function guarded<R>(datum: unknown, run: () => R): R {
  try {
    return run()
  } catch (cause) {
    throw new MosaikError('ERR_INVALID_DATUM', `the value is not valid for the collection's type: ${failureMessage(cause)}`, {
      cause,
      datum,
    })
  }
}

function present<T>(value: T, datum: unknown): T {
  if (value === undefined) throw invalidDatum('undefined cannot be stored', datum)
  return value
}

/** Whether `a` and `b` are equal by value. False if `a` cannot be encoded. */
export function sameElement<T>(element: Element<T>, a: T, b: T): boolean {
  return a === b || sameAs(element, a)(b)
}

/** Returns a test for equality with `value`, which is encoded only once. */
export function sameAs<T>({ dataOf }: Element<T>, value: T, convert: Element<T>['dataOf'] = dataOf): (other: T) => boolean {
  try {
    const wanted = convert(value)
    if (typeof wanted !== 'object' || wanted === null) return (other) => sameScalar(dataOf(other), wanted)
    const bytes = canonicalBounded(wanted)
    return (other) => {
      const data = dataOf(other)
      return typeof data === 'object' && data !== null && isSame(canonicalPooled(data), bytes)
    }
  } catch {
    return () => false
  }
}

/** Compares scalars such that -0 equals 0 and NaN equals NaN. */
function sameScalar(a: CanonicalValue, b: CanonicalValue): boolean {
  return a === b || (Number.isNaN(a) && Number.isNaN(b))
}

/** Encodes a value for a snapshot item. */
export function encodeElement<T>(element: Element<T>, value: T): Uint8Array {
  return canonicalPooled(element.dataOf(value))
}

/**
 * Converts the data of a snapshot item to a value. If the value does not fit the schema, calls `report` and still
 * returns the value. Throws `ERR_INVALID_DATUM` if the data cannot be converted.
 */
export function receiveElement<T>(element: Element<T>, data: CanonicalValue, report: ReportMisfit): T {
  const value = element.receive(data)
  element.inspect?.(value, report)
  return value
}

/**
 * Decodes the value of a snapshot item, and calls `report` if the schema rejects it. Throws `ERR_INVALID_DATUM` or
 * `ERR_PROTOCOL`.
 */
export function decodeElement<T>(element: Element<T>, bytes: Uint8Array, report: ReportMisfit): T {
  return receiveElement(element, decodePartly(bytes, element.layout), report)
}

/**
 * Creates the `Element` (the object that checks and converts values) for a collection's keys or a Set's elements. In
 * addition to the usual checks, it refuses NaN.
 */
export function keyElementOf<K>(datum: ElementType<K>, part: Part = 'key'): Element<K> {
  const element = elementOf(datum, part, true)
  const ordered = (data: CanonicalValue): CanonicalValue => {
    if (Number.isNaN(data)) throw invalidDatum('NaN cannot be a key: it equals nothing', data, REFUSALS.nanKey)
    return data
  }
  return { ...element, accept: (value) => ordered(element.accept(value)), receive: (data) => element.receive(ordered(data)) }
}

/** Creates the `Element` for priorities. In addition to the usual checks, it refuses values that cannot be ordered. */
export function priorityElementOf<P>(datum: ElementType<P>): Element<P> {
  const element = elementOf(datum, 'priority', true)
  return {
    ...element,
    accept: (value) => {
      const data = element.accept(value)
      checkPriority(element.valueOf(data))
      return data
    },
    receive: (data) => {
      const value = element.receive(data)
      checkPriority(value)
      return value
    },
  }
}

function isSame(a: Uint8Array, b: Uint8Array): boolean {
  return Buffer.compare(a, b) === 0
}
