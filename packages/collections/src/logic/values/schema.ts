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
   * Suppresses false reports of schema mismatches. Some schemas reject their own output as input, and this becomes true
   * once this member has stored such an output. From then on, rejected data is not reported, since this member may have
   * written it.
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

  /** Whether the caller's value `given` equals the stored `data`, either as stored or as a read returns it. */
  matches(data: unknown, given: unknown): boolean {
    const view = this.view(data)
    return isCopyOf(view, given) || (view !== data && isCopyOf(data, given))
  }

  /** Returns a predicate that does the same as `matches` for a fixed `given`, optimized for searching many values. */
  matcher(given: unknown): (data: unknown) => boolean {
    if (typeof given === 'object' || (typeof given === 'string' && isDateJson(given))) return (data) => this.matches(data, given)
    // Fast path for a scalar `given`: if the stored data has the same type, compare the two without running the schema.
    // This is safe because a read either leaves a stored scalar unchanged or converts it to another type. A converted
    // value could match `given` only if it is a Date, and the line above handles that case.
    return (data) => (typeof data === typeof given ? isSameData(data, given) : this.matches(data, given))
  }

  /**
   * Prepares a compare-and-exchange: converts the caller's expected value, `given`, to the data that members compare
   * with their stored value. `current` is the value on this replica. Throws `ERR_INVALID_DATUM` if `given` neither fits
   * the schema nor can have come from a read, because no retry would succeed.
   */
  expected(given: unknown, current: unknown): unknown {
    if (current !== undefined && this.matches(current, given)) return current
    const output = this.#mayRejectReads ? this.parse(given) : this.#output(given)
    // `given` may come from an outdated read, so do not throw. Send it unchanged and let the comparison fail. Applying
    // the schema's transform could turn it into a false match.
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
    // `view` is the data with the schema's defaults and conversions. Fall back to the stored data if `view` cannot be
    // encoded. Also fall back if the schema would change `view` again, as with a transform that wraps its input in an
    // object.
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
