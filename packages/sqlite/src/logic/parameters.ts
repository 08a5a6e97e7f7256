import { anonymousParameters } from './sql-text.ts'

/** Whether an argument of a statement is an object of named parameters. */
export const isNamed = (value: unknown): value is object => Object.prototype.toString.call(value) === '[object Object]'

const bindable = (value: unknown): unknown => (typeof value === 'boolean' ? BigInt(value) : (value ?? null))

/** Converts booleans and undefined, which some versions of Node bind and others refuse. */
export function portableParameters(parameters: readonly unknown[]): unknown[] {
  return parameters.map((one) =>
    isNamed(one) ? Object.fromEntries(Object.entries(one).map(([name, value]) => [name, bindable(value)])) : bindable(one),
  )
}

/** Like `portableParameters`, but throws for an object that SQLite cannot take. In the first place, Node would skip it and shift the others. */
export function checkedParameters(sql: string, parameters: readonly unknown[]): unknown[] {
  return parameters.map((one, i) => {
    if (i > 0 || !isNamed(one) || anonymousParameters(sql) >= parameters.length) return checked(i + 1, one)
    return Object.fromEntries(Object.entries(one).map(([name, value]) => [name, checked(name, value)]))
  })
}

function checked(parameter: number | string, value: unknown): unknown {
  if ((typeof value !== 'object' && typeof value !== 'function') || value === null || ArrayBuffer.isView(value)) return bindable(value)
  if (value instanceof ArrayBuffer) return new Uint8Array(value) // only some versions of Node bind it
  const type = Object.prototype.toString.call(value).slice('[object '.length, -1)
  const advice = type === 'Date' ? 'its toISOString() or getTime()' : 'text, a number, a Uint8Array or null'
  const message = `a value of the type ${type} cannot be bound to SQLite parameter ${parameter}; give ${advice}`
  throw Object.assign(new TypeError(message), { code: 'ERR_INVALID_ARG_TYPE' })
}
