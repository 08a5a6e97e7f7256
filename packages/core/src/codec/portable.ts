import { checkPropertyName, checkText, dataForm, isPlain, NotData } from './data-form.ts'
import { TooDeep } from './explain.ts'

const MAX_DEPTH = 64
const BIGINT_END = 1n << 512n

/**
 * Prepares a value for encoding with cbor-x. Returns a deep copy without class instances or objects from other
 * JavaScript realms. `bigintOf` converts each bigint. Throws `NotData` for a value that the receiver could not decode.
 */
export function portable(value: unknown, bigintOf: (value: bigint) => unknown, depth: number = 0): unknown {
  switch (typeof value) {
    case 'function':
    case 'symbol':
      throw new NotData(`is a ${typeof value}`)
    case 'string':
      checkText(value)
      return value
    case 'bigint':
      if (value >= BIGINT_END || value < -BIGINT_END) throw new NotData('is a bigint of more than 64 bytes')
      return bigintOf(value)
    case 'object':
      if (value === null) return value
      if (depth >= MAX_DEPTH) throw new TooDeep(MAX_DEPTH)
      return portableForm(value, (part) => portable(part, bigintOf, depth + 1))
    default:
      return value
  }
}

function portableForm(value: object, inner: (part: unknown) => unknown): unknown {
  const form = dataForm(value)
  if (Array.isArray(form)) return form.map((item) => inner(item))
  if (form instanceof Map) return new Map(Array.from(form, ([key, item]) => [inner(key), inner(item)]))
  if (form instanceof Set) return new Set(Array.from(form, (item) => inner(item)))
  if (!isPlain(form)) return form // dates, bytes and typed arrays contain no nested values to convert
  const fields = form as Record<string, unknown>
  if (Object.hasOwn(fields, '__proto__')) throw new NotData('has a property __proto__')
  for (const name of Object.keys(fields)) {
    checkPropertyName(name)
    fields[name] = inner(fields[name])
  }
  return fields
}
