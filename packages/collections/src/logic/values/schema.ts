import { canonical, decodeCanonical, MosaikError, validateDatum, validateDecoded, withBuffers } from '@mosaik/core'
import type { CanonicalValue, StandardSchemaV1 } from '@mosaik/core'
import { copyOf } from './copy.ts'
import { invalidDatum, failureMessage } from '../invalid.ts'
import { completed, hasBytes, hasDatesOrBytes, isCopyOf, isSameData, unconverted } from './compare.ts'

/**
 * This member's schema for one part of a collection. It converts between what callers hold and what is stored, before a command is sent and
 * after a value is read. It has no influence on how a command is applied, so members with different schemas keep the same state.
 */
export class Schema {
  readonly #schema: StandardSchemaV1
  /** Views of stored objects. A default such as a random id must be the same in every read, or no `compareExchange` would succeed. */
  readonly #views = new WeakMap<object, unknown>()
  /** Whether this member has stored an output that is not valid input. Rejections of stored data then prove nothing. */
  #storesRejected = false
  #hasRejectedStored = false
  /** Whether the schema may reject a value that a read has returned, or its copy through JSON. */
  #mayRejectReads = false

  constructor(schema: StandardSchemaV1) {
    this.#schema = schema
  }

  /** Whether a read may have returned stored data that the schema rejects. */
  get hasRejectedStored(): boolean {
    return this.#hasRejectedStored
  }

  /** The output for `value`. Undefined if the schema rejects it. */
  parse(value: unknown): unknown {
    try {
      return validateDecoded(this.#schema, value)
    } catch {
      return undefined
    }
  }

  /** Why stored data does not fit. Undefined if it fits. */
  misfit(data: unknown): string | undefined {
    try {
      validateDecoded(this.#schema, copyOf(data)) // a schema may write defaults into its input
      return undefined
    } catch (cause) {
      this.#hasRejectedStored = true
      return this.#storesRejected ? undefined : failureMessage(cause)
    }
  }

  /** The data to store for a key or a priority: the output, which decides equality and order. Throws `ERR_INVALID_DATUM`. */
  storeOutput(value: unknown): unknown {
    const output = this.#output(value)
    if (output !== value && this.parse(output) === undefined) this.#storesRejected = true
    return output
  }

  /**
   * The data to store for a value: the output. If the schema rejects its own output, the converted parts are stored as they were given, so that
   * the schema can check the value and add defaults to it later. Throws `ERR_INVALID_DATUM`.
   */
  store(value: unknown): unknown {
    return this.#stored(value, this.#output(value))
  }

  /** Stored data as readers see it: with defaults, converted types and Buffers. Data that does not fit is returned as it is. Callers must copy it. */
  view(data: unknown): unknown {
    if (typeof data !== 'object' || data === null) return this.#viewOf(data)
    let view = this.#views.get(data)
    if (view === undefined) this.#views.set(data, (view = this.#viewOf(data)))
    return view
  }

  /** A stored key as readers see it. A default would make it another key, so only its bytes can change, into Buffers. */
  keyView(data: unknown): unknown {
    return hasBytes(data) && hasBytes(this.parse(copyOf(data)), Buffer.isBuffer) ? withBuffers(data) : data
  }

  /** Whether `given` is the stored data, or a copy of what a read returns for it. */
  matches(data: unknown, given: unknown): boolean {
    const view = this.view(data)
    return isCopyOf(view, given) || (view !== data && isCopyOf(data, given))
  }

  /** Returns a test like `matches`, for a search through many values. */
  matcher(given: unknown): (data: unknown) => boolean {
    if (typeof given === 'object' || (typeof given === 'string' && isDateJson(given))) return (data) => this.matches(data, given)
    // A view is the stored scalar itself or has another type. Only as a Date can it match another scalar of the stored type.
    return (data) => (typeof data === typeof given ? isSameData(data, given) : this.matches(data, given))
  }

  /**
   * The data that members must compare with, for a caller that expects `given` while this replica holds `current`. Throws `ERR_INVALID_DATUM`
   * if `given` neither fits nor can come from a read: no retry would succeed.
   */
  expected(given: unknown, current: unknown): unknown {
    if (current !== undefined && this.matches(current, given)) return current
    const output = this.#mayRejectReads ? this.parse(given) : this.#output(given)
    // A stale read must fail the comparison. It must neither throw nor be transformed into a match.
    if (output === undefined || !this.isSettled(output)) return given
    return current !== undefined && this.matches(current, output) ? current : this.#stored(given, output)
  }

  /** False for an output that the schema would transform again, as one that doubles numbers does. */
  isSettled(output: unknown): boolean {
    const again = this.parse(output)
    return again === undefined || isSameData(again, output)
  }

  #output(value: unknown): unknown {
    const output = validateDatum(this.#schema, value)
    if (output === undefined) throw invalidDatum('undefined cannot be stored', value)
    return output
  }

  #stored(value: unknown, output: unknown): unknown {
    if (output === value || this.parse(output) !== undefined) return output
    const input = asData(unconverted(output, value))
    if (input !== undefined && this.parse(copyOf(input)) !== undefined && isSameData(this.#viewOf(input), output)) return input
    this.#storesRejected = true
    return output
  }

  #viewOf(data: unknown): unknown {
    const output = this.parse(copyOf(data))
    if (output === data) return data // a scalar that fits
    const merged = completed(data, output)
    const view = merged === data ? data : asData(merged)
    const again = view === data ? output : this.parse(copyOf(view))
    this.#mayRejectReads ||= again === undefined || hasDatesOrBytes(data) || (view !== data && hasDatesOrBytes(view))
    // A transform that wraps its input would wrap the stored output again.
    if (view === undefined || (view !== data && completed(view, again) !== view)) return data
    return hasBytes(view) && hasBytes(output, Buffer.isBuffer) ? withBuffers(view) : view
  }
}

/** Whether `text` may be what JSON makes of a Date. */
function isDateJson(text: string): boolean {
  return text.length >= 24 && text.endsWith('Z')
}

/** `value` as a member would decode it. Undefined if it cannot be stored. */
function asData(value: unknown): unknown {
  try {
    return decodeCanonical(canonical(value as CanonicalValue))
  } catch (cause) {
    if (MosaikError.is(cause)) return undefined
    throw cause
  }
}
