import { MosaikError } from '@mosaik/core'
import { isBytes } from '@mosaik/core/internal'

/** Limits on the size of a consumer's `where` filter, which the producer must evaluate for every datum. */
const MAX_FIELDS = 64
const MAX_CHOICES = 256
export const MAX_DEPTH = 8
const MAX_CRITERIA_VALUES = 1024

/** Returns whether a datum matches. Never throws. */
export type Matcher = (datum: unknown) => boolean
type Test = (value: unknown) => boolean

const OPERATORS: ReadonlySet<string> = new Set(['gt', 'gte', 'lt', 'lte', 'in'])

/**
 * Compiles criteria (a consumer's `where` filter) into a predicate.
 *
 * The criteria map field names to rules. A datum matches if it has all of these fields, and each satisfies its rule. A
 * rule is one of:
 * - an object that uses only the operators `gt`, `gte`, `lt`, `lte` and `in`;
 * - any other value, which the field must deeply equal.
 *
 * Numbers and bigints are compared numerically, and text by UTF-16 code units. Other types have no order.
 *
 * Throws `ERR_PROTOCOL` for criteria that are malformed or exceed the limits.
 */
export function compileCriteria(criteria: unknown): Matcher {
  if (!isRecord(criteria)) throw refuse('expected an object that maps field names to rules')
  const fields = Object.entries(criteria)
  if (fields.length > MAX_FIELDS) throw refuse(`the filter has ${fields.length} fields; at most ${MAX_FIELDS} are allowed`)
  const budget = { nodes: MAX_CRITERIA_VALUES }
  const tests = fields.map(([field, rule]): readonly [string, Test] => [field, compileRule(field, rule, budget)])
  return (datum) => {
    if (typeof datum !== 'object' || datum === null) return tests.length === 0
    for (const [field, test] of tests) {
      if (!test(read(datum, field))) return false
    }
    return true
  }
}

/** Reads a field, which may be a getter of an application's class. A getter that throws counts as undefined. */
function read(datum: object, field: string): unknown {
  try {
    return (datum as Record<string, unknown>)[field]
  } catch {
    return undefined
  }
}

function compileRule(field: string, rule: unknown, budget: { nodes: number }): Test {
  if (!isRecord(rule) || !isOperators(rule)) {
    measure(rule, budget, 0)
    return (value) => same(value, rule)
  }
  const tests = Object.entries(rule).map(([operator, bound]): Test => {
    if (operator === 'in') return compileChoices(field, bound, budget)
    if (!isOrdered(bound)) throw refuse(`${field}.${operator} must be a number, a bigint or text`)
    return compileBound(operator, bound)
  })
  return tests.length === 1 && tests[0] !== undefined ? tests[0] : (value) => tests.every((test) => test(value))
}

function compileChoices(field: string, choices: unknown, budget: { nodes: number }): Test {
  if (!Array.isArray(choices)) throw refuse(`${field}.in must be a list`)
  if (choices.length > MAX_CHOICES) throw refuse(`${field}.in has ${choices.length} choices, at most ${MAX_CHOICES} are allowed`)
  measure(choices, budget, 0)
  const texts = new Set<unknown>(choices.filter((choice) => typeof choice === 'string'))
  const others = choices.filter((choice) => typeof choice !== 'string')
  return (value) => (typeof value === 'string' ? texts.has(value) : others.some((choice) => same(value, choice)))
}

type Ordered = number | bigint | string

function compileBound(operator: string, bound: Ordered): Test {
  const comparable = (value: unknown): value is Ordered => isOrdered(value) && (typeof value === 'string') === (typeof bound === 'string')
  switch (operator) {
    case 'gt':
      return (value) => comparable(value) && value > bound
    case 'gte':
      return (value) => comparable(value) && value >= bound
    case 'lt':
      return (value) => comparable(value) && value < bound
    default:
      return (value) => comparable(value) && value <= bound
  }
}

/** Whether `a`, a field of the datum being sent, deeply equals `b`, a value from the consumer's filter. */
function same(a: unknown, b: unknown): boolean {
  if (isNumeric(a) && isNumeric(b)) return sameAmount(a, b)
  if (a === b) return true
  if (typeof a !== 'object' || typeof b !== 'object' || a === null || b === null) return false
  if (b instanceof Uint8Array) return isBytes(a) && a.length === b.length && a.every((byte, i) => byte === b[i])
  if (Array.isArray(b)) return Array.isArray(a) && a.length === b.length && b.every((item, i) => same(a[i], item))
  if (Array.isArray(a) || !isRecord(b)) return false
  const keys = Object.keys(b)
  return Object.keys(a).length === keys.length && keys.every((key) => Object.hasOwn(a, key) && same(read(a, key), b[key]))
}

/** Compares numerically: `1` equals `1n`, `0` equals `-0`, and NaN equals NaN. */
function sameAmount(a: number | bigint, b: number | bigint): boolean {
  if (typeof a === typeof b) return a === b || (Number.isNaN(a) && Number.isNaN(b))
  const [number, big] = typeof a === 'bigint' ? [b, a] : [a, b]
  return Number.isInteger(number) && BigInt(number) === big
}

/**
 * Counts a filter value and all values nested in it against `budget`, the number of values still allowed. Throws if
 * there are too many, or if the value is nested too deeply or cannot be compared.
 */
function measure(value: unknown, budget: { nodes: number }, depth: number): void {
  budget.nodes -= 1
  if (budget.nodes < 0) throw refuse(`the filter has more than ${MAX_CRITERIA_VALUES} values`)
  if (depth > MAX_DEPTH) throw refuse(`a value in the filter is nested deeper than ${MAX_DEPTH} levels`)
  if (typeof value !== 'object' || value === null || value instanceof Uint8Array) return
  if (!Array.isArray(value) && !isRecord(value))
    throw refuse('a filter can compare only null, booleans, numbers, text, bytes, lists and plain objects')
  for (const item of Object.values(value)) measure(item, budget, depth + 1)
}

function isOperators(rule: Readonly<Record<string, unknown>>): boolean {
  const keys = Object.keys(rule)
  return keys.length > 0 && keys.every((key) => OPERATORS.has(key))
}

function isOrdered(value: unknown): value is Ordered {
  return isNumeric(value) || typeof value === 'string'
}

function isNumeric(value: unknown): value is number | bigint {
  return typeof value === 'number' || typeof value === 'bigint'
}

function isRecord(value: unknown): value is Readonly<Record<string, unknown>> {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return false
  const prototype: unknown = Object.getPrototypeOf(value)
  return prototype === Object.prototype || prototype === null
}

function refuse(what: string): MosaikError {
  return new MosaikError('ERR_PROTOCOL', `criteria: ${what}`)
}
