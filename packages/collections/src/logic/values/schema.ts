import { canonical, decodeCanonical, MosaikError, validateDatum, validateDecoded, withBuffers } from '@mosaik/core'
import type { CanonicalValue, StandardSchemaV1 } from '@mosaik/core'
import { copyOf } from './copy.ts'
import { invalidDatum, failureMessage } from '../invalid.ts'
import { completed, hasBytes, hasDatesOrBytes, isCopyOf, isSameData, unconverted } from './compare.ts'

/**
 * Wraps this member's schema for a collection's keys, values or priorities. It converts callers' values to stored data
 * before a command is sent, and converts stored data back when it is read. It has no influence on how a command is
 * applied, so members with different schemas keep the same state.
 */
export class Schema {
  readonly #schema: StandardSchemaV1
  /**
   * Caches the result of `view` for each stored object. A default such as a random id must be the same in every read,
   * or no `compareExchange` would succeed.
   */
  readonly #views = new WeakMap<object, unknown>()
  /**
   * True once this member has stored a schema output that the same schema rejects as input. From then on, no schema
   * mismatch is reported for stored data, since this member may have written that data itself.
   */
  #storesRejected = false
  #hasRejectedStored = false
  /** True if a caller might pass back a value from a read (or its JSON copy) that the schema rejects. */
  #mayRejectReads = false

  constructor(schema: StandardSchemaV1) {
    this.#schema = schema
  }

  /** Whether a read may have returned stored data that the schema rejects. */
  get hasRejectedStored(): boolean {
    return this.#hasRejectedStored
  }

  /** Returns the schema's output for `value`, or undefined if the schema rejects it. */
  parse(value: unknown): unknown {
    try {
      return validateDecoded(this.#schema, value)
    } catch {
      return undefined
    }
  }

  /** Returns the reason why stored data does not fit the schema, or undefined if it fits. */
  misfit(data: unknown): string | undefined {
    try {
      validateDecoded(this.#schema, copyOf(data)) // a schema may write defaults into its input
      return undefined
    } catch (cause) {
      this.#hasRejectedStored = true
      return this.#storesRejected ? undefined : failureMessage(cause)
    }
  }

  /**
   * Returns the data to store for a key or priority: the schema's output, which decides equality and order. Throws
   * `ERR_INVALID_DATUM`.
   */
  storeOutput(value: unknown): unknown {
    const output = this.#output(value)
    if (output !== value && this.parse(output) === undefined) this.#storesRejected = true
    return output
  }

  /**
   * Returns the data to store for a value, which is normally the schema's output. Some schemas convert types and then
   * reject their own output as input. In that case the converted fields are stored as the caller gave them, so that the
   * schema can still check the value and add defaults later. Throws `ERR_INVALID_DATUM`.
   */
  store(value: unknown): unknown {
    return this.#stored(value, this.#output(value))
  }

  /**
   * Returns stored data as readers see it: with the schema's defaults and type conversions applied, and with Buffers
   * restored. Data that the schema rejects is returned unchanged. Callers must copy the result.
   */
  view(data: unknown): unknown {
    if (typeof data !== 'object' || data === null) return this.#viewOf(data)
    let view = this.#views.get(data)
    if (view === undefined) this.#views.set(data, (view = this.#viewOf(data)))
    return view
  }

  /**
   * Returns a stored key as readers see it. Adding a default would make it a different key, so the only change is that
   * bytes may become Buffers.
   */
  keyView(data: unknown): unknown {
    return hasBytes(data) && hasBytes(this.parse(copyOf(data)), Buffer.isBuffer) ? withBuffers(data) : data
  }

  /**
   * Whether the caller's value `given` equals the stored `data`, or equals the value that a read returns for `data`.
   */
  matches(data: unknown, given: unknown): boolean {
    const view = this.view(data)
    return isCopyOf(view, given) || (view !== data && isCopyOf(data, given))
  }

  /** Returns a predicate that does the same as `matches` for a fixed `given`, optimized for searching many values. */
  matcher(given: unknown): (data: unknown) => boolean {
    if (typeof given === 'object' || (typeof given === 'string' && isDateJson(given))) return (data) => this.matches(data, given)
    // Fast path when `given` is a scalar: compare it directly with stored data of the same type, without running the
    // schema. This is safe because a read either returns a stored scalar unchanged or converts it to another type.
    // After such a conversion only a Date could still match `given`, and that case was handled above.
    return (data) => (typeof data === typeof given ? isSameData(data, given) : this.matches(data, given))
  }

  /**
   * Translates the `expected` argument of a compare-and-exchange (`given`) into the data that members compare with
   * their stored value. `current` is the value on this replica. Throws `ERR_INVALID_DATUM` if `given` does not fit the
   * schema and cannot have come from a read, since no retry would succeed.
   */
  expected(given: unknown, current: unknown): unknown {
    if (current !== undefined && this.matches(current, given)) return current
    const output = this.#mayRejectReads ? this.parse(given) : this.#output(given)
    // `given` may come from an outdated read. Send it unchanged, so that the comparison simply fails: throwing would be
    // wrong, and the schema's transform could turn it into a false match.
    if (output === undefined || !this.isSettled(output)) return given
    return current !== undefined && this.matches(current, output) ? current : this.#stored(given, output)
  }

  /** Whether parsing an output again leaves it unchanged. False for a schema that doubles numbers, for example. */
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
    if (output === data) return data // a scalar that the schema leaves unchanged
    const merged = completed(data, output)
    const view = merged === data ? data : asData(merged)
    const again = view === data ? output : this.parse(copyOf(view))
    this.#mayRejectReads ||= again === undefined || hasDatesOrBytes(data) || (view !== data && hasDatesOrBytes(view))
    // Return the stored data unchanged if `view` (the data with the schema's defaults and conversions) cannot be
    // encoded, or if a second pass through the schema would change `view` again. A transform that wraps its input in an
    // object does that.
    if (view === undefined || (view !== data && completed(view, again) !== view)) return data
    return hasBytes(view) && hasBytes(output, Buffer.isBuffer) ? withBuffers(view) : view
  }
}

/** Whether `text` may be the JSON form of a Date. */
function isDateJson(text: string): boolean {
  return text.length >= 24 && text.endsWith('Z')
}

/** Returns `value` as a member would decode it, or undefined if it cannot be stored. */
function asData(value: unknown): unknown {
  try {
    return decodeCanonical(canonical(value as CanonicalValue))
  } catch (cause) {
    if (MosaikError.is(cause)) return undefined
    throw cause
  }
}
