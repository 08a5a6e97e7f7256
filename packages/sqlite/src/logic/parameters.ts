/** Whether an argument of a statement is an object of named parameters. */
export const isNamed = (value: unknown): value is object => Object.prototype.toString.call(value) === '[object Object]'

const bindable = (value: unknown): unknown => (typeof value === 'boolean' ? BigInt(value) : (value ?? null))

/** Converts booleans and undefined, which some versions of Node bind and others refuse. */
export function portableParameters(parameters: readonly unknown[]): unknown[] {
  return parameters.map((one) =>
    isNamed(one) ? Object.fromEntries(Object.entries(one).map(([name, value]) => [name, bindable(value)])) : bindable(one),
  )
}
