import { inspect } from 'node:util'

/**
 * A thrown value on its way between threads. A structured clone alone would drop an error's code, fields and parts, and
 * would fail as a whole if one field held a function.
 */
export type PackedThrown =
  | { readonly value: unknown }
  | {
      readonly kind: 'error' | 'array' | 'object'
      readonly fields: readonly (readonly [key: string, PackedThrown, isEnumerable: boolean])[]
    }

/** Maximum number of objects that are taken apart. Further ones travel as text. */
const MAX_OBJECTS = 100
const CLASSES = [AggregateError, EvalError, RangeError, ReferenceError, SyntaxError, TypeError, URIError]

/** Never throws. What cannot be copied travels as text. */
export function packThrown(thrown: unknown, seen: Set<unknown> = new Set()): PackedThrown {
  try {
    const kind = kindOf(thrown)
    if (kind === undefined) return { value: copyOf(thrown) }
    if (seen.has(thrown) || seen.size >= MAX_OBJECTS) return { value: inspect(thrown, { depth: 0 }) }
    seen.add(thrown)
    const object = thrown as Readonly<Record<string, unknown>>
    const own = new Set(Object.keys(object))
    const usual = kind === 'error' ? ['name', 'message', 'stack', 'code', 'cause', 'errors'].filter((key) => key in object) : []
    return { kind, fields: Array.from(new Set([...usual, ...own]), (key) => [key, packThrown(object[key], seen), own.has(key)]) }
  } catch {
    return { value: 'a thrown value that cannot be read' }
  }
}

export function unpackThrown(packed: PackedThrown): unknown {
  if ('value' in packed) return packed.value
  const thrown = packed.kind === 'error' ? new Error() : packed.kind === 'array' ? [] : {}
  for (const [key, field, enumerable] of packed.fields)
    Object.defineProperty(thrown, key, { value: unpackThrown(field), enumerable, writable: true, configurable: true })
  if (thrown instanceof Error) Object.setPrototypeOf(thrown, (CLASSES.find(({ name }) => name === thrown.name) ?? Error).prototype)
  return thrown
}

function kindOf(value: unknown): 'error' | 'array' | 'object' | undefined {
  if (Error.isError(value) || value instanceof Error) return 'error'
  if (Array.isArray(value)) return 'array'
  return typeof value === 'object' && value !== null && Object.getPrototypeOf(value) === Object.prototype ? 'object' : undefined
}

function copyOf(value: unknown): unknown {
  try {
    return structuredClone(value)
  } catch {
    return inspect(value, { depth: 0 })
  }
}
