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
   * Caches the value that readers see for each stored object. A schema default, such as a random id, must be the same
   * in every read. Otherwise no `compareExchange` would succeed.
   */
  readonly #views = new WeakMap<object, unknown>()
  /**
   * Whether this member has stored a value that the schema itself rejects. This can happen because some schemas do not
   * accept their own output as input. Once it is true, data that the schema rejects is no longer reported as a
   * mismatch, since this member may have written that data.
   */
  #storesRejected = false
  #hasRejectedStored = false
  /**
   * True if the schema might reject a value that a read has returned, or a JSON copy of that value. Callers may pass
   * such values back as the `expected` argument of a compare-and-exchange.
   */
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
   * Returns the data to store for a value, which is normally the schema's output. Throws `ERR_INVALID_DATUM`.
   *
   * Some schemas convert a field's type, and would then reject their own output as input. Such fields are stored
   * unconverted, as the caller gave them. The schema can then still check the stored value and add defaults to it
   * later.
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
   * Returns a stored key as readers see it. The only possible change is that bytes become Buffers. The schema's
   * defaults are not applied, because adding a field would produce a different key.
   */
  keyView(data: unknown): unknown {
    return hasBytes(data) && hasBytes(this.parse(copyOf(data)), Buffer.isBuffer) ? withBuffers(data) : data
  }

  /** Whether the caller's value `given` equals the stored `data`, either as stored or as a read returns it. */
  matches(data: unknown, given: unknown): boolean {
    const view = this.view(data)
    return isCopyOf(view, given) || (view !== data && isCopyOf(data, given))
  }

  /**
   * Returns a predicate that is equivalent to `(data) => this.matches(data, given)`, but faster when searching many
   * values.
   */
  matcher(given: unknown): (data: unknown) => boolean {
    if (typeof given === 'object' || (typeof given === 'string' && isDateJson(given))) return (data) => this.matches(data, given)
    // Fast path for a scalar `given`: if the stored data has the same type, compare the two without running the schema.
    // Running it could not change the result. On a read, the schema either leaves a stored scalar unchanged or converts
    // it to another type. The only other type that can match a scalar is a Date, which matches a date string, and the
    // line above handles date strings.
    return (data) => (typeof data === typeof given ? isSameData(data, given) : this.matches(data, given))
  }

  /**
   * Prepares a compare-and-exchange. Converts the caller's expected value, `given`, to the data that members compare
   * with their stored value. `current` is the value on this replica.
   *
   * Throws `ERR_INVALID_DATUM` if `given` does not fit the schema and no read could have returned it. Such a value can
   * never match, so retrying would be pointless.
   */
  expected(given: unknown, current: unknown): unknown {
    if (current !== undefined && this.matches(current, given)) return current
    const output = this.#mayRejectReads ? this.parse(given) : this.#output(given)
    // Send `given` unchanged if the schema rejects it, or if the schema changes values on every parse. It may come from
    // an outdated read, so the comparison should fail rather than throw. A transformed `given` could match the stored
    // value by accident.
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
    // `view` is the stored data with the schema's defaults and conversions applied. Return the stored data instead in
    // two cases:
    // - `view` cannot be encoded.
    // - Applying the schema a second time would change `view`, as with a transform that wraps its input in an object.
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
