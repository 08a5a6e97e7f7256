/**
 * A simple reference implementation of a collection, built from plain arrays and Maps. It shares no code with the state
 * machines.
 */
export interface Model {
  /** The write methods by name. Each changes the model like the real method, and returns its result. */
  readonly methods: Readonly<Record<string, (...args: never[]) => unknown>>
  /** Returns the state as a JSON value, in the same form in which a handle of the real collection shows its state. */
  shown(): unknown
  /** Replaces the state. The argument has the same form as the result of the `shown` method. */
  load(shown: never): void
}

export type Key = string | number

/** A value that the simulator writes. Each is unique: `by` identifies the write that created it. */
export interface Value {
  readonly by: number
}

export function isSameValue(a: Value | undefined, b: Value | undefined): boolean {
  return a?.by === b?.by
}

/** Orders keys like the collections do: strings by their UTF-8 bytes, numbers by value. */
export function compareKeys(a: Key, b: Key): number {
  if (typeof a === 'number') return a - Number(b)
  return Buffer.compare(Buffer.from(a), Buffer.from(String(b)))
}
