import type { CanonicalLimits, CanonicalValue } from '@mosaik/core'
import { canonicalBounded, decodeCanonicalAt, Encoded, isScalarHead } from '@mosaik/core/internal'
import { appliesCodec, convertsReads, type Element, elementOf, type ElementType, LateType } from './element.ts'
import type { Schema } from './schema.ts'

const SCALAR_BYTES = 9
/** A buffer of its own takes more heap than a decoded value whose encoding is shorter than this. */
const MIN_DETACHED_BYTES = 128

/**
 * What reads have learned about a value under the collection's schema. `true`: the schema leaves it as it is. Otherwise
 * the reading holds the decoded value, so that a default which differs each time is the same in every read.
 */
export type Reading = true | { readonly data: unknown }

/** Remembers the readings of values that have no object of their own. `at` identifies the value. */
export interface Readings {
  readingAt(at: number): Reading | undefined
  setReading(at: number, reading: Reading): void
}

/** A value that a replica keeps encoded. Its bytes may move, but never change. */
export class StoredBytes extends Encoded {
  #home: Readings | undefined
  #at: number
  #reading: Reading | undefined

  constructor(bytes: Buffer, start: number, end: number, home?: Readings, at: number = 0) {
    super(bytes, start, end)
    this.#home = home
    this.#at = at
  }

  /** What holds the value, and identifies it by `at`. Undefined for a value outside a tree. */
  get home(): Readings | undefined {
    return this.#home
  }

  get at(): number {
    return this.#at
  }

  get reading(): Reading | undefined {
    return this.#home === undefined ? this.#reading : this.#home.readingAt(this.#at)
  }

  set reading(reading: Reading) {
    if (this.#home === undefined) this.#reading = reading
    else this.#home.setReading(this.#at, reading)
  }

  get isText(): boolean {
    return (this.bytes[this.start] as number) >> 5 === 3
  }

  decode(): CanonicalValue {
    return decodeCanonicalAt(this.bytes, this.start, this.end)
  }

  /** Copies the value into `bytes`, and lets go of the buffer in which it has arrived. */
  moveTo(bytes: Buffer, start: number, home?: Readings, at: number = 0): void {
    const { reading } = this
    if (this.length === this.bytes.length) bytes.set(this.bytes, start) // faster, and the case in a snapshot
    else this.bytes.copy(bytes, start, this.start, this.end)
    this.end = start + this.length
    this.bytes = bytes
    this.start = start
    this.#home = home
    this.#at = at
    if (reading !== undefined) this.reading = reading
  }
}

/** A value as a replica keeps it. */
export type Stored<T> = T | StoredBytes

/** An element whose `receive` leaves values encoded, except for numbers, booleans and null. */
export interface StoredElement<T> extends Element<Stored<T>> {
  valueOf(data: CanonicalValue): T
  copy(stored: Stored<T>): T
  /** Decodes a value without applying the schema. */
  open(stored: Stored<T>): T
  /** Like `open`, but the schema's view of the result is the one that reads return. The caller must not modify it. */
  asRead(stored: Stored<T>): T
}

/** Throws `ERR_INVALID_OPTION` for an invalid type. */
export function storedElementOf<T>(datum: ElementType<T>): StoredElement<T> {
  const element = elementOf(datum)
  const { typing, inspect } = element
  const hasCodec = appliesCodec(element)
  const keepsReadings = (): boolean => typing.schema !== undefined && !(typing instanceof LateType && typing.hadSchema)
  const open = (stored: Stored<T>): T => (stored instanceof StoredBytes ? element.valueOf(stored.decode()) : stored)
  const asRead = (stored: Stored<T>): T =>
    keepsReadings() && stored instanceof StoredBytes ? (read(stored, typing.schema as Schema) as T) : open(stored)
  return {
    ...element,
    layout: 'encoded',
    open,
    asRead,
    receive: (data) => {
      const given: unknown = data
      const stored = given instanceof Encoded ? new StoredBytes(given.bytes, given.start, given.end) : (given as T)
      // Every member must refuse what the codec refuses.
      if (hasCodec) element.receive(stored instanceof StoredBytes ? stored.decode() : data)
      return stored
    },
    inspect: inspect && ((stored, report) => typing.schema && inspect(open(stored), report)),
    dataOf: (stored) => (stored instanceof StoredBytes ? (stored as unknown as CanonicalValue) : element.dataOf(stored)),
    copy: (stored) => {
      if (!(stored instanceof StoredBytes)) return element.copy(stored)
      const value = asRead(stored)
      return !convertsReads(element) || (keepsReadings() && stored.reading === true) ? value : element.copy(value)
    },
  }
}

/** Like `storedElementOf`, for values that no `RecordTree` holds. Each gets its own buffer, or is decoded if it is small. */
export function detachingElementOf<T>(datum: ElementType<T>): StoredElement<T> {
  const element = storedElementOf(datum)
  const receive = (data: CanonicalValue): Stored<T> => {
    const stored = element.receive(data)
    return storedSizeOf(stored) < MIN_DETACHED_BYTES ? element.open(stored) : detached(stored)
  }
  return { ...element, receive }
}

/** Estimates the memory of a value that a `detachingElementOf` has received. */
export function detachedSizeOf(stored: unknown): number {
  return stored === undefined ? 0 : 2 * MIN_DETACHED_BYTES + storedSizeOf(stored)
}

function read(stored: StoredBytes, schema: Schema): unknown {
  const { reading } = stored
  if (typeof reading === 'object') return reading.data
  const data = stored.decode()
  if (reading === undefined) {
    const view = schema.view(data)
    if (view === data) stored.reading = true
    else if (typeof data === 'object' && hasDefaults(view, data)) stored.reading = { data }
  }
  return data
}

/** Whether a schema has filled in something that `data` lacks. A mere conversion gives the same result at each read. */
function hasDefaults(view: unknown, data: unknown): boolean {
  if (data === undefined || data === null) return view !== data
  if (typeof view !== 'object' || view === null || typeof data !== 'object' || ArrayBuffer.isView(view)) return false
  if (view instanceof Map || view instanceof Set) return true
  return Object.entries(view).some(([key, value]) => hasDefaults(value, (data as Record<string, unknown>)[key]))
}

/** Converts a result of `element.accept` to the form in which a replica would keep it. Throws `ERR_INVALID_DATUM`. */
export function storedOf<T>(element: StoredElement<T>, accepted: CanonicalValue, limits: CanonicalLimits): Stored<T> {
  const bytes = canonicalBounded(accepted, limits) as Buffer
  const data = isScalarHead(bytes[0] as number) ? decodeCanonicalAt(bytes, 0, bytes.length) : new Encoded(bytes, 0, bytes.length)
  return element.receive(data as CanonicalValue)
}

/** Returns a value that shares no buffer, so that keeping it keeps nothing else in memory. */
export function detached<T>(stored: Stored<T>): Stored<T> {
  if (!(stored instanceof StoredBytes)) return stored
  const copy = new StoredBytes(stored.bytes, stored.start, stored.end)
  copy.moveTo(Buffer.allocUnsafeSlow(stored.length), 0)
  if (stored.reading !== undefined) copy.reading = stored.reading
  return copy
}

/** Returns the size of a value's encoding. For a scalar, that is an upper bound. */
export function storedSizeOf(stored: unknown): number {
  return stored instanceof StoredBytes ? stored.length : SCALAR_BYTES
}

export function isSameStored(a: unknown, b: unknown): boolean {
  if (!(a instanceof StoredBytes && b instanceof StoredBytes)) return Object.is(a, b)
  return a.bytes.compare(b.bytes, b.start, b.end, a.start, a.end) === 0
}
